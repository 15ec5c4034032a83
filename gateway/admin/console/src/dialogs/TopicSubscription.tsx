import { action } from '../api/action'
import type { Schema } from '../api/client'
import { subscriberLabel } from '../pages/topics/parts'
import { Checkbox, Field, Input, Select, TextArea } from '../parts/controls'
import { focusHeading } from '../parts/focus'
import { QueuePicker } from '../parts/QueuePicker'
import { useTyped } from '../parts/useTyped'
import { useField } from '../state/unsaved'
import { ActionDialog } from './ActionDialog'
import { closeDialog } from './Dialog'
import { useEdit } from './useEdit'

const KINDS = { queue: 'Queue', arn: 'Queue ARN', url: 'URL', function: 'Function' }
type Kind = keyof typeof KINDS

const SCOPES = { MessageAttributes: 'Message attributes', MessageBody: 'Message body' }

const LABELS = {
  ...SCOPES,
  raw: 'Raw message delivery',
  filter: 'Filter policy',
  filterScope: 'Filter policy scope',
  deadLetterQueue: 'Dead-letter queue',
  deliveryPolicy: 'Delivery policy',
  FilterPolicy: 'Filter policy',
  DeliveryPolicy: 'Delivery policy',
  RedrivePolicy: 'Dead-letter queue',
}

function kindOf(protocol = 'sqs'): Kind {
  if (protocol.startsWith('http')) return 'url'
  return protocol === 'lambda' ? 'function' : 'queue'
}

/** Creates or edits a topic subscription. Only the fields that the user changed are sent. */
export function TopicSubscriptionDialog({
  topic: { name: topic, resourceId },
  existing,
}: {
  topic: Schema['TopicDetail']
  existing?: Schema['TopicSubscription']
}) {
  const {
    raw = false,
    filter = '',
    filterScope = 'MessageAttributes',
    deadLetterQueue = '',
    deliveryPolicy = '',
  } = existing ?? {}
  const {
    values: form,
    set: edit,
    changes,
    isChanged,
    was,
    merge,
  } = useEdit({ raw, filter, filterScope, deadLetterQueue, deliveryPolicy })
  const [filterText, typeFilter] = useTyped(form.filter ?? '', filter => edit({ filter }), {
    parse: (text: string) => (text === filter ? filter : text.trim()),
    format: filter => filter,
  })

  // Each endpoint type keeps its input, but the request has only the fields of the chosen type.
  const [kind, setKind] = useField(kindOf(existing?.protocol))
  const [subscribers, setSubscribers] = useField<Partial<Record<Kind, string>>>({})
  const subscriber = subscribers[kind] ?? ''
  const setSubscriber = (text: string) => setSubscribers({ ...subscribers, [kind]: text || undefined })

  const body: Schema['TopicSubscriptionSettings'] = {
    ...changes,
    raw: kind === 'function' ? undefined : changes.raw,
    deliveryPolicy: kind === 'url' ? changes.deliveryPolicy : undefined,
  }
  if (body.filter) body.filterScope = form.filterScope
  const request = existing
    ? isChanged &&
      action('patch', '/api/topics/{topic}/subscriptions/{subscription}', {
        topic,
        subscription: existing.id,
        resourceId: existing.id,
        body: { ...body, was },
      })
    : action('post', '/api/topics/{topic}/subscriptions', {
        topic,
        resourceId,
        body: { ...body, [kind === 'arn' ? 'queue' : kind]: subscriber },
      })
  const done = () =>
    existing
      ? `Updated the subscription of ${subscriberLabel(existing)}.`
      : `Subscribed ${kind === 'url' ? 'the endpoint' : subscriber}.`

  return (
    <ActionDialog
      title={
        existing
          ? `Subscription of ${subscriberLabel(existing)} to the topic ${topic}`
          : `Subscribe to the topic ${topic}`
      }
      button={existing ? 'Save' : 'Subscribe'}
      disabled={!existing && !subscriber}
      action={!!(existing || subscriber) && request}
      labels={LABELS}
      merge={merge}
      done={done}
    >
      {!existing && (
        <div class="columns">
          <Field label="Endpoint type">
            <Select value={kind} options={Object.entries(KINDS) as [Kind, string][]} set={setKind} />
          </Field>
          <Field label={KINDS[kind]}>
            {kind === 'queue' ? (
              <QueuePicker empty="Choose a queue" value={subscriber} set={setSubscriber} />
            ) : (
              <Input required type={kind === 'url' ? 'url' : 'text'} value={subscriber} set={setSubscriber} />
            )}
          </Field>
        </div>
      )}
      {kind !== 'function' && (
        <Checkbox checked={form.raw} set={raw => edit({ raw })}>
          Raw message delivery (no SNS envelope)
        </Checkbox>
      )}
      <Field label="Filter policy - optional" hint="FilterPolicy">
        <TextArea rows={4} placeholder='{"event": ["paid"]}' value={filterText} set={typeFilter} />
      </Field>
      <div class="columns">
        <Field label="Filter policy scope" hint="FilterPolicyScope">
          <Select
            value={form.filterScope}
            options={Object.entries(SCOPES) as [keyof typeof SCOPES, string][]}
            set={filterScope => edit({ filterScope })}
          />
        </Field>
        <Field label="Dead-letter queue" hint="RedrivePolicy">
          <QueuePicker
            empty="none"
            value={form.deadLetterQueue ?? ''}
            set={deadLetterQueue => edit({ deadLetterQueue })}
          />
        </Field>
      </div>
      {kind === 'url' && (
        <Field label="Delivery policy - optional" hint="DeliveryPolicy">
          <TextArea
            rows={2}
            placeholder='{"healthyRetryPolicy": {"numRetries": 10, "minDelayTarget": 5, "maxDelayTarget": 60}}'
            value={form.deliveryPolicy ?? ''}
            set={deliveryPolicy => edit({ deliveryPolicy })}
          />
        </Field>
      )}
    </ActionDialog>
  )
}

/** Adds the statement that a subscribed queue's policy lacks. It fails if the subscription has been removed. */
export const AllowTopic = ({ topic, subscription }: { topic: string; subscription: string }) => (
  <ActionDialog
    title={`Allow the topic ${topic} to send messages?`}
    class="slim"
    button="Allow"
    action={action('patch', '/api/topics/{topic}/subscriptions/{subscription}', {
      topic,
      subscription,
      resourceId: subscription,
      body: { allowTopic: true },
    })}
    done={() => `Allowed the topic ${topic} to send messages.`}
  />
)

export function Unsubscribe({
  topic,
  subscription,
}: {
  topic: string
  subscription: Schema['TopicSubscription']
}) {
  const label = subscriberLabel(subscription)
  function done() {
    closeDialog()
    focusHeading()
    return `Unsubscribed ${label}.`
  }
  return (
    <ActionDialog
      title={`Unsubscribe ${label} from the topic ${topic}?`}
      class="slim"
      button="Unsubscribe"
      destroys
      action={action('delete', '/api/topics/{topic}/subscriptions/{subscription}', {
        topic,
        subscription: subscription.id,
        resourceId: subscription.id,
      })}
      done={done}
    />
  )
}
