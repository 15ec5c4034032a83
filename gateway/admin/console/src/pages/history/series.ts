// What the charts of a history show, and their arithmetic.

import { age, bytes, clock, DAY, day, figure, HOUR, MINUTE } from '../../text/format'

/** Null is a time in which no server ran, or before the queue. */
export type Values = (number | null)[]

export interface Metric {
  label: string
  /** A sum is drawn as bars, and a size by its peak. */
  of: 'sums' | 'peak'
  tone?: string
  /** Its chart shows even if it has only zeros. */
  main?: boolean
  format?(value: number): string
}

export const METRICS = {
  sent: { label: 'Sent', of: 'sums', main: true },
  visible: { label: 'Visible', of: 'peak', tone: 'ink', main: true },
  oldest: { label: 'Age of the oldest', of: 'peak', tone: 'ink', main: true, format: age },
  delayed: { label: 'Delayed', of: 'peak' },
  received: { label: 'Received', of: 'sums' },
  inFlight: { label: 'In flight', of: 'peak', tone: 'flight' },
  deleted: { label: 'Deleted', of: 'sums', main: true },
  returned: { label: 'Returned', of: 'sums', tone: 'warn' },
  deadLettered: { label: 'Dead-lettered', of: 'sums', tone: 'dead' },
  deadArrived: { label: 'Dead letters arrived', of: 'sums', tone: 'dead' },
  expired: { label: 'Expired', of: 'sums', tone: 'dead' },
  sentBytes: { label: 'Bytes sent', of: 'sums', format: bytes },
} satisfies Record<string, Metric>

export type MetricName = keyof typeof METRICS

export const formatOf = (metric: Metric) => metric.format ?? figure

export const highest = (values: Values) => Math.max(0, ...values.map(Number))

export const total = (values: Values) => values.reduce<number>((sum, value) => sum + Number(value), 0)

export const HEIGHT = 100

/** The path of one column for each value. What is not zero is high enough to be seen. */
export function columns(values: Values, width: number): string {
  const top = highest(values)
  const heightOf = (value: number) => Math.max(3, (HEIGHT * value) / top).toFixed(1)
  return values
    .map((value, x) => (value ? `M${x} ${HEIGHT}v-${heightOf(value)}h${width}V${HEIGHT}z` : ''))
    .join('')
}

/** The path that covers the gaps. */
export const gaps = (values: Values) =>
  values.map((value, x) => (value === null ? `M${x} 0h1V${HEIGHT}h-1z` : '')).join('')

/** A period's start, with its time of day unless periods are days. */
export const momentOf = (at: number, stepSeconds: number) =>
  stepSeconds < DAY ? `${day(at)} ${clock(at, 'min')}` : day(at)

const TICK_SECONDS = [1, 5, 15]
  .map(n => n * MINUTE)
  .concat(
    [1, 3, 6, 12].map(n => n * HOUR),
    [DAY],
  )
const MAX_TICKS = 8

/** Round local times between two times, in milliseconds. */
export function ticks(from: number, to: number): { at: number; text: string }[] {
  const least = (to - from) / 1000 / MAX_TICKS
  const seconds = TICK_SECONDS.find(s => s >= least) ?? Math.ceil(least / DAY) * DAY
  const all = []
  const date = new Date(from)
  date.setHours(0, 0, 0, 0)
  // Setting the local time keeps the ticks round across a change of daylight saving time.
  for (; +date < to; date.setSeconds(date.getSeconds() + seconds)) {
    const time = clock(+date, 'min')
    const year = seconds > 30 * DAY ? ` ${date.getFullYear()}` : ''
    const hasRoom = to - +date > (to - from) / 20
    if (+date >= from && hasRoom) all.push({ at: +date, text: time === '00:00' ? day(+date) + year : time })
  }
  return all
}
