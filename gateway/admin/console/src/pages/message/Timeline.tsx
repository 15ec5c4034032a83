import type { Schema } from '../../api/client'
import { Time } from '../../parts/values'
import { Icon, type IconName } from '../../parts/Icon'
import { now } from '../../state/live'
import { useStore } from '../../state/store'
import { formatAge, pluralize, DAY, formatElapsed, formatPeriod } from '../../text/format'

type Message = Schema['Message']
type Event = Schema['Event']

interface Entry {
  icon: IconName
  tone?: string
  title: string
  detail?: string
}

const ENDS = {
  timed_out: 'timed out',
  released: 'released',
  deleted_late: 'delete arrived after the visibility timeout',
}

const isFuture = ({ what }: Event) => what === 'due' || what === 'returns' || what === 'expires'

function entryOf(event: Event, message: Message): Entry {
  const { who, count: n = 1 } = event
  switch (event.what) {
    case 'sent':
      return { icon: 'sent', title: 'Sent', detail: who }
    case 'received': {
      const holds =
        message.state === 'in_flight' && event === message.events.findLast(e => e.what === 'received')
      const end = event.ended && ENDS[event.ended] + (event.held ? ` after ${formatElapsed(event.held)}` : '')
      return {
        icon: 'in_flight',
        tone: 'flight',
        title: `Received, ${message.maxReceiveCount ? `${n} of ${message.maxReceiveCount}` : `attempt ${n}`}`,
        detail: holds ? `held by ${who ?? 'a consumer'}` : [who, end].filter(Boolean).join(', '),
      }
    }
    case 'not_kept':
      return { icon: 'in_flight', title: `${pluralize(n, 'more receive')}, details unavailable` }
    case 'returned':
      return { icon: 'visible', tone: 'ink', title: 'Became available again' }
    case 'dead_lettered':
      return {
        icon: 'dead',
        tone: 'dead',
        title: 'Moved to the dead-letter queue',
        detail: message.deadLetterSourceName && `from ${message.deadLetterSourceName}`,
      }
    case 'archived':
      return {
        icon: 'close',
        tone: 'ink',
        title: 'Deleted, and moved to this archive',
        detail: message.deadLetterSourceName && `from ${message.deadLetterSourceName}`,
      }
    case 'due':
      return { icon: 'delayed', title: 'Delivery delay ends' }
    case 'returns':
      return { icon: 'visible', title: 'Becomes available again', detail: 'unless it is deleted' }
    case 'expires': {
      const deleted = message.events.find(e => e.what === 'archived')?.at
      const kept = Math.round((Date.parse(message.expiresAt) - Date.parse(deleted ?? message.sentAt)) / 1000)
      return {
        icon: 'close',
        title: 'Expires',
        detail: `${kept % DAY ? formatAge(kept) : formatPeriod(kept)} after it was ${deleted ? 'deleted' : 'sent'}`,
      }
    }
  }
}

export function Timeline({ message }: { message: Message }) {
  const item = (event: Event) => {
    const { icon, tone = 'soft', title, detail } = entryOf(event, message)
    return (
      <li class={isFuture(event) ? 'future' : event.what === 'received' ? 'held' : ''}>
        <span>{event.at && <Time short at={event.at} />}</span>
        <Icon name={icon} tone={tone} />
        <div>
          {title}
          <div class="soft">{detail}</div>
        </div>
      </li>
    )
  }
  return (
    <section>
      <h2 class="beside-tabs" title="Consumer names are known only for receives on this node.">
        Timeline
      </h2>
      <ol class="timeline above-2">
        {message.events.filter(event => !isFuture(event)).map(item)}
        <li class="now">
          <Time at={useStore(now)} />
          <Icon name="now" />
          <div>Now</div>
        </li>
        {message.events.filter(isFuture).map(item)}
      </ol>
    </section>
  )
}
