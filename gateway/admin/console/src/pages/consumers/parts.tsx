// Helpers for displaying consumers, shared by several pages.

import type { Schema } from '../../api/client'
import { Time } from '../../parts/values'
import { href, queuePath } from '../../state/route'
import { pluralize } from '../../text/format'

type Consumer = Schema['Consumer']

/** Returns the URL of a consumer's page. */
export const consumerHref = ({ queue, name }: Consumer) =>
  href(`${queuePath(queue)}/c/${encodeURIComponent(name)}`)

/** Returns a consumer's label: the URL of a push subscription, or otherwise its kind and name. */
export const targetOf = ({ kind, name, target }: Consumer) =>
  kind === 'subscription' ? (target ?? name) : `${kind} ${name}`

const STANDBY: Record<string, string> = {
  no_workers: 'no workers',
  no_queue: 'waiting for its queue',
  queue_paused: 'waiting while its queue is paused',
  other_node: 'on another node',
  store_failing: 'waiting for the store',
}

export function State({ consumer }: { consumer: Consumer }) {
  const { state, since, notice } = consumer
  if (state === 'standby')
    return <span class={notice && 'warn'}>{STANDBY[consumer.reason ?? ''] ?? state}</span>
  return (
    <span class={state === 'active' ? 'soft' : notice && 'warn'}>
      {state}{' '}
      {since && (
        <span class="not-phone">
          since <Time short precision="min" at={since} />
        </span>
      )}
    </span>
  )
}

const RESULTS = {
  answered: 'succeeded',
  failed: 'failed',
  timed_out: 'timed out',
  crashed: 'crashed',
  unreached: 'unreachable',
  throttled: 'throttled',
}

/** Describes a delivery's result and HTTP status, such as "succeeded, 200". */
export const responseOf = ({ status, result }: Schema['Delivery']) =>
  [RESULTS[result], status].filter(Boolean).join(', ')

/** Summarizes the outcome of a delivery's messages, such as "3 processed, 1 to retry". */
export function effectOf({ test, acked, retried, deadLettered, kept, messages }: Schema['Delivery']) {
  if (test) return 'test message'
  const rest = messages - acked - retried - deadLettered - kept
  const parts = [
    acked && pluralize(acked, 'processed', 'processed'),
    retried && pluralize(retried, 'to retry', 'to retry'),
    deadLettered && pluralize(deadLettered, 'dead letter'),
    kept && `${pluralize(kept, 'kept', 'kept')} from the dead-letter queue`,
    rest > 0 && pluralize(rest, 'still in the queue', 'still in the queue'),
  ]
  return parts.filter(Boolean).join(', ')
}
