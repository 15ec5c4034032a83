// The uPlot configuration of a chart.

import type uPlot from 'uplot'
import { COUNT, ticksOf, type Unit } from '../text/axis'
import { formatTime, DAY, formatDate, HOUR, MINUTE } from '../text/format'
import { cursorIndex } from './cursor'

/** One value for each period. Null means that there is no data. */
export type Values = (number | null)[]

export interface Series {
  values: Values
  /** The start of the first period, in milliseconds since 1970. */
  from: number
  stepSeconds: number
  /** True if each value is the sum over its period, and false if it is the maximum or the mean. */
  isSum: boolean
  /** The default is COUNT. */
  unit?: Unit
  /** The name of a color in tokens.css. */
  tone?: string
  /** Times to mark with a vertical line. */
  marks?: { at: number; tone: string }[]
  /** Enables zooming, and receives the selected time range. */
  onZoom?(from: number, to: number): void
}

/** With more periods than this, bars would be too thin, so sums are drawn as a line. */
const MAX_BARS = 150

/** The allowed distances between time labels. uPlot's defaults can leave a narrow chart with one label. */
const TIME_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map(n => n * MINUTE),
  ...[1, 2, 3, 6, 12].map(n => n * HOUR),
  ...[1, 2, 4, 7, 15, 30, 60, 90, 180, 365, 3650].map(n => n * DAY),
].map(seconds => seconds * 1000)

export const highest = (values: Values) => Math.max(0, ...values.map(Number))

/** Returns the start of the period at an index, in milliseconds since 1970. */
export const startOf = ({ from, stepSeconds }: Series, index: number) => from + index * stepSeconds * 1000

/** Converts a series to uPlot's format, placing each value in the middle of its period. */
export const dataOf = (series: Series): uPlot.AlignedData => [
  series.values.map((_, i) => startOf(series, i + 0.5)),
  series.values,
]

export const hasBars = ({ isSum, values }: Series) => isSum && values.length <= MAX_BARS

function timeLabel(at: number, seconds: number) {
  if (seconds >= 28 * DAY) return new Date(at).toLocaleDateString('en', { month: 'short', year: 'numeric' })
  const time = formatTime(at, 'min')
  return seconds >= DAY || time === '00:00' ? formatDate(at) : time
}

/** Returns the indexes of values that have no neighbor, which a line cannot show. */
const isolated = (values: Values) =>
  [...values.keys()].filter(i => values[i] !== null && values[i - 1] == null && values[i + 1] == null)

/** Returns the options of a plot that fills `box`. `latest` returns the series, which can change later. */
export function optionsOf(Plot: typeof uPlot, box: HTMLElement, latest: () => Series): uPlot.Options {
  const { unit = COUNT, tone = 'soft', onZoom } = latest()
  const style = getComputedStyle(box)
  const em = parseFloat(style.fontSize)
  // A canvas cannot use CSS variables, so the box resolves them for the current theme.
  function color(name: string, percent = 100) {
    box.style.color = `color-mix(in srgb, var(--${name}) ${percent}%, transparent)`
    return style.color
  }
  const ticks = () => ticksOf(unit, highest(latest().values))
  const rule = { stroke: color('line'), width: 1 }
  const axis = { stroke: color('soft'), font: `${Math.round(em)}px ${style.fontFamily}` }
  const bars = {
    paths: Plot.paths.bars!({ size: [0.75, 4 * em] }),
    width: 0,
    fill: color(tone, 60),
    points: { show: false },
  }
  const line = {
    width: 1.25,
    fill: color(tone, 12),
    points: { show: false, fill: color(tone), filter: () => isolated(latest().values) },
  }

  function drawMarks(plot: uPlot) {
    const { ctx, bbox } = plot
    ctx.save()
    ctx.lineWidth = devicePixelRatio
    ctx.setLineDash([3 * devicePixelRatio])
    for (const { at, tone } of latest().marks ?? []) {
      const x = Math.round(plot.valToPos(at, 'x', true))
      ctx.strokeStyle = color(tone)
      if (x >= bbox.left) ctx.stroke(new Path2D(`M${x} ${bbox.top}v${bbox.height}`))
    }
    ctx.restore()
  }
  function zoom(plot: uPlot) {
    const { left, width } = plot.select
    const series = latest()
    plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)
    if (width > 0)
      series.onZoom?.(startOf(series, plot.posToIdx(left)), startOf(series, plot.posToIdx(left + width) + 1))
  }

  return {
    width: box.clientWidth,
    height: box.clientHeight,
    ms: 1,
    padding: [0.75 * em, 2 * em, 0, 0],
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: !!onZoom, setScale: false, dist: 4 } },
    scales: {
      x: { range: () => [latest().from, startOf(latest(), latest().values.length)] },
      y: { range: () => [0, ticks().at(-1)!] },
    },
    axes: [
      {
        ...axis,
        size: 2 * em,
        incrs: TIME_STEPS_MS,
        space: (_plot, _axis, _min, _max, width) => Math.max(4.5 * em, width / 12),
        grid: { show: false },
        ticks: { ...rule, size: 4 },
        values: (_plot, times, _axis, _space, step) => times.map(at => timeLabel(at, step / 1000)),
      },
      {
        ...axis,
        size: 4.25 * em,
        grid: rule,
        ticks: { show: false },
        splits: ticks,
        values: (_plot, values) => values.map(unit.label),
      },
    ],
    series: [{}, { stroke: color(tone), ...(hasBars(latest()) ? bars : line) }],
    hooks: {
      draw: [drawMarks],
      setSelect: [zoom],
      // The other charts follow the cursor, and must not move it.
      setCursor: [plot => plot.over.matches(':hover') && cursorIndex.set(plot.cursor.idx ?? undefined)],
    },
  }
}
