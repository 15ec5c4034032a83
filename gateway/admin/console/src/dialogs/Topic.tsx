// Dialogs that create and delete topics.

import { useState } from 'preact/hooks'
import { api } from '../api/client'
import { useAction } from '../api/useAction'
import type { Topic } from '../pages/topics/parts'
import { Checkbox, Field, Input } from '../parts/controls'
import { isFifo } from '../parts/QueuePicker'
import { ErrorMessage } from '../parts/states'
import { navigate, href, topicPath } from '../state/route'
import { pluralize } from '../text/format'
import { ActionDialog } from './ActionDialog'
import { ConfirmName } from './Delete'
import { Cancel, closeDialog, Dialog } from './Dialog'

export function NewTopic() {
  const [typed, setTyped] = useState('')
  const [byBody, setByBody] = useState(false)
  const name = typed.trim()
  const fifo = isFifo(name)

  async function create() {
    await api('post', '/api/topics', { body: { name, contentBasedDedup: fifo && byBody } })
    closeDialog()
    navigate(href(topicPath(name)))
    return `Created ${name}.`
  }
  return (
    <ActionDialog title="Create topic" class="slim" button="Create topic" call={create}>
      <Field label="Name">
        <Input
          required
          maxLength={256}
          placeholder="Letters, digits, hyphens and underscores"
          value={typed}
          set={setTyped}
        />
      </Field>
      {fifo ? (
        <Checkbox checked={byBody} set={setByBody}>
          Content-based deduplication: treat messages with the same body as duplicates
        </Checkbox>
      ) : (
        <p class="soft">
          For a FIFO topic, which preserves the order within each message group, end the name with .fifo.
        </p>
      )}
    </ActionDialog>
  )
}

export function DeleteTopic({ topic: { name, subscriptions } }: { topic: Topic }) {
  const [typed, setTyped] = useState('')
  const { run, error } = useAction()
  const waiting = subscriptions.reduce((sum, subscription) => sum + subscription.waiting, 0)
  const remove = () =>
    run(async () => {
      await api('delete', '/api/topics/{topic}', { topic: name, query: { confirm: typed } })
      closeDialog()
      navigate(href('/topics'))
      return `Deleted ${name}.`
    })
  return (
    <Dialog title={`Delete the topic ${name}?`} class="slim" onSubmit={remove}>
      <p>
        This cannot be undone. The topic's subscriptions are also deleted. Messages already delivered to
        queues are kept. {waiting > 0 && `Delivery of ${pluralize(waiting, 'waiting message')} continues.`}
      </p>
      <ConfirmName name={name} value={typed} set={setTyped} />
      <ErrorMessage error={error} />
      <div class="bar">
        <Cancel />
        <button type="submit" class="destroy" disabled={typed !== name}>
          Delete topic
        </button>
      </div>
    </Dialog>
  )
}
