import type { Schema } from '../../api/client'
import { MINUTE } from '../../text/format'

export type Rule = Schema['AlarmRule']
export type Metric = NonNullable<Rule['metric']>

export const METRIC_LABELS: Record<Metric | 'notices', string> = {
  notices: 'Any problem',
  ApproximateAgeOfOldestMessage: 'Age of oldest message',
  ApproximateNumberOfMessagesVisible: 'Messages available',
  ApproximateNumberOfMessagesNotVisible: 'Messages in flight',
  ApproximateNumberOfMessagesDelayed: 'Messages delayed',
  NumberOfMessagesSent: 'Messages sent',
  NumberOfMessagesReceived: 'Messages received',
  NumberOfMessagesDeleted: 'Messages deleted',
  NumberOfMessagesReturned: 'Messages returned',
  NumberOfMessagesDeadLettered: 'Messages dead-lettered',
  NumberOfMessagesExpired: 'Messages expired',
  SentMessageSize: 'Bytes sent',
}

/** Replaces the metric's name at the start of an alarm's condition with the label that its chart has. */
export const labelCondition = (condition: string) =>
  condition.replace(
    /^any notice|^\w+/,
    name => METRIC_LABELS[name === 'any notice' ? 'notices' : (name as Metric)] ?? name,
  )

/** The metric for each series of a queue's history. */
export const METRIC_OF = {
  visible: 'ApproximateNumberOfMessagesVisible',
  inFlight: 'ApproximateNumberOfMessagesNotVisible',
  delayed: 'ApproximateNumberOfMessagesDelayed',
  oldest: 'ApproximateAgeOfOldestMessage',
  sent: 'NumberOfMessagesSent',
  received: 'NumberOfMessagesReceived',
  deleted: 'NumberOfMessagesDeleted',
  returned: 'NumberOfMessagesReturned',
  deadLettered: 'NumberOfMessagesDeadLettered',
  expired: 'NumberOfMessagesExpired',
  sentBytes: 'SentMessageSize',
} as const

/** Whether a metric is a counter that is summed over a period, as opposed to a gauge. */
export const isSum = (metric?: Metric) => !!metric && !metric.startsWith('Approximate')

/** Returns the suggested alarm condition for a metric. Without a metric, the rule matches any problem. */
export function defaultRule(metric?: Metric): Rule {
  switch (metric) {
    case undefined:
      return { notices: 'all' }
    case 'ApproximateAgeOfOldestMessage':
      return { metric, above: 10 * MINUTE }
    case 'NumberOfMessagesSent':
    case 'SentMessageSize':
    case 'NumberOfMessagesReceived':
    case 'NumberOfMessagesDeleted':
      return { metric, below: 1, forSeconds: 30 * MINUTE }
    default:
      return { metric, above: isSum(metric) ? 0 : 1000, forSeconds: 5 * MINUTE }
  }
}

/** Derives an alarm name from the queue pattern and the metric, adding a number if the name is taken. */
export function suggestAlarmName(queues: string, metric: Metric | undefined, taken: string[]) {
  const series = Object.entries(METRIC_OF).find(([, name]) => name === metric)?.[0]
  const stem = [...(queues.slice(0, 44).match(/\w+/g) ?? []), series ?? 'problems'].join('-')
  let name = stem
  for (let n = 2; taken.includes(name); n++) name = `${stem}-${n}`
  return name
}
