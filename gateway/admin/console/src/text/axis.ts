// The value axes of charts.

import {
  formatAge,
  formatBytes,
  DAY,
  formatElapsed,
  formatCompact,
  formatMilliseconds,
  HOUR,
  MINUTE,
} from './format'

export interface Unit {
  /** The allowed distances between two labels, in ascending order. */
  steps: number[]
  /** Formats a label of the axis. */
  label(value: number): string
  /** Formats a measured value. */
  format(value: number): string
}

const ROUND = Array.from({ length: 15 }, (_, power) => [1, 2, 5].map(n => n * 10 ** power)).flat()
const compact = new Intl.NumberFormat('en', { notation: 'compact' })

export const COUNT: Unit = { steps: ROUND, label: n => compact.format(n), format: formatCompact }

export const SECONDS: Unit = {
  steps: [
    1,
    2,
    5,
    10,
    20,
    ...[1, 2, 5, 10, 20].map(n => n * MINUTE),
    ...[1, 2, 4, 8].map(n => n * HOUR),
    ...ROUND.map(n => n * DAY),
  ],
  label: formatAge,
  format: formatElapsed,
}

export const MILLISECONDS: Unit = {
  steps: [...ROUND.filter(ms => ms < 1000), ...SECONDS.steps.map(seconds => seconds * 1000)],
  label: ms => (ms < 60_000 ? formatMilliseconds(ms) : formatAge(ms / 1000)),
  format: formatMilliseconds,
}

export const BYTES: Unit = {
  steps: Array.from({ length: 50 }, (_, power) => 2 ** power),
  label: n =>
    formatBytes(n)
      .replace('.0', '')
      .replace(/bytes?/, 'B'),
  format: formatBytes,
}

const MAX_INTERVALS = 3

/** Returns two to four round values, from zero to at least `highest`. */
export function ticksOf({ steps }: Unit, highest: number): number[] {
  const step = steps.find(step => step * MAX_INTERVALS >= highest) ?? highest
  const intervals = Math.max(1, Math.ceil(highest / step))
  return Array.from({ length: intervals + 1 }, (_, i) => i * step)
}
