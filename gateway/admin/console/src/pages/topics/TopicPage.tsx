import { useAction } from '../../api/useAction'
import { useChanges } from '../../api/useChanges'
import { Publish } from '../../dialogs/Publish'
import { TopicSubscriptionDialog } from '../../dialogs/TopicSubscription'
import { DeleteTopic } from '../../dialogs/Topic'
import { Announce } from '../../parts/Announce'
import { Chart } from '../../parts/Chart'
import { Search, Tabs } from '../../parts/controls'
import { PageHeader } from '../../parts/PageHeader'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { dialog, useOwnsConfiguration } from '../../state/frame'
import { now } from '../../state/live'
import { filterHref, href, param } from '../../state/route'
import { formatDate, formatInteger, MINUTE } from '../../text/format'
import { MIN_PERIODS } from '../history/range'
import { TopicSidebar } from './TopicSidebar'
import { matchesSearch, type Topic } from './parts'
import { Recent } from './Recent'
import { dismissNotice, Subscriptions } from './Subscriptions'

export function TopicPage({ name }: { name: string }) {
  const { data, error } = useChanges({ view: 'topic', topic: name })
  const ownsConfiguration = useOwnsConfiguration()
  if (data?.gone)
    return (
      <PageHeader title={`Topic ${name} not found`} about={<a href={href('/topics')}>View all topics</a>} />
    )
  const topic = data?.topic
  if (!topic) return <PagePlaceholder error={error} />
  const { can, subscriptions } = topic

  return (
    <>
      <PageHeader
        title={name}
        about={`${topic.type === 'fifo' ? 'FIFO' : 'Standard'} topic, created ${formatDate(topic.createdAt, 'long')}`}
      >
        {can.publish && (
          <button
            class={topic.notice ? '' : 'main'}
            data-key="s"
            onClick={() => dialog.set(<Publish topic={topic} />)}
          >
            Publish message
          </button>
        )}
        {ownsConfiguration && can.subscribe && (
          <button onClick={() => dialog.set(<TopicSubscriptionDialog topic={topic} />)}>
            Create subscription
          </button>
        )}
        {ownsConfiguration && can.delete && (
          <button
            class="destroy"
            onClick={() => dialog.set(<DeleteTopic name={name} resourceId={topic.resourceId} />)}
          >
            Delete
          </button>
        )}
      </PageHeader>
      <Announce queues={[topic]} />
      <ErrorMessage error={error} />
      <TopicNotice topic={topic} />
      <div class="split above-4">
        <div>
          <Published topic={topic} />
          <div class="bar above-4">
            <Tabs
              name="show"
              options={[
                ['', `Subscriptions ${formatInteger(subscriptions.length)}`],
                ['recent', 'Recent messages'],
              ]}
            />
            <Search label="Filter subscriptions" />
          </div>
          {subscriptions.length === 0 ? (
            <p class="note calm above-4">
              This topic has no subscriptions, so published messages are discarded.
            </p>
          ) : (
            !subscriptions.some(matchesSearch) && (
              <p class="note above-4">
                No subscription matches “{param('find')}”. Only subscribed endpoints receive messages.{' '}
                <a href={filterHref({ find: undefined })}>Show all</a>
              </p>
            )
          )}
          {param('show') === 'recent' ? <Recent topic={topic} /> : <Subscriptions topic={topic} />}
        </div>
        <TopicSidebar topic={topic} />
      </div>
    </>
  )
}

/** The chart of the last hour, or of the topic's lifetime if that is shorter. */
function Published({ topic: { history, createdAt } }: { topic: Topic }) {
  const minuteOf = (at: number) => Math.floor(at / 1000 / MINUTE)
  const end = minuteOf(now.get()) + 1
  const hour = history?.length ? history : Array<number>(60).fill(0)
  const values = hour.slice(-Math.max(MIN_PERIODS, end - minuteOf(Date.parse(createdAt))))
  return (
    <Chart
      isSum
      title="Messages published"
      values={values}
      from={(end - values.length) * MINUTE * 1000}
      stepSeconds={MINUTE}
    />
  )
}

/** Shows the topic's notice, unless the row of a subscription already shows it. */
function TopicNotice({ topic: { name, resourceId, can, notice, subscriptions } }: { topic: Topic }) {
  const { run, error } = useAction()
  if (!notice || subscriptions.some(s => s.notice?.text === notice.text)) return null
  const dismiss = () => run(() => dismissNotice(name, resourceId))
  return (
    <>
      <p class="note above-2">
        {notice.text} {notice.dismissible && can.pause && <button onClick={dismiss}>Dismiss</button>}
      </p>
      <ErrorMessage error={error} />
    </>
  )
}
