const DAY_MS = 86_400_000

export interface Reading {
  /** The time in ISO 8601. */
  at: string
  /** The offset that it assumes, such as "UTC-04:00". */
  zone: string
}

/**
 * Returns the times that a local date and time can mean: none if the text is incomplete, and two if the
 * clocks change so that it occurs twice or never. `Date` would then pick one silently.
 */
export function readingsOf(text: string): Reading[] {
  const wall = Date.parse(`${text}Z`)
  if (!(wall > 0)) return []

  const offsetAt = (ms: number) => -new Date(ms).getTimezoneOffset() * 60_000
  const offsets = [...new Set([offsetAt(wall - DAY_MS), offsetAt(wall + DAY_MS)])]
  const valid = offsets.filter(offset => offsetAt(wall - offset) === offset)
  return (valid.length === 1 ? valid : offsets).map(offset => ({
    at: new Date(wall - offset).toISOString(),
    zone: `UTC${offset < 0 ? '-' : '+'}${new Date(Math.abs(offset)).toISOString().slice(11, 16)}`,
  }))
}
