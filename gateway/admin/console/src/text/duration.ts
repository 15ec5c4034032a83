import { DAY, HOUR, MINUTE } from './format'

const UNITS = [
  ['d', DAY],
  ['h', HOUR],
  ['m', MINUTE],
  ['s', 1],
] as const

const NUMBER = String.raw`(\d*\.?\d+)`
const PLAIN = new RegExp(`^${NUMBER}$`)
const WITH_UNITS = new RegExp(`^${UNITS.map(([unit]) => `(?:${NUMBER}${unit})?`).join('')}$`)

/**
 * Parses 30s, 10m, 1h30m, 3d or a number without a unit into seconds. It also accepts what formatPeriod writes, such
 * as "2 min" and "4 days". Returns NaN for invalid text.
 */
export function parseDuration(text: string): number {
  const trimmed = text
    .trim()
    .replace(/(?<=\d),(?=\d{3}\b)/g, '')
    .replace(/\s*(days?|min|[dhms])\s*/g, (_, unit: string) => unit[0]!)
  if (PLAIN.test(trimmed)) return Number(trimmed)
  const parts = trimmed && WITH_UNITS.exec(trimmed)
  if (!parts) return NaN
  const seconds = UNITS.reduce((sum, [, size], i) => sum + Number(parts[i + 1] ?? 0) * size, 0)
  return Math.round(seconds * 1000) / 1000 // removes floating-point error, as in 1.1h
}

/** Formats seconds in the syntax of parseDuration, using the largest unit that divides them exactly. */
export function formatDuration(seconds: number): string {
  const [unit, size] = UNITS.find(([, size]) => seconds >= size && seconds % size === 0) ?? ['s', 1]
  return `${seconds / size}${unit}`
}
