// The dialog that deletes the selected messages of a queue.

import { api } from '../../api/client'
import { DeleteDialog } from '../../dialogs/Delete'
import { closeDialog } from '../../dialogs/Dialog'
import { SearchProgress } from '../../parts/states'
import { formatInteger, pluralize } from '../../text/format'
import { messageNoun, type Queue } from '../queue/queue'
import { SkippedMessages } from './DryRun'
import { selectionRequest, useDryRun, type MessageSelection } from './useDryRun'

export function DeleteSelected({
  queue,
  chosen,
  onDone,
}: {
  queue: Queue
  chosen: MessageSelection
  onDone(): void
}) {
  const { name } = queue
  const dryRun = useDryRun('delete', name, selectionRequest(chosen))
  const plan = dryRun.phase === 'done' ? dryRun.data : undefined
  async function remove(confirm: string) {
    const body = { ...selectionRequest(chosen), until: plan?.until, expect: plan?.count, confirm }
    const done = await api('post', '/api/queues/{name}/delete', { name, body })
    closeDialog()
    onDone()
    return done.task
      ? `Deleting ${pluralize(done.task.toMove, 'message')}.`
      : `Deleted ${pluralize(done.count, 'message')}.`
  }
  return (
    <DeleteDialog
      queue={queue}
      chosen={chosen}
      title={`Delete ${plan ? pluralize(plan.count, messageNoun(queue)) : 'the selected messages'}?`}
      button={plan ? `Delete ${formatInteger(plan.count)}` : 'Delete'}
      destroy={plan?.count ? remove : undefined}
    >
      This cannot be undone. Messages that arrive later are not deleted.
      <SearchProgress search={dryRun} found={dryRun.data?.matched} />
      {plan && (
        <ul>
          <SkippedMessages plan={plan} />
        </ul>
      )}
    </DeleteDialog>
  )
}
