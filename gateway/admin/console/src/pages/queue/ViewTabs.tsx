import { ViewLinks } from '../../frame/Views'
import { href, queuePath } from '../../state/route'
import type { Queue } from './queue'

const VIEWS = { triage: 'Triage', queue: 'Messages', history: 'Monitoring' }

/** Tabs for a queue's views. Triage works for any queue, but is normally listed only for dead-letter queues and archives. */
export function ViewTabs({ queue, current }: { queue: Queue; current: keyof typeof VIEWS }) {
  const views = Object.entries(VIEWS)
    .filter(([as]) => as !== 'triage' || as === current || queue.isDeadLetterQueue || queue.isArchive)
    .map(([as, name]) => ({ name, url: href(queuePath(queue.name), { as }), isCurrent: as === current }))
  return <ViewLinks views={views} />
}
