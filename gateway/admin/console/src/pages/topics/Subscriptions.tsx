import { action } from '../../api/action'
import type { Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { jsonLines, tokenize } from '../../body/json'
import { actAtOnce } from '../../dialogs/ActionDialog'
import { Close, Dialog } from '../../dialogs/Dialog'
import { AllowTopic, TopicSubscriptionDialog, Unsubscribe } from '../../dialogs/TopicSubscription'
import { Code } from '../../parts/Code'
import { Age, Count, None, Time } from '../../parts/values'
import { keepHeight, NoticeRow } from '../../parts/NoticeRow'
import { LiveTable } from '../../parts/LiveTable'
import { ErrorMessage } from '../../parts/states'
import { MAX_ROWS } from '../../parts/rowOrder'
import { dialog, useOwnsConfiguration } from '../../state/frame'
import { mutationCount } from '../../state/live'
import { param, queuePath } from '../../state/route'
import { formatInteger } from '../../text/format'
import { hrefIn, matchesSearch, subscriberLabel, STATES, subscriberHref, type Topic } from './parts'

type Subscription = Schema['TopicSubscription']

const Columns = () => (
  <>
    <th>Endpoint</th>
    <th class="num">Delivered</th>
    <th class="num not-phone">Filtered out</th>
    <th class="num not-phone">Dead letters</th>
    <th class="num not-phone" title="Messages awaiting delivery to a URL or a function">
      Backlog
    </th>
    <th class="num">Dropped</th>
  </>
)

export function Subscriptions({ topic }: { topic: Topic }) {
  const wanted = topic.subscriptions.filter(matchesSearch)
  // Include the mutation count, so that the user's changes appear even while the table has the focus.
  const source = `${param('find')} ${wanted.length} ${mutationCount.get()}`
  return (
    <>
      <LiveTable
        class="queues subscribers above-4"
        caption="Topic subscriptions, worst first"
        head={() => <Columns />}
        rows={wanted.slice(0, MAX_ROWS)}
        source={source}
        rowKey={subscription => subscription.id}
        update={keepHeight}
      >
        {rows => rows.map(row => <Row key={row.id} topic={topic} subscription={row} />)}
      </LiveTable>
      {wanted.length > 0 && (
        <p class="soft above-2">
          {wanted.length > MAX_ROWS && `Showing the first ${MAX_ROWS} of ${formatInteger(wanted.length)}. `}
          The counts cover this node since it started.
        </p>
      )}
    </>
  )
}

/** Dismisses the notice of one subscription, or all notices of the topic. */
export const dismissNotice = (topic: string, resourceId: string, subscription?: string) =>
  actAtOnce(
    'Dismiss the notice?',
    'Dismiss',
    action('post', '/api/topics/{topic}/dismiss', { topic, resourceId, body: { subscription } }),
    () => 'Dismissed. The problem will be shown again if another message is dropped.',
  )

function Row({ topic: shown, subscription }: { topic: Topic; subscription: Subscription }) {
  const { name: topic, resourceId, can } = shown
  const { id, protocol, notice, counts } = subscription
  const ownsConfiguration = useOwnsConfiguration()
  const canEdit = ownsConfiguration && subscription.canEdit
  const isURL = protocol.startsWith('http')
  const label = isURL ? subscription.endpoint : subscriberLabel(subscription)
  const link = subscriberHref(subscription)
  const { run, error } = useAction()
  const dismiss = () => run(() => dismissNotice(topic, resourceId, id))
  // A button replaces the command that the notice advises.
  const [problem = '', command] = notice?.text.split(' To allow it, run "queues topic subscribe ') ?? []
  const mayAllow = !!command && canEdit

  return (
    <tbody>
      <tr>
        <td>
          {link ? (
            <a class="row-link name" href={link}>
              {label}
            </a>
          ) : (
            <span class="name">{label}</span>
          )}
        </td>
        <td class="num">
          <Count n={counts.delivered} />
        </td>
        <td class="num not-phone">
          <Count n={counts.filtered} />
        </td>
        <td class="num not-phone">
          <Count n={counts.deadLettered} tone="dead" />
        </td>
        <td class="num not-phone">
          {isURL || protocol === 'lambda' ? <Count n={subscription.waiting} /> : <None />}
        </td>
        <td class="num">
          <Count n={counts.dropped} tone="dead" />
        </td>
      </tr>
      <tr>
        <td colSpan={6}>
          <div class="notice">
            <Settings subscription={subscription} />
            {canEdit && (
              <button
                class="link soft"
                aria-label={`Edit the subscription of ${label}`}
                onClick={() => dialog.set(<TopicSubscriptionDialog topic={shown} existing={subscription} />)}
              >
                Edit
              </button>
            )}
            {ownsConfiguration && can.unsubscribe && (
              <button
                class="link soft"
                onClick={() => dialog.set(<Unsubscribe topic={topic} subscription={subscription} />)}
              >
                Unsubscribe
              </button>
            )}
            <ErrorMessage error={error} />
          </div>
        </td>
      </tr>
      {notice && (
        <NoticeRow of={label} text={mayAllow ? problem : notice.text} columns={6}>
          {mayAllow && (
            <button onClick={() => dialog.set(<AllowTopic topic={topic} subscription={subscription.id} />)}>
              Allow the topic
            </button>
          )}
          {notice.dismissible && can.pause && <button onClick={dismiss}>Dismiss</button>}
        </NoticeRow>
      )}
    </tbody>
  )
}

function Settings({ subscription }: { subscription: Subscription }) {
  const { state, expires, filter, deadLetterQueue, lastError, lastErrorAt } = subscription
  return (
    <p class="soft">
      {state !== 'confirmed' && (
        <span class="ink">
          Not receiving messages: {STATES[state]}
          {expires && (
            <>
              , expires in <Age ahead at={expires} />
            </>
          )}
          .{' '}
        </span>
      )}
      {filter ? (
        <>
          Messages whose {subscription.filterScope === 'MessageBody' ? 'body matches' : 'attributes match'}{' '}
          <Filter text={filter} />
        </>
      ) : (
        'All messages'
      )}
      , {subscription.raw ? 'raw delivery' : 'in an SNS envelope'}.{' '}
      {deadLetterQueue ? (
        <>
          Dead letters go to{' '}
          <a href={hrefIn(queuePath(deadLetterQueue), subscription.deadLetterIn)}>{deadLetterQueue}</a>.
        </>
      ) : (
        'No dead-letter queue.'
      )}
      {lastError && lastErrorAt && (
        <>
          {' '}
          Last error, <Time at={lastErrorAt} />: <bdi class="ink">{lastError}</bdi>
        </>
      )}
    </p>
  )
}

const MAX_INLINE = 160

/** Shows a short filter policy inline, or a button that opens a long policy in a dialog. */
function Filter({ text }: { text: string }) {
  const compact = tokenize(text).join('')
  if (compact.length <= MAX_INLINE)
    return (
      <code class="ink" dir="ltr">
        {compact}
      </code>
    )
  const show = () =>
    dialog.set(
      <Dialog title="Filter policy">
        <Code wrap label="Filter policy" lines={jsonLines(text)} />
        <Close />
      </Dialog>,
    )
  return (
    <button class="link" onClick={show}>
      the filter policy
    </button>
  )
}
