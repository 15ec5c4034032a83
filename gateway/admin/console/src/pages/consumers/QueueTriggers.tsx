import { PushSubscriptionDialog } from '../../dialogs/PushSubscription'
import { dialog } from '../../state/frame'
import type { Queue } from '../queue/queue'
import { consumerHref, State, targetOf } from './parts'

/** The Triggers section of a queue's sidebar, which lists its push subscription and functions. */
export function QueueTriggers({ queue: { name, resourceId, can, consumers = [] } }: { queue: Queue }) {
  const canSubscribe = can.configure && !consumers.some(({ kind }) => kind === 'subscription')
  if (!canSubscribe && !consumers.length) return null
  return (
    <section>
      <div class="bar">
        <h2 class="grow">Triggers</h2>
        {canSubscribe && (
          <button
            class="link"
            onClick={() => dialog.set(<PushSubscriptionDialog queue={name} resourceId={resourceId} />)}
          >
            Push to a URL
          </button>
        )}
      </div>
      {consumers.map(consumer => (
        <p key={consumer.name} class="bar above-1">
          <a class="grow cut" href={consumerHref(consumer)}>
            {targetOf(consumer)}
          </a>
          <State consumer={consumer} />
        </p>
      ))}
    </section>
  )
}
