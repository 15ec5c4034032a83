// Constants and helpers for queues, shared by several pages.

import type { Schema } from '../../api/client'
import { queuePath } from '../../state/route'
import { DAY, formatPeriod } from '../../text/format'

export type Queue = Schema['QueueDetail']

export const MAX_RETENTION = 14 * DAY
/** The maxReceiveCount that the console suggests for a new redrive policy. */
export const DEFAULT_MAX_RECEIVES = 5

/** AWS's names, for tooltips. */
export const AWS_NAMES = {
  sent: 'NumberOfMessagesSent',
  visible: 'ApproximateNumberOfMessages',
  oldest: 'ApproximateAgeOfOldestMessage',
  inFlight: 'ApproximateNumberOfMessagesNotVisible',
  deleted: 'NumberOfMessagesDeleted',
  dead: 'RedrivePolicy',
}

const periodOrNone = (seconds: number) => (seconds ? formatPeriod(seconds) : 'none')

/** The settings that are durations, with their names in the admin API and in SQS. */
export const DURATIONS = [
  {
    key: 'visibilityTimeoutSeconds',
    label: 'Visibility timeout',
    aws: 'VisibilityTimeout',
    show: formatPeriod,
  },
  {
    key: 'retentionSeconds',
    label: 'Message retention period',
    aws: 'MessageRetentionPeriod',
    show: formatPeriod,
  },
  { key: 'delaySeconds', label: 'Delivery delay', aws: 'DelaySeconds', show: periodOrNone },
  {
    key: 'receiveWaitSeconds',
    label: 'Receive message wait time',
    aws: 'ReceiveMessageWaitTimeSeconds',
    show: periodOrNone,
  },
] as const

/** Counts the messages in a queue and its upstream. */
export const totalCount = (queue: Schema['Queue']) => queue.visible + queue.inFlight + queue.delayed

/** Counts the messages on this server, which are the only messages that can be listed, exported or redriven. */
export const messageCount = (queue: Schema['Queue']) => totalCount(queue) - (queue.upstreamMessages ?? 0)

/** Returns a prefix for the page's subtitle, such as "Stage: proxy. ", if the queue is being migrated. */
export const stagePrefix = ({ stage }: Schema['Queue']) => (stage ? `Stage: ${stage}. ` : '')

export const messageNoun = (queue: Schema['Queue']) =>
  queue.isDeadLetterQueue ? 'dead letter' : queue.isArchive ? 'archived message' : 'message'

/**
 * Returns a link to the alarm, consumer, message or dead-letter queue that a notice refers to.
 * Returns undefined if the notice refers to none of these.
 */
export function noticeLink({ name }: Schema['Queue'], notice?: Schema['Notice']) {
  const path = notice?.link
  if (path === '/alarms') return { path, label: 'View alarm' }
  if (!path?.startsWith('/q/') || path === queuePath(name)) return
  if (path.startsWith(`${queuePath(name)}/c/`)) return { path, label: 'View consumer' }
  return { path, label: path.startsWith(`${queuePath(name)}/m/`) ? 'View message' : 'Triage dead letters' }
}

export const ARCHIVE_TAG = 'queues:archive'

/** Returns the usual name for the archive of a queue. */
export const archiveName = (queue: string) => queue.replace(/(\.fifo)?$/, '-archive$1')
