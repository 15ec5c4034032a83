import { useMemo, useState } from 'preact/hooks'
import { api } from '../api/client'
import { useAction } from '../api/useAction'
import { useLoad } from '../api/useLoad'
import { requestOf } from '../body/content'
import { validateDraft } from '../body/check'
import { indentJSON } from '../body/json'
import { forgetSends } from '../pages/queue/useTail'
import { Field, Input, TextArea } from '../parts/controls'
import { Copy } from '../parts/Copy'
import { DurationInput } from '../parts/DurationInput'
import { FileButton } from '../parts/FileButton'
import { isFifo, QueuePicker } from '../parts/QueuePicker'
import { ErrorMessage, Loading } from '../parts/states'
import { sendCommand } from '../text/command'
import { formatDuration } from '../text/duration'
import { formatInteger } from '../text/format'
import { AddAttribute, AttributeFields } from './AttributeFields'
import { Cancel, closeDialog, Dialog } from './Dialog'
import { randomID, sendCopies, sendFile, type Draft } from './sending'

const MAX_ATTRIBUTES = 10
const EMPTY: Draft = { body: '' }

interface Props {
  to: string
  /** The initial message. The default is empty, so that a real message is not sent again by accident. */
  draft?: Draft
  /** The dead letter to delete when the new message is stored. */
  replaces?: { name: string; sequence: string }
  /** The decoded payload of the dead letter, which can be edited instead of its raw body. */
  payload?: string
  /** Creates the queue before sending. The welcome page uses this option. */
  createsQueue?: boolean
  onSent?(): void
}

export function Send({ replaces, payload, createsQueue, ...props }: Props) {
  const [to, setTo] = useState(props.to)
  const [draft, setDraft] = useState(payload ? { ...props.draft, body: payload } : (props.draft ?? EMPTY))
  const [isPayload, setIsPayload] = useState(!!payload)
  const [file, setFile] = useState<File>()
  const [delay, setDelay] = useState<number>()
  const [copies, setCopies] = useState('1')
  const { run, busy, error } = useAction()
  const { data: target } = useLoad(!createsQueue && to, signal =>
    api('get', '/api/queues/{name}', { name: to, signal }),
  )

  const queue = target?.name === to ? target : undefined
  const { attributes = [] } = draft
  const edit = (change: Partial<Draft>) => setDraft({ ...draft, ...change })
  const limit = queue?.extendedLimits?.maxSize ?? queue?.settings.maxMessageBytes
  const verdict = useMemo(() => validateDraft(draft, limit, file), [draft, limit, file])
  // Keep the ID until the draft changes, so that a retry after a lost response is deduplicated.
  const dedup = useMemo(randomID, [draft, file])
  const fifo = isFifo(to)
  const message: Draft = {
    ...draft,
    groupId: draft.groupId || undefined,
    dedupId: fifo && !replaces ? draft.dedupId || dedup : undefined,
    delaySeconds: fifo ? undefined : delay,
  }

  function indent() {
    edit({ body: indentJSON(draft.body) })
    document.querySelector('textarea')?.focus()
  }
  function switchText() {
    edit({ body: (isPayload ? props.draft?.body : payload) ?? '' })
    setIsPayload(!isPayload)
  }
  async function deliver() {
    if (createsQueue) await api('post', '/api/queues', { body: { name: to } })
    if (file) return sendFile(to, message, file)
    if (!replaces) return sendCopies(to, message, Number(copies))
    await api('post', '/api/queues/{name}/messages/{sequence}/redrive', {
      ...replaces,
      body: { destination: to, message: requestOf(message), isPayload },
    })
    forgetSends([replaces.sequence])
    return `Redrove the message from ${replaces.name} to ${to}.`
  }
  const submit = () =>
    run(async () => {
      const done = await deliver()
      closeDialog()
      props.onSent?.()
      return done
    })

  return (
    <Dialog title={replaces ? 'Edit and redrive' : 'Send message'} onSubmit={submit}>
      <Field label={createsQueue ? 'Name of the new queue' : 'Queue'}>
        {createsQueue ? (
          <Input value={to} set={setTo} />
        ) : (
          <QueuePicker empty="Choose a queue" sameTypeAs={replaces?.name} value={to} set={setTo} />
        )}
      </Field>
      <div>
        {file ? (
          <p class="soft">Message body</p>
        ) : (
          <Field label={isPayload ? 'Payload, which is encoded again as it was sent' : 'Message body'}>
            <TextArea
              rows={9}
              required
              autofocus={!!props.to}
              aria-describedby="verdict"
              aria-invalid={!verdict.valid}
              value={draft.body}
              set={body => edit({ body })}
            />
          </Field>
        )}
        <div class="bar loose">
          <p id="verdict" class={`above-1 grow ${verdict.valid ? (file ? '' : 'soft') : 'dead'}`}>
            {verdict.text}
            {!fifo && draft.groupId && `, in message group ${draft.groupId}`}
          </p>
          {file ? (
            <button type="button" class="link" onClick={() => setFile(undefined)}>
              Type a body
            </button>
          ) : (
            !replaces && <FileButton text="Choose a file" set={setFile} />
          )}
          {payload && (
            <button type="button" class="link" onClick={switchText}>
              {isPayload ? 'Edit the raw body instead' : 'Edit the payload instead'}
            </button>
          )}
          {!file && indentJSON(draft.body) !== draft.body && (
            <button type="button" class="link" onClick={indent}>
              Format JSON
            </button>
          )}
        </div>
      </div>
      {fifo && (
        <div class="columns">
          <Field label="Message group ID" hint="MessageGroupId">
            <Input class="mono" required value={draft.groupId ?? ''} set={groupId => edit({ groupId })} />
          </Field>
          {!replaces && (
            <Field label="Message deduplication ID" hint="MessageDeduplicationId">
              <Input
                class="mono"
                placeholder="Generated automatically"
                value={draft.dedupId ?? ''}
                set={dedupId => edit({ dedupId })}
              />
            </Field>
          )}
        </div>
      )}
      <AttributeFields attributes={attributes} set={attributes => edit({ attributes })} />
      <div class="bar loose">
        {attributes.length < MAX_ATTRIBUTES && (
          <AddAttribute attributes={attributes} set={attributes => edit({ attributes })} />
        )}
        {!fifo && !replaces && (
          <label>
            Delivery delay{' '}
            <DurationInput
              initial={delay}
              placeholder={formatDuration(queue?.settings.delaySeconds ?? 0)}
              set={setDelay}
            />
          </label>
        )}
        {!replaces && !file && (
          <label>
            Copies <Input type="number" required min={1} max={1000} value={copies} set={setCopies} />
          </label>
        )}
        {replaces && (
          <span class="soft">
            The original is deleted from {replaces.name} when the new message is stored.
          </span>
        )}
      </div>
      {busy && <Loading text="Sending…" />}
      <ErrorMessage error={error} />
      {queue?.can.send === false && (
        <p class="note calm">
          You do not have permission to send to {to}. {queue.can.hint}
        </p>
      )}
      <div class="bar">
        {queue && !file && !isPayload && (
          <Copy showsLabel label="Copy as AWS CLI command" text={() => sendCommand(queue, message)} />
        )}
        <Cancel />
        {queue?.can.send !== false && (
          <button type="submit" class="main" disabled={!to || !verdict.valid}>
            {replaces ? 'Redrive' : 'Send'} {!file && Number(copies) > 1 && formatInteger(Number(copies))}
            <kbd class="not-phone" aria-hidden="true">
              Ctrl Enter
            </kbd>
          </button>
        )}
      </div>
    </Dialog>
  )
}
