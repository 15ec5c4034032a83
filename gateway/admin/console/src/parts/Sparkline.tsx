import { useEffect, useMemo } from 'preact/hooks'
import { now } from '../state/live'
import { useStore } from '../state/store'
import { formatTime, formatCompact } from '../text/format'
import { cursorSlider, hideCursor, cursorIndex } from './cursor'

const MINUTES = 60
const HEIGHT = 20

/** Formats the time of day for an index into a sparkline's 60 values. */
export const minuteAt = (position: number) => formatTime(now.get() - (MINUTES - 1 - position) * 60_000, 'min')

interface Props {
  /** One value per minute, oldest first. The default is an hour of zeros. */
  values?: number[]
  label: string
  /** Draws bars, which suit rates, instead of an area. */
  bars?: boolean
  /** The minimum for the top of the scale, so that small changes look small. */
  minScale?: number
  tone?: string
  /** Shows the value under the cursor beside the chart. */
  showsValue?: boolean
}

/** Returns the SVG path data for a sparkline. */
function outline(values: number[], minScale: number, bars?: boolean): string {
  const top = Math.max(minScale, ...values)
  const y = (value = 0) => (HEIGHT - 1 - ((HEIGHT - 2) * value) / top).toFixed(1)
  if (bars)
    return values.map((value, x) => (value ? `M${x}.15 ${HEIGHT}V${y(value)}h.65V${HEIGHT}z` : '')).join('')
  // The area closes outside the picture, so that only its upper edge shows as a line.
  const points = values.map((value, x) => `L${x}.5 ${y(value)}`).join('')
  return `M-9 ${2 * HEIGHT}V${y(values[0])}${points}h9V${2 * HEIGHT}z`
}

/** A small chart of the last hour, without axes. It is one SVG path, because a page can have 100 sparklines. */
export function Sparkline({ values, label, bars, minScale = 10, tone = '', showsValue }: Props) {
  const series = values?.length ? values : Array<number>(MINUTES).fill(0)
  const path = useMemo(() => outline(series, minScale, bars), [values, minScale, bars])
  const at = useStore(cursorIndex)
  useEffect(() => hideCursor, [])
  // In a table, a tab stop for each row would slow down the keyboard.
  const role = showsValue
    ? ({ role: 'img', 'aria-label': label } as const)
    : cursorSlider(
        label,
        series.length,
        index => `${formatCompact(series[index] ?? 0)} at ${minuteAt(index)}`,
      )

  function point(event: PointerEvent) {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect()
    const position = Math.floor(((event.clientX - left) / width) * series.length)
    cursorIndex.set(Math.max(0, Math.min(series.length - 1, position)))
  }

  return (
    <div class={`sparkline ${tone}`} {...role} onPointerMove={point} onPointerLeave={hideCursor}>
      <svg viewBox={`0 0 ${series.length} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden>
        <path class={bars ? 'bars' : 'area'} d={path} />
        {at !== undefined && <path class="cursor" d={`M${at}.5 0V${HEIGHT}`} />}
      </svg>
      {showsValue && at !== undefined && <span>{formatCompact(series[at] ?? 0)}</span>}
    </div>
  )
}

/** The header of a sparkline column. It shows the time under the cursor, if there is a cursor. */
export function HistoryColumn({ label = 'Last hour' }) {
  const at = useStore(cursorIndex)
  return <th class="history desktop-only">{at === undefined ? label : `at ${minuteAt(at)}`}</th>
}
