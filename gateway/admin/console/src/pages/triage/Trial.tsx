// The one message that is tried before the others.

import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useLoad } from '../../api/useLoad'
import { QueueLink } from '../../parts/figures'
import { Icon } from '../../parts/Icon'
import { Point } from '../../parts/states'

type Task = Schema['Task']

const isOpen = (task?: Task) => task?.outcome === 'waiting' || task?.outcome === 'in_flight'

/** Follows the message until it is deleted or comes back. A trial holds only for the request that it tried. */
export function useTrial(request: string) {
  const [begun, setBegun] = useState<{ request: string; task: Task }>()
  const first = begun?.request === request ? begun.task : undefined
  const { data, error } = useLoad<Task>(
    first?.id,
    signal => api('get', '/api/tasks/{task}', { task: first!.id, signal }),
    { rest: () => 1000, unfinished: isOpen },
  )
  const task = first && data?.id === first.id ? data : first
  return { task, error, isOpen: isOpen(task), follow: (task: Task) => setBegun({ request, task }) }
}

export function Trial({ task }: { task: Task }) {
  const queue = task.to ? <QueueLink name={task.to} /> : 'its queue'
  switch (task.outcome) {
    case 'waiting':
    case 'in_flight':
      return (
        <li class="point">
          <Icon name={task.outcome} tone="flight" />
          <p>
            One {task.outcome === 'waiting' ? 'waits' : 'is in flight'} in {queue}. If it is deleted, the
            others can follow.
          </p>
        </li>
      )
    case 'deleted':
      return (
        <Point>
          <p>It works: a receiver of {queue} deleted it.</p>
        </Point>
      )
    case 'came_back':
      return (
        <Point warning>
          <p>It timed out again in {queue}. The others are still here, unchanged.</p>
        </Point>
      )
    case 'died_again':
      return (
        <Point warning>
          <p>It failed again in {queue}, and is a dead letter once more. The others are unchanged.</p>
        </Point>
      )
    default:
      return (
        <Point warning>
          <p>It has left {queue}, but it may have been purged or moved rather than deleted.</p>
        </Point>
      )
  }
}
