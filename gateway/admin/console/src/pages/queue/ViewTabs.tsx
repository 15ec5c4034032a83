import { href, queuePath } from '../../state/route'
import type { Queue } from './queue'

/** Any queue can be shown as a plain queue, or for choosing among its messages. */
export const ViewTabs = ({ queue, current }: { queue: Queue; current: 'triage' | 'queue' }) => (
  <div class="tabs">
    <a href={href(queuePath(queue.name), { as: 'triage' })} aria-current={current === 'triage'}>
      Triage
    </a>
    <a href={href(queuePath(queue.name), { as: 'queue' })} aria-current={current === 'queue'}>
      As a queue
    </a>
  </div>
)
