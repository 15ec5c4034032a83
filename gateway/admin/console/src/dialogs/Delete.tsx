// Dialogs that delete messages. They require the queue's name as confirmation, and offer to download the
// messages first.

import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { api, ApiError, fetchAndRead, urlOf } from '../api/client'
import { useAction } from '../api/useAction'
import { messageCount, type Queue } from '../pages/queue/queue'
import { forgetSends } from '../pages/queue/useTail'
import type { MessageSelection } from '../pages/triage/useDryRun'
import { Checkbox, Field, Input } from '../parts/controls'
import { saveFile } from '../parts/Copy'
import { ErrorMessage, Loading } from '../parts/states'
import { navigate, href } from '../state/route'
import { pluralize, summarizeNames } from '../text/format'
import { Cancel, closeDialog, Dialog } from './Dialog'

interface Props {
  queue: Queue
  title: string
  button: string
  chosen?: MessageSelection
  /**
   * Performs the deletion. It is undefined while there is nothing to delete. `savedUntil` is the last
   * sequence number that the download covered, if there was a download.
   */
  destroy?(confirm: string, savedUntil?: string): Promise<string>
  children: ComponentChildren
}

/**
 * Reads a message export and throws if it is incomplete. A proxy can hide an aborted response, so
 * truncation is detected by the missing final line break.
 */
async function readCompleteExport(response: Response) {
  const until = response.headers.get('Queues-Until')
  if (!until)
    throw new ApiError(
      'cut_off',
      'The download has no Queues-Until header, so nothing was deleted. Check whether a proxy removes it.',
    )
  const file = await response.blob().catch(() => undefined)
  if (file && (!file.size || (await file.slice(-1).text()) === '\n')) return { file, until }
  throw new ApiError(
    'cut_off',
    'The download was interrupted, so nothing was deleted. Check the server log for the cause.',
  )
}

/** A field in which the user types a resource's name to confirm a deletion. */
export const ConfirmName = ({
  name,
  ...props
}: {
  name: string
  value: string
  set(typed: string): void
}) => (
  <Field
    label={
      <>
        Type <b class="ink">{name}</b> to confirm
      </>
    }
  >
    <Input autofocus {...props} />
  </Field>
)

export function DeleteDialog({ queue, title, button, chosen, destroy, children }: Props) {
  const [save, setSave] = useState(queue.can.bodies)
  const [typed, setTyped] = useState('')
  const [closing] = useState(() => new AbortController())
  useEffect(() => () => closing.abort(), [])
  const { run, busy, error } = useAction()
  const confirmed = typed === queue.name && destroy

  const submit = () =>
    confirmed &&
    run(async () => {
      let savedUntil: string | undefined
      if (save) {
        // Nothing is deleted until the download is complete. Closing the dialog cancels both steps.
        const query = { ...chosen, complete: true }
        const url = urlOf('/api/queues/{name}/messages.jsonl', { name: queue.name, query })
        const { file, until } = await fetchAndRead(url, { signal: closing.signal }, readCompleteExport)
        if (file.size) saveFile(`${queue.name}.jsonl`, file)
        savedUntil = until
      }
      const done = await confirmed(typed, savedUntil)
      forgetSends(chosen?.sequences)
      closeDialog()
      return done
    })

  return (
    <Dialog title={title} class="slim" onSubmit={submit}>
      <div>{children}</div>
      {queue.can.bodies && (
        <Checkbox checked={save} set={setSave}>
          Download the messages first
        </Checkbox>
      )}
      {save && !chosen && <p class="note">Messages that arrive during the download are not deleted.</p>}
      <ConfirmName name={queue.name} value={typed} set={setTyped} />
      {busy && <Loading text={save ? 'Downloading and deleting messages…' : 'Deleting…'} />}
      <ErrorMessage error={error} />
      <div class="bar">
        <Cancel />
        <button type="submit" class="destroy" disabled={!confirmed}>
          {button}
        </button>
      </div>
    </Dialog>
  )
}

export function Purge({ queue }: { queue: Queue }) {
  const { name } = queue
  const n = messageCount(queue)
  async function purge(confirm: string, until?: string) {
    if (until) {
      // A purge would also delete the messages that arrived during the download.
      const body = { all: true, inFlight: true, until, confirm }
      const { task } = await api('post', '/api/queues/{name}/delete', { name, body })
      return task ? `Deleting ${pluralize(task.toMove, 'message')}.` : `Purged ${name}.`
    }
    await api('post', '/api/queues/{name}/purge', { name, body: { confirm } })
    return `Purged ${name}.`
  }
  return (
    <DeleteDialog
      queue={queue}
      title={`Purge ${name}?`}
      button={`Purge ${n ? pluralize(n, 'message') : 'queue'}`}
      destroy={purge}
    >
      Purging permanently deletes all messages in the queue, including messages in flight.
    </DeleteDialog>
  )
}

export function DeleteQueue({ queue }: { queue: Queue }) {
  const { name, sources, topics = [] } = queue
  const fedBy = [...new Set(topics.map(feed => feed.topic))]
  const n = messageCount(queue)
  async function remove(confirm: string, until?: string) {
    await api('delete', '/api/queues/{name}', { name, query: { confirm, until } })
    navigate(href('/'))
    return `Deleted ${name}.`
  }
  return (
    <DeleteDialog
      queue={queue}
      title={`Delete ${name}${n ? ` and its ${pluralize(n, 'message')}` : ''}?`}
      button="Delete queue"
      destroy={remove}
    >
      This cannot be undone. Producers and consumers will receive QueueDoesNotExist errors.
      {sources.length > 0 && ` ${summarizeNames(sources, 3)} will no longer have a dead-letter queue.`}
      {fedBy.length > 0 &&
        ` The queue is still subscribed to ${summarizeNames(fedBy, 3)}, so those deliveries will fail.`}
    </DeleteDialog>
  )
}
