import { useState } from 'preact/hooks'
import { formatDuration, parseDuration } from '../text/duration'
import { Input } from './controls'

interface Props {
  /** In seconds. */
  initial?: number | null
  required?: boolean
  placeholder?: string
  /** Receives whole seconds, undefined if the field is empty, or NaN if the text is invalid. */
  set(seconds?: number): void
}

/** An input for a duration such as 30s, 10m or 3d. Invalid text prevents its form from being submitted. */
export function DurationInput({ initial, set, ...rest }: Props) {
  const [text, setText] = useState(typeof initial === 'number' ? formatDuration(initial) : '')
  function change(text: string) {
    setText(text)
    set(wholeSeconds(text))
  }
  const isInvalid = Number.isNaN(wholeSeconds(text))
  return (
    <Input
      {...rest}
      class="duration"
      title="Whole seconds, such as 30s, 10m or 3d"
      // No text matches the pattern (?!), so the browser stops the form and shows the title.
      pattern={isInvalid ? '(?!)' : '.*'}
      aria-invalid={isInvalid}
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
