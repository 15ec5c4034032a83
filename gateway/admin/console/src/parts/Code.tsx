import { useState } from 'preact/hooks'
import type { Line } from '../body/lines'

const LINE_REM = 1.25
const DRAWN = 200
const STEP = 50

/** Numbered lines. Of many lines only those around the visible ones are drawn, and they do not wrap. */
export function Code({ lines, label, wrap }: { lines: Line[]; label: string; wrap?: boolean }) {
  const [top, setTop] = useState(0)
  const first = Math.max(0, Math.min(top, lines.length - DRAWN))
  const drawn = lines.slice(first, first + DRAWN)
  const below = lines.length - first - drawn.length

  function onScroll(event: Event) {
    const { scrollTop, scrollHeight } = event.currentTarget as Element
    const line = (scrollTop / scrollHeight) * lines.length
    setTop((Math.floor(line / STEP) - 1) * STEP)
  }

  return (
    <pre
      class={`code above-1 ${wrap && lines.length <= DRAWN ? 'wrapped' : ''}`}
      tabIndex={0}
      role="group"
      aria-label={label}
      onScroll={onScroll}
    >
      <code style={{ paddingBlock: `${first * LINE_REM}rem ${below * LINE_REM}rem` }}>
        {drawn.map((line, i) => (
          <span key={first + i} data-line={first + i + 1}>
            {line.map(({ text, tone }) => (tone ? <span class={tone}>{text}</span> : text))}
          </span>
        ))}
      </code>
    </pre>
  )
}
