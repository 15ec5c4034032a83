import { useMemo, useState } from 'preact/hooks'
import { action } from '../api/action'
import { api, type Schema } from '../api/client'
import { useLoad } from '../api/useLoad'
import { requestOf } from '../body/content'
import { arrivesAsPointer, validateDraft } from '../body/check'
import { indentJSON } from '../body/json'
import { forgetSends } from '../pages/queue/useTail'
import { Field, Input, TextArea } from '../parts/controls'
import { Copy } from '../parts/Copy'
import { DurationInput } from '../parts/DurationInput'
import { FileButton } from '../parts/FileButton'
import { isFifo, QueuePicker } from '../parts/QueuePicker'
import { Loading } from '../parts/states'
import { ask, useField } from '../state/unsaved'
import { isSame } from '../text/changes'
import { sendCommand } from '../text/command'
import { formatDuration } from '../text/duration'
import { formatInteger } from '../text/format'
import { ActionDialog } from './ActionDialog'
import { AddAttribute, AttributeFields } from './AttributeFields'
import { Load } from './Load'
import { MESSAGE_LABELS, randomID, sendCopies, sendFile, type Draft } from './sending'

const MAX_ATTRIBUTES = 10
const EMPTY: Draft = { body: '' }

interface Props {
  to: string
  /** The initial message. The default is empty, so that a real message is not sent again by accident. */
  draft?: Draft
  /** The dead letter to delete when the new message is stored. */
  replaces?: { name: string; resourceId: string; sequence: string }
  /** The decoded payload of the dead letter, which can be edited instead of its raw body. */
  payload?: string
  /** Creates the queue before sending. The welcome page uses this option. */
  createsQueue?: boolean
  /** Called when the dead letter has been replaced. */
  onSent?(): void
}

export function Send({ replaces, payload, createsQueue, ...props }: Props) {
  const [to, setTo] = useField(props.to)
  const [draft, setDraft] = useField<Draft>(
    payload ? { ...props.draft, body: payload } : (props.draft ?? EMPTY),
  )
  const [isPayload, setIsPayload] = useState(!!payload)
  const [file, setFile] = useField<File | undefined>(undefined)
  const [delay, setDelay] = useField<number | undefined>(undefined)
  const [copies, setCopies] = useField('1')
  const [isLoad, setIsLoad] = useState(false)
  const [isSending, setIsSending] = useState(false)
  const [created, setCreated] = useState<string>()
  const { data: pointerFile } = useLoad(!!file && [file.name, file.size, file.lastModified], async () =>
    file && (await arrivesAsPointer(file)) ? file : undefined,
  )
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
  // A generated ID would override the queue's deduplication. Only "Send again" is meant to do that.
  const dedupOf = (target?: Schema['QueueDetail']) =>
    draft.dedupId || (target?.settings.contentBasedDedup && !props.draft ? undefined : dedup)
  const message: Draft = {
    ...draft,
    groupId: draft.groupId || undefined,
    dedupId: fifo && !replaces ? dedupOf(queue) : undefined,
    delaySeconds: fifo ? undefined : delay,
  }

  function indent() {
    edit({ body: indentJSON(draft.body) })
    document.querySelector('textarea')?.focus()
  }
  // The payload and the raw body are two forms of one text, and only the server can encode an edit of the payload.
  function switchText() {
    const [shown, other] = isPayload ? [payload, props.draft?.body] : [props.draft?.body, payload]
    function go() {
      edit({ body: other ?? '' })
      setIsPayload(!isPayload)
    }
    if (draft.body === shown) go()
    else ask(go)
  }
  // A file replaces the body and its copies. Loading its messages replaces the other fields too.
  function choose(file: File, loads = !createsQueue && /\.(jsonl|ndjson)$/i.test(file.name)) {
    const initial = props.draft ?? EMPTY
    const kept = loads ? initial : { ...draft, body: initial.body }
    function go() {
      setDraft(kept)
      setCopies('1')
      if (loads) setDelay(undefined)
      setFile(file)
      setIsLoad(loads)
    }
    if (isSame(draft, kept) && copies === '1' && !(loads && delay !== undefined)) go()
    else ask(go)
  }
  async function deliver(signal: AbortSignal) {
    if (createsQueue && created !== to) {
      await api('post', '/api/queues', { body: { name: to } })
      setCreated(to)
    }
    // The settings may not have loaded yet. A sender who may not read them gets a generated ID.
    const load = () => api('get', '/api/queues/{name}', { name: to, signal }).catch(() => undefined)
    const complete = fifo ? { ...message, dedupId: dedupOf(queue ?? (await load())) } : message
    return file ? sendFile(to, complete, file, signal) : sendCopies(to, complete, Number(copies), signal)
  }
  function call(signal: AbortSignal) {
    setIsSending(true)
    return deliver(signal).finally(() => setIsSending(false))
  }

  // An edit deletes the original, so it is an action whose effects the server states.
  const repeatsAttribute = new Set(attributes.map(({ name }) => name)).size < attributes.length
  const isComplete = !!to && verdict.valid && !repeatsAttribute
  const redrive = replaces && {
    action:
      isComplete &&
      action('post', '/api/queues/{name}/messages/{sequence}/redrive', {
        ...replaces,
        body: { destination: to, message: requestOf(message), isPayload },
      }),
    done() {
      forgetSends([replaces.sequence])
      props.onSent?.()
      return `Redrove the message from ${replaces.name} to ${to}.`
    },
  }

  const count = !file && Number(copies) > 1 ? ` ${formatInteger(Number(copies))}` : ''
  const dialog = (
    <ActionDialog
      title={replaces ? 'Edit and redrive' : 'Send message'}
      button={queue?.can.send !== false && (replaces ? 'Redrive' : `Send${count}`)}
      disabled={!isComplete}
      labels={MESSAGE_LABELS}
      {...(redrive ?? { call })}
      extra={
        queue &&
        !file &&
        !isPayload && (
          <Copy showsLabel label="Copy as AWS CLI command" text={() => sendCommand(queue, message)} />
        )
      }
    >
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
            !replaces && <FileButton text="Choose a file" set={choose} />
          )}
          {!replaces && !createsQueue && !props.draft && (
            <button type="button" class="link" onClick={() => (file ? choose(file, true) : setIsLoad(true))}>
              Load saved messages
            </button>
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
        {file && verdict.valid && (
          <p class={pointerFile === file ? 'note' : 'soft'}>
            The whole file is sent as one message.
            {pointerFile === file &&
              ' Because it is binary or large, SQS clients receive a pointer from which to download it.'}
          </p>
        )}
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
                placeholder={message.dedupId ? 'Generated automatically' : 'Based on the content'}
                value={draft.dedupId ?? ''}
                set={dedupId => edit({ dedupId })}
              />
            </Field>
          )}
        </div>
      )}
      <AttributeFields attributes={attributes} set={attributes => edit({ attributes })} />
      {repeatsAttribute && <p class="dead">Attribute names must be unique.</p>}
      <div class="bar loose">
        {attributes.length < MAX_ATTRIBUTES && (
          <AddAttribute attributes={attributes} set={attributes => edit({ attributes })} />
        )}
        {!fifo && !replaces && (
          <label>
            Delivery delay{' '}
            <DurationInput
              value={delay}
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
      </div>
      {isSending && <Loading text="Sending…" />}
      {queue?.can.send === false && (
        <p class="note calm">
          You do not have permission to send to {to}. {queue.can.hint}
        </p>
      )}
    </ActionDialog>
  )

  // Both views keep their input while the other is shown.
  return (
    <>
      {!isLoad && dialog}
      <Load
        isOpen={isLoad}
        to={to}
        setTo={setTo}
        file={file}
        setFile={file => choose(file, true)}
        back={() => setIsLoad(false)}
      />
    </>
  )
}
