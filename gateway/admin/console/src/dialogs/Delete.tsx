// Dialogs that delete messages. They require the queue's name as confirmation, and offer to download the
// messages first.

import { useState } from 'preact/hooks'
import { action, type Action } from '../api/action'
import { urlOf } from '../api/client'
import { downloadBeforeDeleting } from '../api/download'
import type { Queue } from '../pages/queue/queue'
import { forgetSends } from '../pages/queue/useTail'
import { Checkbox, Field, Input } from '../parts/controls'
import { navigate, href } from '../state/route'
import { ActionDialog } from './ActionDialog'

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
async function download(name: string, signal: AbortSignal) {
  const url = urlOf('/api/queues/{name}/messages.jsonl', { name, query: { complete: true } })
  const until = (await downloadBeforeDeleting(url, `${name}.jsonl`, signal)).get('Queues-Until')
  if (until) return until
  throw new Error(
    'The download has no Queues-Until header, so nothing was deleted. Check whether a proxy removes it.',
  )
}

interface Props<T> {
  queue: Queue
  title: string
  button: string
  /** If the messages are downloaded first, `until` is the last sequence number in the file, or 0 for the dry run. */
  deletion(until?: string): Action<T>
  done(): string
}

function DeleteDialog<T>({ queue, deletion, ...props }: Props<T>) {
  const { name } = queue
  const [save, setSave] = useState(queue.can.bodies)
  const [typed, setTyped] = useState('')

  async function downloadFirst(send: (changed: Action<T>) => Promise<T>, signal: AbortSignal) {
    const result = await send(deletion(save ? await download(name, signal) : undefined))
    forgetSends()
    return result
  }

  return (
    <ActionDialog
      {...props}
      class="slim"
      destroys
      disabled={typed !== name}
      action={{ ...deletion(save ? '0' : undefined), subject: name }}
      around={downloadFirst}
    >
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
  const { name, resourceId } = queue
  return (
    <DeleteDialog
      queue={queue}
      title={`Purge ${name}?`}
      button="Purge queue"
      deletion={until =>
        action('post', '/api/queues/{name}/purge', { name, resourceId, body: { confirm: name, until } })
      }
      done={() => `Purged ${name}.`}
    />
  )
}

export function DeleteQueue({ queue }: { queue: Queue }) {
  const { name, resourceId } = queue
  function showOverview() {
    navigate(href('/'))
    return `Deleted ${name}.`
  }
  return (
    <DeleteDialog
      queue={queue}
      title={`Delete ${name}?`}
      button="Delete queue"
      deletion={until =>
        action('delete', '/api/queues/{name}', { name, resourceId, query: { confirm: name, until } })
      }
      done={showOverview}
    />
  )
}
