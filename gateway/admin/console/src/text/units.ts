/** The units in which a setting can be typed, smallest first. */
export type Units = [size: number, name: string][]

export const SIZE_UNITS: Units = [
  [1, 'bytes'],
  [2 ** 10, 'KiB'],
  [2 ** 20, 'MiB'],
]

/** The size of the largest unit that expresses a value exactly. */
export const unitOf = (value: number, units: Units) =>
  Math.max(1, ...units.map(([size]) => size).filter(size => value > 0 && value % size === 0))
