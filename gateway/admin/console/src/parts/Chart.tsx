import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import { theme } from '../state/preferences'
import { useStore } from '../state/store'
import { COUNT } from '../text/axis'
import { formatPeriodStart, formatPeriod } from '../text/format'
import { cursorSlider, hideCursor, cursorIndex } from './cursor'
import { dataOf, hasBars, highest, optionsOf, startOf, type Series } from './plot'

interface Props extends Series {
  title: string
  /** What a value is, unless it is a sum. The default is "maximum". */
  statistic?: string
  /** Controls beside the title. */
  children?: ComponentChildren
}

/** A time series with axes. Its caption shows the value under the cursor, or else the total or the peak. */
export function Chart({ title, statistic = 'maximum', children, ...series }: Props) {
  const { values, stepSeconds, isSum, unit = COUNT, onZoom } = series
  const at = useStore(cursorIndex)
  const box = usePlot(series, at)
  const timeAt = (index: number) => formatPeriodStart(startOf(series, index), stepSeconds)
  const valueAt = (index: number) => (values[index] == null ? 'No data' : unit.format(values[index]))
  const slider = cursorSlider(title, values.length, index => `${valueAt(index)} on ${timeAt(index)}`)

  function reading(): [value: string, about: string] {
    if (at !== undefined) return [valueAt(at), `on ${timeAt(at)}`]
    if (isSum) return [unit.format(values.map(Number).reduce((a, b) => a + b, 0)), 'in this range']
    const peak = highest(values)
    return [unit.format(peak), peak ? `at the peak, ${timeAt(values.indexOf(peak))}` : 'throughout']
  }
  const [value, about] = reading()

  function onKeyDown(event: KeyboardEvent) {
    if (event.key !== 'Enter') return slider.onKeyDown(event)
    const index = at ?? values.length - 1
    const around = Math.ceil(values.length / 10)
    onZoom?.(
      startOf(series, Math.max(0, index - around)),
      startOf(series, Math.min(values.length, index + around + 1)),
    )
  }

  return (
    <div class="chart">
      <div class="line">
        <div class="grow">
          <p>
            <b>{title}</b>{' '}
            <span class="soft">
              {isSum ? `per ${formatPeriod(stepSeconds).replace(/^1\s/, '')}` : statistic}
            </span>
          </p>
          <p>
            {value} <span class="soft">{about}</span>
          </p>
        </div>
        {children}
      </div>
      <div class="plot" ref={box} {...slider} onKeyDown={onKeyDown} onMouseLeave={hideCursor} />
    </div>
  )
}

/** Draws a series with the cursor at an index. Returns the ref for the element to draw into. */
function usePlot(series: Series, at?: number) {
  const box = useRef<HTMLDivElement>(null)
  const [plot, setPlot] = useState<uPlot>()
  const latest = useRef(series)
  latest.current = series

  useEffect(() => {
    let drawn: uPlot | undefined
    let isClosed = false
    async function draw() {
      // The library is in the bundle. Importing it here means that pages without charts never run it.
      const [{ default: Plot }] = await Promise.all([import('uplot'), document.fonts.ready])
      if (isClosed || !box.current) return
      drawn?.destroy()
      drawn = new Plot(
        optionsOf(Plot, box.current, () => latest.current),
        dataOf(latest.current),
        box.current,
      )
      setPlot(drawn)
    }
    // A canvas does not follow the style sheet, so a new size or theme needs a new plot.
    const resizes = new ResizeObserver(draw)
    resizes.observe(box.current!)
    const systemTheme = matchMedia('(prefers-color-scheme: dark)')
    systemTheme.addEventListener('change', draw)
    return () => {
      isClosed = true
      resizes.disconnect()
      systemTheme.removeEventListener('change', draw)
      drawn?.destroy()
      hideCursor()
    }
  }, [useStore(theme), hasBars(series)])

  useEffect(
    () => plot?.setData(dataOf(series)),
    [series.from, series.stepSeconds, series.values.join(), series.marks?.length],
  )
  useEffect(() => {
    // Effects run after paint. If the pointer has moved since, restoring its old position would undo a drag.
    if (at !== cursorIndex.get()) return
    if (!plot || (plot.cursor.idx ?? undefined) === at) return
    const offScreen = -10
    const left = at === undefined ? offScreen : plot.valToPos(startOf(series, at + 0.5), 'x')
    plot.setCursor({ left, top: 0 }, false)
  }, [plot, at])
  return box
}
