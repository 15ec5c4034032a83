import { useMemo } from 'preact/hooks'
import { api, type Schema } from '../api/client'
import { useLoad } from '../api/useLoad'
import { editableOf, requestOf, type Editable } from '../body/content'
import { Outcomes, summarizeOutcomes } from '../pages/topics/Outcomes'
import type { Topic } from '../pages/topics/parts'
import { Checkbox, Field, Input, TextArea, DEBOUNCE_MS } from '../parts/controls'
import { ErrorMessage } from '../parts/states'
import { ask, useField } from '../state/unsaved'
import { ActionDialog } from './ActionDialog'
import { AddAttribute, AttributeFields } from './AttributeFields'
import { MESSAGE_LABELS, randomID } from './sending'

type Message = Editable<Schema['TopicMessage']>

interface Props {
  topic: Topic
  draft?: Message
  /** Only previews the deliveries. Publishing is disabled, so a real message cannot be repeated by accident. */
  previewOnly?: boolean
}

export function Publish({ topic: { name: topic, type, contentBasedDedup }, previewOnly, ...props }: Props) {
  const [draft, setDraft] = useField<Message>(props.draft ?? { body: '' })
  const edit = (change: Partial<Message>) => setDraft(old => ({ ...old, ...change }))
  const { body, attributes = [] } = draft
  const fifo = type === 'fifo'
  // Keep the ID until the draft changes, so that a retry after a lost response is deduplicated.
  const dedup = useMemo(randomID, [draft])
  // A generated ID would override the topic's deduplication. Only publishing a message again is meant to do that.
  const generated = contentBasedDedup && !props.draft ? undefined : dedup

  const isComplete = body !== '' && attributes.every(({ name, value }) => name && value)
  const dryRun = useLoad(
    isComplete && draft,
    async signal => api('post', '/api/topics/{topic}/explain', { topic, body: requestOf(draft), signal }),
    { delay: DEBOUNCE_MS },
  )
  const inner = dryRun.phase === 'done' ? dryRun.data?.inner : undefined
  function unwrap(inner: Schema['TopicMessage']) {
    const go = () => edit({ ...editableOf(inner), subject: inner.subject })
    if (draft.subject || attributes.length) ask(go)
    else go()
  }
  async function publish() {
    const message = requestOf({ ...draft, dedupId: fifo ? draft.dedupId || generated : undefined })
    const result = await api('post', '/api/topics/{topic}/messages', { topic, body: message }).catch(
      error => {
        if (error.message !== dryRun.error?.message) throw error // otherwise the preview shows it already
      },
    )
    if (!result) return
    if (result.deduplicated) return `${topic} dropped the message as a duplicate.`
    if (result.forwarded) return `Published to ${topic} on AWS.`
    return `Published to ${topic}: ${summarizeOutcomes(result.outcomes ?? [])}.`
  }

  return (
    <ActionDialog
      title={previewOnly ? 'Test a message against the subscriptions' : `Publish to ${topic}`}
      button={!previewOnly && 'Publish'}
      call={publish}
      labels={MESSAGE_LABELS}
      extra={previewOnly && <span class="soft">The message will not be published.</span>}
    >
      <Field label="Message body">
        <TextArea rows={6} required autofocus value={body} set={body => edit({ body })} />
      </Field>
      {inner && (
        <p class="note">
          This is an SNS envelope. Filter policies apply to the message inside it.{' '}
          <button type="button" class="link" onClick={() => unwrap(inner)}>
            Use the inner message
          </button>
        </p>
      )}
      {!previewOnly && (
        <div class="columns">
          <Field label="Subject - optional">
            <Input value={draft.subject ?? ''} set={subject => edit({ subject: subject || undefined })} />
          </Field>
          {fifo && (
            <Field label="Message group ID" hint="MessageGroupId">
              <Input
                class="mono"
                required
                value={draft.groupId ?? ''}
                set={group => edit({ groupId: group || undefined })}
              />
            </Field>
          )}
          {fifo && (
            <Field label="Message deduplication ID" hint="MessageDeduplicationId">
              <Input
                class="mono"
                placeholder={generated ? 'Generated automatically' : 'Based on the content'}
                value={draft.dedupId ?? ''}
                set={dedupId => edit({ dedupId: dedupId || undefined })}
              />
            </Field>
          )}
        </div>
      )}
      <AttributeFields ofTopic attributes={attributes} set={attributes => edit({ attributes })} />
      <div class="bar loose">
        <AddAttribute attributes={attributes} set={attributes => edit({ attributes })} />
        <Checkbox checked={!!draft.structure} set={on => edit({ structure: on ? 'json' : undefined })}>
          Custom payload for each delivery protocol
        </Checkbox>
      </div>
      <div role="status" aria-busy={isComplete && dryRun.phase === 'loading'}>
        <h3>Delivery preview</h3>
        {!isComplete ? (
          <p class="soft above-1">Enter the body and complete all attributes to see a preview.</p>
        ) : dryRun.error ? (
          <ErrorMessage error={dryRun.error} labels={MESSAGE_LABELS} />
        ) : (
          dryRun.current && <Outcomes outcomes={dryRun.current.outcomes} />
        )}
      </div>
    </ActionDialog>
  )
}
