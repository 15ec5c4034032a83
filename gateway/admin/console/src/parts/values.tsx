import { now } from '../state/live'
import { href, queuePath } from '../state/route'
import { useStore } from '../state/store'
import {
  formatAge,
  formatTime,
  pluralize,
  formatDate,
  formatInteger,
  formatCompact,
  isNear,
  keepUnits,
  splitTimes,
  formatUTC,
  type Timestamp,
} from '../text/format'

/** Shows a formatted number, dimmed if it is zero. */
export const Count = ({ n, tone }: { n: number; tone?: string }) => (
  <span class={n ? tone : 'soft'} title={n >= 1e6 ? formatInteger(n) : undefined}>
    {formatCompact(n)}
  </span>
)

/** The number of sends that a FIFO queue has ever discarded as duplicates. */
export const Duplicates = ({ total }: { total: number }) => (
  <span title="Sends that repeated a recent deduplication ID, since the queue was created">
    {pluralize(total, 'duplicate')} discarded
  </span>
)

/** A dash for a missing value, with a label for tooltips and screen readers. */
export const None = ({ label = 'none' }: { label?: string }) => (
  <span class="soft" role="img" aria-label={label} title={label}>
    –
  </span>
)

/**
 * Shows a local time. A time that is 12 hours or more from now includes the date or, with `short`, shows
 * only the date.
 */
export function Time({ at, short, precision }: { at: Timestamp; short?: boolean; precision?: 'min' | 'ms' }) {
  const far = short ? formatDate(at) : `${formatDate(at)} ${formatTime(at, 'min')}`
  return (
    <time dateTime={new Date(at).toISOString()} title={formatUTC(at)}>
      {isNear(at, now.get()) ? formatTime(at, precision) : far}
    </time>
  )
}

/** Shows the time elapsed since `at` or, with `ahead`, remaining until `at`. It uses the server's clock. */
export function Age({ at, ahead }: { at: string; ahead?: boolean }) {
  const seconds = (useStore(now) - Date.parse(at)) / 1000
  return (
    <time dateTime={at} title={formatUTC(at)}>
      {formatAge(ahead ? -seconds : seconds)}
    </time>
  )
}

/** Shows a text from the server, converting its RFC 3339 timestamps to local time. */
export const ServerText = ({ text }: { text: string }) => (
  <>
    {splitTimes(text).map((part, i) =>
      i % 2 && Date.parse(part) ? (
        <Time at={part} precision={Date.parse(part) % 60_000 ? undefined : 'min'} />
      ) : (
        keepUnits(part)
      ),
    )}
  </>
)

export const QueueLink = ({ name }: { name: string }) => <a href={href(queuePath(name))}>{name}</a>

const LONG_NAME = 24

/** Returns the CSS classes for the link that names a table row. */
export const nameClass = (name: string) => `row-link name ${name.length > LONG_NAME ? 'long' : ''}`

/** Returns a style for a column header that makes the column wide enough for the longest name. */
export const nameColumn = (names: string[]) => ({
  '--name': `${Math.max(16, ...names.map(name => name.length)) + 2}ch`,
})

const MAX_BARS = 10

/** A message's receive count and its limit. */
export function Receives({ n, max }: { n: number; max?: number }) {
  if (!n) return <span class="soft">never</span>
  const tone = max && n >= max ? 'dead' : ''
  const bars = Math.max(n, max ?? 0)
  if (bars > MAX_BARS)
    return <span class={tone}>{max ? `${formatInteger(n)} of ${formatInteger(max)}` : formatInteger(n)}</span>
  const label = `received ${max ? `${n} of ${pluralize(max, 'time')}` : pluralize(n, 'time')}`
  return (
    <span class={`receives ${tone}`} role="img" aria-label={label} title={label}>
      {Array.from({ length: bars }, (_, i) => (
        <i class={i < n ? 'used' : ''} />
      ))}
    </span>
  )
}
