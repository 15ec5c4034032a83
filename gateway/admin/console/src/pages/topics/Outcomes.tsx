import type { Schema } from '../../api/client'
import { Icon } from '../../parts/Icon'
import { formatInteger } from '../../text/format'
import { matchesSearch, subscriberLabel } from './parts'

type Outcome = Schema['Outcome']

/** The appearance of each delivery result, in descending order of severity. */
const RESULTS = {
  dropped: { text: 'dropped', icon: 'dead', tone: 'dead' },
  dead_lettered: { text: 'dead-lettered', icon: 'dead', tone: 'dead' },
  unconfirmed: { text: 'not confirmed', icon: 'warning', tone: 'warn' },
  duplicate: { text: 'skipped as a duplicate', icon: 'gone', tone: 'soft' },
  filtered: { text: 'filtered out', icon: 'gone', tone: 'soft' },
  accepted: { text: 'accepted for delivery', icon: 'sent', tone: 'soft' },
  delivered: { text: 'delivered', icon: 'deleted', tone: 'flight' },
} as const

/** For a URL or a function, the server knows only that the copy entered the subscription's backlog. */
const resultOf = ({ result, subscription }: Outcome) =>
  result === 'delivered' && subscription.protocol !== 'sqs' ? 'accepted' : result

/** Counts delivery outcomes by result, such as "1 filtered out, 2 delivered". */
export const summarizeOutcomes = (outcomes: Outcome[]) =>
  Object.entries(RESULTS)
    .flatMap(([result, { text }]) => {
      const n = outcomes.filter(outcome => resultOf(outcome) === result).length
      return n ? `${formatInteger(n)} ${text}` : []
    })
    .join(', ') || 'no subscriptions'

/** Returns the outcomes whose subscriptions match the page's search filter. */
export const matchingOutcomes = (outcomes: Outcome[] = []) =>
  outcomes.filter(outcome => matchesSearch(outcome.subscription))

export const isFailedDelivery = ({ result }: Outcome) => RESULTS[result].tone === 'dead'

/** Lists a message's delivery result for each subscription, with matches of the search filter first. */
export function Outcomes({ outcomes = [] }: { outcomes?: Outcome[] }) {
  if (!outcomes.length)
    return <p class="soft above-1">The message is not delivered, because the topic has no subscriptions.</p>
  return (
    <ul class="outcomes" tabIndex={0} aria-label="Result for each subscription">
      {[...new Set([...matchingOutcomes(outcomes), ...outcomes])].map(outcome => {
        const { subscription, reason } = outcome
        const { text, icon, tone } = RESULTS[resultOf(outcome)]
        return (
          <li key={subscription.id} class="point">
            <Icon name={icon} tone={tone} />
            <div>
              {/* ServerText is not used, because it would convert timestamps quoted from the message. */}
              <b>{subscriberLabel(subscription)}:</b> {text}. <bdi>{reason}</bdi>
            </div>
          </li>
        )
      })}
    </ul>
  )
}
