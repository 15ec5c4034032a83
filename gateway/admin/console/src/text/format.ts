// Formatting of numbers, durations and times.

export const MINUTE = 60
export const HOUR = 3600
export const DAY = 86400

const grouped = new Intl.NumberFormat('en')
const nonBreaking = (text: string) => text.replaceAll(' ', '\u00a0')

/** Rounds a number and formats it with thousands separators: 1,204,311. */
export const formatInteger = (n: number) => grouped.format(Math.round(n))

/** Formats a number, abbreviating values of a million or more: 1.24 M. */
export const formatCompact = (n: number) =>
  n < 1e6 ? formatInteger(n) : nonBreaking(`${Number((n / 1e6).toFixed(2))} M`)

/** Formats a number followed by the singular or plural text: "1 queue needs", "3 queues need". */
export const pluralize = (n: number, one: string, many = `${one}s`) =>
  `${formatInteger(n)} ${n === 1 ? one : many}`

/** Formats a duration in at most two units, rounded down: 5 h 7 min. */
export function formatAge(seconds: number): string {
  const s = Math.max(0, Math.floor(seconds))
  if (s < MINUTE) return nonBreaking(`${s} s`)
  const days = Math.floor(s / DAY)
  const hours = Math.floor((s % DAY) / HOUR)
  const minutes = Math.floor((s % HOUR) / MINUTE)
  const parts = [days && `${days} d`, hours && `${hours} h`, !days && minutes && `${minutes} min`]
  return nonBreaking(parts.filter(Boolean).join(' '))
}

/** Formats a duration like formatAge, but includes the seconds below ten minutes: 1 min 30 s. */
export function formatElapsed(seconds: number): string {
  const s = Math.round(seconds)
  const showsSeconds = s > MINUTE && s < 10 * MINUTE && s % MINUTE > 0
  return showsSeconds ? nonBreaking(`${formatAge(s)} ${s % MINUTE} s`) : formatAge(s)
}

/** Formats a measured duration: 150 ms, 1.5 s, 2 min 5 s. */
export function formatMilliseconds(ms: number): string {
  if (ms >= 60_000) return formatElapsed(ms / 1000)
  return nonBreaking(ms < 1000 ? `${Math.round(ms)} ms` : `${+(ms / 1000).toFixed(1)} s`)
}

/** Formats a duration in the largest unit that divides it exactly: 4 days, 90 s. */
export function formatPeriod(seconds: number): string {
  if (seconds === 0 || seconds % MINUTE) return nonBreaking(`${formatInteger(seconds)} s`)
  if (seconds % HOUR) return nonBreaking(`${formatInteger(seconds / MINUTE)} min`)
  return nonBreaking(seconds % DAY ? `${seconds / HOUR} h` : pluralize(seconds / DAY, 'day'))
}

/** Formats a size without rounding, in bytes, KiB or MiB: 1 MiB. */
export function formatExactSize(bytes: number): string {
  if (bytes === 0 || bytes % 1024) return pluralize(bytes, 'byte')
  return bytes % 2 ** 20 ? `${formatInteger(bytes / 1024)} KiB` : `${formatInteger(bytes / 2 ** 20)} MiB`
}

/** Formats a size rounded to one decimal place: 41.3 KiB. */
export function formatBytes(n: number): string {
  const units = ['KiB', 'MiB', 'GiB', 'TiB']
  const power = Math.min(units.length, Math.floor(Math.log2(n) / 10))
  return power < 1
    ? pluralize(n, 'byte')
    : nonBreaking(`${(n / 1024 ** power).toFixed(1)} ${units[power - 1]}`)
}

/** RFC 3339, or milliseconds since 1970. */
export type Timestamp = string | number

/** Formats the local time of day: 03:12:40. */
export function formatTime(at: Timestamp, precision: 'min' | 's' | 'ms' = 's'): string {
  const date = new Date(at)
  const text = date.toTimeString().slice(0, precision === 'min' ? 5 : 8)
  return precision === 'ms' ? `${text}.${String(date.getMilliseconds()).padStart(3, '0')}` : text
}

/** Formats the local date without the year: 21 Dec. */
export const formatDate = (at: Timestamp, month: 'short' | 'long' = 'short') =>
  new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month })

/** Formats the start of a chart period, as precisely as the period's length requires: 21 Dec 03:12. */
export const formatPeriodStart = (at: number, stepSeconds: number) =>
  stepSeconds < DAY
    ? `${formatDate(at)} ${formatTime(at, stepSeconds < MINUTE ? 's' : 'min')}`
    : formatDate(at)

export const formatUTC = (at: Timestamp) => new Date(at).toISOString().replace('T', ' ').replace('Z', ' UTC')

/** Whether a time is within 12 hours of now, so that it is unambiguous without a date. */
export const isNear = (at: Timestamp, now: number) =>
  Math.abs(new Date(at).getTime() - now) < 12 * HOUR * 1000

/** Splits text around RFC 3339 timestamps, which are returned at the odd indexes. */
export const splitTimes = (sentence: string) =>
  sentence.split(/(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))/)

/** Puts a non-breaking space between each number and its time unit. */
export const keepUnits = (sentence: string) => sentence.replace(/\d (s|min|h|d|days?)\b/g, nonBreaking)

/** Lists the first `shown` names and counts the rest: "checkout-api and 4 more". */
export function summarizeNames(names: string[], shown = 1, total = names.length): string {
  const first = names.slice(0, shown)
  return first.join(', ') + (total > first.length ? ` and ${formatInteger(total - first.length)} more` : '')
}

/** Formats a share as a percentage. Only none is 0%, and only all is 100%. */
export const formatShare = (count: number, of: number) =>
  count > 0 && 100 * count < of ? '<1%' : `${Math.floor((100 * count) / of)}%`

/** Completes "No message …" for the text of a search field. */
export const noMatch = (search = '') =>
  `matches “${search}”.${/^[^"]+=/.test(search) ? ' To find it as text and not as a field, put it in double quotes.' : ''}`
