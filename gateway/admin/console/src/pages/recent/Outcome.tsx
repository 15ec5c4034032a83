import type { Schema } from '../../api/client'
import { Icon } from '../../parts/Icon'
import { href, queuePath } from '../../state/route'
import { pluralize, formatElapsed } from '../../text/format'

export type Row = Schema['RecentRow']

const OUTCOMES = {
  visible: ['available', 'visible', ''],
  in_flight: ['in flight', 'in_flight', 'flight'],
  delayed: ['delayed', 'delayed', 'soft'],
  deleted: ['deleted', 'deleted', 'flight'],
  filtered: ['filtered out', 'gone', 'soft'],
  dead_lettered: ['dead-lettered', 'dead', 'dead'],
  redriven: ['redriven', 'sent', 'soft'],
  removed: ['deleted by an operator', 'gone', 'soft'],
  expired: ['expired', 'warning', 'warn'],
  duplicate: ['dropped as a duplicate', 'gone', 'soft'],
  gone: ['left the queue, outcome unknown to this node', 'gone', 'soft'],
  unknown: ['unknown', 'warning', 'warn'],
} as const

const formatMillis = (ms: number) => (ms < 1000 ? `${Math.max(0, ms)}\u00a0ms` : formatElapsed(ms / 1000))

/** Describes a recent message's outcome, such as "deleted by billing after 40 ms, received 3 times". */
export function Outcome({
  row: { outcome, by, target, sentAt, leftAt, receiveCount, messageId },
}: {
  row: Row
}) {
  const [text, icon, tone] = OUTCOMES[outcome]
  const find = outcome === 'dead_lettered' && messageId // a redriven message has a new ID
  // These outcomes imply one receive, so show the count only if it is higher.
  const usualReceives = ['deleted', 'filtered', 'in_flight'].includes(outcome) ? 1 : 0
  return (
    <>
      <Icon name={icon} tone={tone} /> {text}
      {by && ` by ${by}`}
      {target && (
        <>
          {' '}
          to <a href={href(queuePath(target), { find })}>{target}</a>
        </>
      )}
      <span class="soft">
        {leftAt && ` after ${formatMillis(Date.parse(leftAt) - Date.parse(sentAt))}`}
        {receiveCount > usualReceives &&
          `, received ${receiveCount > 1 ? pluralize(receiveCount, 'time') : 'once'}`}
      </span>
    </>
  )
}
