// Dialogs that delete messages. They require the queue's name as confirmation, and offer to download the
// messages first.

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { action, type Action } from '../api/action'
import { ApiError, fetchAndRead, urlOf } from '../api/client'
import type { Queue } from '../pages/queue/queue'
import { forgetSends } from '../pages/queue/useTail'
import type { MessageSelection } from '../pages/triage/useDryRun'
import { Checkbox, Field, Input } from '../parts/controls'
import { saveFile } from '../parts/Copy'
import { navigate, href } from '../state/route'
import { ActionDialog } from './ActionDialog'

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

/** Downloads a queue's messages, and returns the last sequence number that the file covers. */
async function download(name: string, chosen: MessageSelection | undefined, signal: AbortSignal) {
  const url = urlOf('/api/queues/{name}/messages.jsonl', { name, query: { ...chosen, complete: true } })
  const { file, until } = await fetchAndRead(url, { signal }, readCompleteExport)
  if (file.size) saveFile(`${name}.jsonl`, file)
  return until
}

interface Props<T> {
  queue: Queue
  title: string
  button: string
  chosen?: MessageSelection
  /**
   * Returns the deletion, or false while there is nothing to delete. If the messages are downloaded first,
   * `savedUntil` is the last sequence number that the download covered, or 0 before the download.
   */
  deletion(savedUntil?: string): Action<T> | false
  done(result: T): string
  /** Set if the dry run is too costly to repeat. */
  once?: boolean
  children?: ComponentChildren
}

export function DeleteDialog<T>({ queue, chosen, deletion, done, children, ...props }: Props<T>) {
  const { name } = queue
  const [save, setSave] = useState(queue.can.bodies)
  const [typed, setTyped] = useState('')

  async function downloadFirst(send: (changed?: Action<T>) => Promise<T>, signal: AbortSignal) {
    const until = save ? await download(name, chosen, signal) : undefined
    const result = await send(deletion(until) || undefined)
    forgetSends(chosen?.sequences)
    return result
  }

  const planned = deletion(save ? '0' : undefined)
  return (
    <ActionDialog
      {...props}
      class="slim"
      destroys
      disabled={typed !== name || !planned}
      action={planned}
      around={downloadFirst}
      done={done}
    >
      {children && <div>{children}</div>}
      {queue.can.bodies && (
        <Checkbox checked={save} set={setSave}>
          Download the messages first
        </Checkbox>
      )}
      <ConfirmName name={name} value={typed} set={setTyped} />
    </ActionDialog>
  )
}

export function Purge({ queue }: { queue: Queue }) {
  const { name } = queue
  return (
    <DeleteDialog
      queue={queue}
      title={`Purge ${name}?`}
      button="Purge queue"
      deletion={until => action('post', '/api/queues/{name}/purge', { name, body: { confirm: name, until } })}
      done={() => `Purged ${name}.`}
    />
  )
}

export function DeleteQueue({ queue }: { queue: Queue }) {
  const { name } = queue
  function showOverview() {
    navigate(href('/'))
    return `Deleted ${name}.`
  }
  return (
    <DeleteDialog
      queue={queue}
      title={`Delete ${name}?`}
      button="Delete queue"
      deletion={until => action('delete', '/api/queues/{name}', { name, query: { confirm: name, until } })}
      done={showOverview}
    />
  )
}
