import type { Schema } from '../../api/client'
import { MINUTE } from '../../text/format'

export type Rule = Schema['AlarmRule']
export type Metric = NonNullable<Rule['metric']>

export const WATCHED: Record<Metric | 'notices', string> = {
  notices: 'Any notice',
  oldest: 'Age of the oldest message',
  visible: 'Visible messages',
  inFlight: 'Messages in flight',
  delayed: 'Delayed messages',
  sent: 'Messages sent',
  received: 'Messages received',
  deleted: 'Messages deleted',
  returned: 'Messages returned',
  deadLettered: 'Messages dead-lettered',
  expired: 'Messages expired',
  sentBytes: 'Bytes sent',
}

export const isSum = (metric?: Metric) =>
  !!metric && !['oldest', 'visible', 'inFlight', 'delayed'].includes(metric)

/** What most people want to know of a metric: that traffic stops, that something fails, or that it piles up. */
export function defaultRule(metric?: Metric): Rule {
  switch (metric) {
    case undefined:
      return { notices: 'all' }
    case 'oldest':
      return { metric, above: 10 * MINUTE }
    case 'sent':
    case 'sentBytes':
    case 'received':
    case 'deleted':
      return { metric, below: 1, forSeconds: 30 * MINUTE }
    default:
      return { metric, above: isSum(metric) ? 0 : 1000, forSeconds: 5 * MINUTE }
  }
}

/** Suggests a name that no alarm has. */
export function freeName(queues: string, metric: Metric | undefined, taken: string[]) {
  const stem = [...(queues.slice(0, 44).match(/\w+/g) ?? []), metric ?? 'notices'].join('-')
  let name = stem
  for (let n = 2; taken.includes(name); n++) name = `${stem}-${n}`
  return name
}
