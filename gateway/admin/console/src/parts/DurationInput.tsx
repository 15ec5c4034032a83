import { useState } from 'preact/hooks'
import { formatDuration, parseDuration } from '../text/duration'
import { Input } from './controls'

interface Props {
  /** In seconds. */
  initial?: number | null
  required?: boolean
  placeholder?: string
  /** Gets whole seconds, undefined while the field is empty, or NaN while it holds anything else. */
  set(seconds?: number): void
}

/** A field for whole seconds, written as 30s, 10m or 3d. Its form cannot be sent with anything else. */
export function DurationInput({ initial, set, ...rest }: Props) {
  const [text, setText] = useState(typeof initial === 'number' ? formatDuration(initial) : '')
  function change(text: string) {
    setText(text)
    set(wholeSeconds(text))
  }
  // No text matches the pattern (?!), so the browser stops the form and shows the title.
  const pattern = Number.isNaN(wholeSeconds(text)) ? '(?!)' : '.*'
  return (
    <Input
      {...rest}
      class="duration"
      title="Whole seconds, such as 30s, 10m or 3d"
      pattern={pattern}
      value={text}
      set={change}
    />
  )
}

function wholeSeconds(text: string) {
  if (!text) return undefined
  const seconds = parseDuration(text)
  return Number.isInteger(seconds) ? seconds : NaN
}
