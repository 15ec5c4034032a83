// What several pages need to know of a queue.

import type { Schema } from '../../api/client'
import { queuePath } from '../../state/route'
import { DAY, figure, period, size } from '../../text/format'
import { SIZE_UNITS, TIME_UNITS } from '../../text/units'

export type Queue = Schema['QueueDetail']

export const MAX_RETENTION = 14 * DAY
/** What the console proposes for a new dead-letter queue. */
export const MAX_RECEIVES = 5

/** AWS's names, for tooltips. */
export const AWS = {
  sent: 'NumberOfMessagesSent',
  delayed: 'ApproximateNumberOfMessagesDelayed',
  waiting: 'ApproximateNumberOfMessages',
  oldest: 'ApproximateAgeOfOldestMessage',
  in_flight: 'ApproximateNumberOfMessagesNotVisible',
  deleted: 'NumberOfMessagesDeleted',
  dead: 'RedrivePolicy',
}

const periodOrNone = (seconds: number) => (seconds ? period(seconds) : 'none')

export const SETTINGS = [
  {
    key: 'visibility_timeout',
    label: 'Hidden after a receive',
    aws: 'VisibilityTimeout',
    units: TIME_UNITS.slice(0, 3),
    show: period,
  },
  { key: 'retention', label: 'Kept for', aws: 'MessageRetentionPeriod', units: TIME_UNITS, show: period },
  { key: 'delay', label: 'Delay', aws: 'DelaySeconds', units: TIME_UNITS, show: periodOrNone },
  {
    key: 'receive_wait',
    label: 'Wait of a receive',
    aws: 'ReceiveMessageWaitTimeSeconds',
    units: TIME_UNITS.slice(0, 1),
    show: periodOrNone,
  },
  {
    key: 'max_message_bytes',
    label: 'Largest message',
    aws: 'MaximumMessageSize',
    units: SIZE_UNITS,
    show: size,
  },
] as const

export const sizeOf = (queue: Schema['Queue']) => queue.waiting + queue.in_flight + queue.delayed

export const nounOf = (queue: Schema['Queue']) => (queue.is_dead_letter_queue ? 'dead letter' : 'message')

/** Where the cause of a queue's notice is, unless on the queue's own page. */
export function causeOf({ name, notice, dead_letters }: Schema['Queue']) {
  const path = notice?.link
  if (!path?.startsWith('/q/') || path === queuePath(name)) return
  if (path.startsWith(`${queuePath(name)}/c/`)) return { path, label: 'See consumer' }
  return {
    path,
    label: path.startsWith(`${queuePath(name)}/m/`)
      ? 'See message'
      : `Triage ${figure(dead_letters?.count ?? 0)}`,
  }
}
