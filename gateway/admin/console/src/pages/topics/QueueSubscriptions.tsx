import type { Schema } from '../../api/client'
import { Icon } from '../../parts/Icon'
import { keepsRecent } from '../../state/frame'
import { topicPath } from '../../state/route'
import { useStore } from '../../state/store'
import type { Queue } from '../queue/queue'
import { hrefIn, subscriberLabel, STATES } from './parts'

/** Describes which of a topic's messages a queue receives. */
function describeFeed({ deadLetters, subscription }: Schema['Feed']) {
  if (deadLetters) return `dead letters of ${subscriberLabel(subscription)}`
  return STATES[subscription.state] || (subscription.hasFilter ? 'with a filter' : 'all messages')
}

/** The section of a queue's sidebar that lists the topics that deliver to the queue. */
export function QueueSubscriptions({ queue: { topics, can } }: { queue: Queue }) {
  // Without recent messages, the counts of the topic's Subscriptions tab say where messages went.
  const show = useStore(keepsRecent) && can.bodies ? 'recent' : undefined
  if (!topics) return null
  return (
    <section>
      <h2>SNS subscriptions</h2>
      {topics.map(feed => {
        const { name, notice } = feed.subscription
        const path = topicPath(feed.topic)
        return (
          <p class="bar feed above-1">
            <a href={hrefIn(path, feed.in)}>{feed.topic}</a>
            {notice && <Icon name="warning" tone="warn" label="needs attention" />}
            <span class="soft grow">{describeFeed(feed)}</span>
            <a href={hrefIn(path, feed.in, { show, find: name })}>Missing a message?</a>
          </p>
        )
      })}
    </section>
  )
}
