import { useState } from 'preact/hooks'
import { action } from '../api/action'
import { api, type Schema } from '../api/client'
import { useAction } from '../api/useAction'
import { useLoad } from '../api/useLoad'
import { actAtOnce } from '../dialogs/ActionDialog'
import { now } from '../state/live'
import { hiddenTasks } from '../state/preferences'
import { useStore } from '../state/store'
import { formatAge, pluralize, formatInteger, HOUR, summarizeNames } from '../text/format'
import { QueueLink, ServerText } from './values'
import { ErrorMessage, Progress } from './states'

type Task = Schema['Task']

const isRunning = (task: Task) => task.status === 'running' && !task.outcome

/** Reports whether a task has left messages behind. */
const isUnfinished = (task: Task) => task.status !== 'completed' || !!task.text || !!task.leftOut?.length

/** The server stores no more tasks than this. */
const MAX_HIDDEN = 64

/**
 * Shows the progress of redrive and delete tasks: running tasks, tasks that finished while the page was
 * open, and tasks of the last day that left messages behind.
 */
export function Tasks({ queue, version }: { queue?: string; version: unknown }) {
  const [opened] = useState(now.get())
  const [watched] = useState(() => new Set<string>())
  const dismissed = useStore(hiddenTasks)?.split(' ') ?? []
  const { data } = useLoad([queue], signal => api('get', '/api/tasks', { query: { queue }, signal }), {
    version,
    interval: list => (list.tasks.some(isRunning) ? 1000 : 3000),
    polls: list => list.tasks.some(isRunning),
  })
  for (const task of data?.tasks ?? []) {
    const since = isUnfinished(task) ? opened - 24 * HOUR * 1000 : opened
    const isRecent = !task.outcome && Date.parse(task.startedAt) > since
    if (isRunning(task) || isRecent) watched.add(task.id)
  }
  const shown = data?.tasks.filter(task => watched.has(task.id) && !dismissed.includes(task.id))
  return (
    <>
      {shown?.map(task => (
        <TaskLine
          key={task.id}
          task={task}
          dismiss={() => hiddenTasks.set([...dismissed, task.id].slice(-MAX_HIDDEN).join(' '))}
        />
      ))}
    </>
  )
}

export const stoppedText = ({ moved, source }: Task) =>
  `Stopped after ${pluralize(moved, 'message')}. The rest remain in ${source}.`

function TaskLine({ task, dismiss }: { task: Task; dismiss(): void }) {
  const { run, error } = useAction()
  const running = isRunning(task)
  const cancel = action('post', '/api/tasks/{task}/cancel', { task: task.id, resourceId: task.id })
  const stop = () => run(() => actAtOnce('Stop the task?', 'Stop', cancel, stoppedText))
  return (
    <div class="above-2">
      <p class={task.status === 'failed' ? 'note bad' : ''}>
        <b>
          {formatInteger(task.moved)} of {formatInteger(task.toMove)}
        </b>{' '}
        {task.kind === 'delete' ? 'deleted' : 'redriven'} from <QueueLink name={task.source} />
        {task.kind !== 'delete' && (
          <>
            {' '}
            to{' '}
            {task.destination ? (
              <QueueLink name={task.destination} />
            ) : (
              summarizeNames(task.targets ?? [], 2) || 'the source queues'
            )}
          </>
        )}
        {running && !!task.maxMessagesPerSecond && `, ${formatInteger(task.maxMessagesPerSecond)} per second`}
        {running && !!task.left && `, ${formatAge(task.left)} left`}
        {task.status === 'cancelled' && ', then stopped'}.{' '}
        {task.text && (
          <span class="warn">
            <ServerText text={`${task.text} `} />
          </span>
        )}
        {task.leftOut?.map(({ count, text }) => `${formatInteger(count)} skipped: ${text}. `)}
        {(task.canStop || !running) && (
          <button key={running} class="link" onClick={running ? stop : dismiss}>
            {running ? 'Stop' : 'Hide'}
          </button>
        )}
      </p>
      {running && (
        <Progress done={task.moved} of={task.toMove} label={`Task on ${task.source}`} tone="flight" />
      )}
      <ErrorMessage error={error} />
    </div>
  )
}
