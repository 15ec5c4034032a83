// What several pages need to know of a queue.

import type { Schema } from '../../api/client'
import { queuePath } from '../../state/route'
import { DAY, figure, period } from '../../text/format'

export type Queue = Schema['QueueDetail']

export const MAX_RETENTION = 14 * DAY
/** What the console proposes for a new dead-letter queue. */
export const MAX_RECEIVES = 5

/** AWS's names, for tooltips. */
export const AWS = {
  sent: 'NumberOfMessagesSent',
  delayed: 'ApproximateNumberOfMessagesDelayed',
  visible: 'ApproximateNumberOfMessages',
  oldest: 'ApproximateAgeOfOldestMessage',
  inFlight: 'ApproximateNumberOfMessagesNotVisible',
  deleted: 'NumberOfMessagesDeleted',
  dead: 'RedrivePolicy',
}

const periodOrNone = (seconds: number) => (seconds ? period(seconds) : 'none')

/** The settings that are times, with their names in the API and in SQS. */
export const DURATIONS = [
  { key: 'visibilityTimeoutSeconds', label: 'Visibility timeout', aws: 'VisibilityTimeout', show: period },
  { key: 'retentionSeconds', label: 'Retention', aws: 'MessageRetentionPeriod', show: period },
  { key: 'delaySeconds', label: 'Delay', aws: 'DelaySeconds', show: periodOrNone },
  {
    key: 'receiveWaitSeconds',
    label: 'Receive wait time',
    aws: 'ReceiveMessageWaitTimeSeconds',
    show: periodOrNone,
  },
] as const

export const sizeOf = (queue: Schema['Queue']) => queue.visible + queue.inFlight + queue.delayed

/** Begins the text beside a queue's heading. */
export const stageOf = ({ stage }: Schema['Queue']) => (stage ? `stage ${stage}, ` : '')

export const nounOf = (queue: Schema['Queue']) => (queue.isDeadLetterQueue ? 'dead letter' : 'message')

/** Where the cause of a queue's notice is, unless on the queue's own page. */
export function causeOf({ name, notice, deadLetters }: Schema['Queue']) {
  const path = notice?.link
  if (!path?.startsWith('/q/') || path === queuePath(name)) return
  if (path.startsWith(`${queuePath(name)}/c/`)) return { path, label: 'See consumer' }
  return {
    path,
    label: path.startsWith(`${queuePath(name)}/m/`)
      ? 'See message'
      : `Triage ${figure(deadLetters?.count ?? 0)}`,
  }
}
