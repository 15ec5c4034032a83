import type { ComponentChildren, InputHTMLAttributes, TextareaHTMLAttributes } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { filterHref, navigate, param } from '../state/route'
import { readingsOf } from '../text/localTime'
import { asShown, spliceEdit } from './splice'

export const Field = ({
  label,
  hint,
  children,
}: {
  label: ComponentChildren
  hint?: string
  children: ComponentChildren
}) => (
  <label class="field">
    <span title={hint}>{label}</span>
    {children}
  </label>
)

type InputProps = InputHTMLAttributes<HTMLInputElement> & { set(value: string): void }

/** A text field. It becomes a text area if its value has a line break, which an input element would remove. */
export function Input({ set, ...props }: InputProps) {
  // It stays a text area, so that deleting the last line break does not lose the focus.
  const isMultiline = useRef(false)
  isMultiline.current ||= /[\r\n]/.test(String(props.value))
  if (isMultiline.current) return <TextArea {...(props as TextAreaProps)} set={set} />
  return (
    <input
      autocomplete="off"
      autocapitalize="off"
      spellcheck={false}
      {...props}
      onInput={event => set(event.currentTarget.value)}
    />
  )
}

type TextAreaProps = TextareaHTMLAttributes<HTMLTextAreaElement> & { value: string; set(value: string): void }

/** A text area that changes only what the user edits, and so keeps the value's line endings. */
export const TextArea = ({ value, set, ...props }: TextAreaProps) => (
  <textarea
    spellcheck={false}
    {...props}
    value={asShown(value)}
    onInput={({ currentTarget: area }) => set(spliceEdit(value, area.value, area.selectionEnd))}
  />
)

interface Choice<K extends string> {
  value: K
  options: (readonly [value: K, text: string])[]
  set(value: NoInfer<K>): void
  id?: string
  label?: string
  class?: string
}

export const Select = <K extends string>({ value, options, set, label, ...props }: Choice<K>) => (
  <select {...props} aria-label={label} value={value} onChange={event => set(event.currentTarget.value as K)}>
    {options.map(([value, text]) => (
      <option key={value} value={value}>
        {text}
      </option>
    ))}
  </select>
)

export const Checkbox = ({
  checked,
  set,
  children,
}: {
  checked: boolean
  set(checked: boolean): void
  children: ComponentChildren
}) => (
  <label class="check">
    <input type="checkbox" checked={checked} onChange={event => set(event.currentTarget.checked)} />
    {children}
  </label>
)

/** Tabs that set a parameter of the URL. The empty value is the default. */
export const Tabs = ({ name, options }: { name: string; options: [value: string, text: string][] }) => (
  <div class="tabs grow">
    {options.map(([value, text]) => (
      <a key={value} href={filterHref({ [name]: value })} aria-current={value === (param(name) ?? '')}>
        {text}
      </a>
    ))}
  </div>
)

/** Tabs that are controlled by a value instead of the URL. */
export const ButtonTabs = <K extends string>({
  value,
  options,
  set,
}: {
  value: K
  options: readonly K[]
  set(value: NoInfer<K>): void
}) => (
  <div class="tabs">
    {options.map(option => (
      <button type="button" aria-current={option === value} onClick={() => set(option)}>
        {option}
      </button>
    ))}
  </div>
)

export const DEBOUNCE_MS = 200

/**
 * A search field that writes its text to the URL parameter `name`, after a debounce delay or when the user leaves it. `byTag` adds a
 * hint about tag filters to the placeholder.
 */
export function Search({ label, name = 'find', byTag }: { label: string; name?: string; byTag?: boolean }) {
  const find = param(name) ?? ''
  const [text, setText] = useState(find)
  const timer = useRef<number>()
  useLayoutEffect(() => setText(typed => (typed.trim() === find ? typed : find)), [find])
  useEffect(() => () => clearTimeout(timer.current), [])

  function apply(value: string) {
    clearTimeout(timer.current)
    const wanted = value.trim() // a pasted text often ends with a space
    if (wanted !== (param(name) ?? '')) navigate(filterHref({ [name]: wanted }), 'replace')
  }
  function type(value: string) {
    setText(value)
    clearTimeout(timer.current)
    timer.current = window.setTimeout(() => apply(value), DEBOUNCE_MS)
  }
  const placeholder = byTag ? 'Filter by name or tag:team=shop' : label
  return (
    <Input
      type="search"
      class="search"
      placeholder={placeholder}
      aria-label={label}
      value={text}
      set={type}
      onChange={() => apply(text)}
    />
  )
}

interface DeleteProps {
  text?: string
  question?: string
  /** Styles the button as a link. */
  small?: boolean
  onDelete(): void
}

/** A button that shows `question` on the first click and calls onDelete on the second. */
export function DeleteButton({
  text = 'Delete',
  question = 'Delete permanently?',
  small,
  onDelete,
}: DeleteProps) {
  const [asking, setAsking] = useState(false)
  function click() {
    setAsking(!asking)
    if (asking) onDelete()
  }
  return (
    <button
      class={small ? `link ${asking ? 'dead' : 'soft'}` : 'destroy'}
      aria-live="polite"
      onBlur={() => setAsking(false)}
      onClick={click}
    >
      {asking ? question : text}
    </button>
  )
}

interface TimeInputProps {
  /** A time in ISO 8601. `set` gets an empty string while the field has no complete time. */
  value?: string
  set(at: string): void
  /** The precision in seconds. The default is a minute. */
  step?: number
  label?: string
  'aria-label'?: string
}

/** A field for a date and time in the local time zone. It asks which time is meant if the clocks change then. */
export function TimeInput({ value, set, label, ...rest }: TimeInputProps) {
  const local = (at: Date) =>
    new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString().slice(0, rest.step ? 19 : 16)
  const timeOf = (text: string) => {
    const [only, other] = readingsOf(text)
    return only && !other ? only.at : ''
  }

  // A year that is half typed is no time yet, but must stay in the field. So must an ambiguous time.
  const [typed, setTyped] = useState('')
  const readings = readingsOf(typed)
  const isAmbiguous = readings.length > 1
  const text = isAmbiguous || timeOf(typed) === (value ?? '') ? typed : value && local(new Date(value))
  const enter = (text: string, at = timeOf(text)) => {
    setTyped(text)
    set(at)
  }
  useEffect(() => {
    if (value && isAmbiguous) setTyped('')
  }, [value])

  const input = <Input type="datetime-local" {...rest} value={text ?? ''} set={text => enter(text)} />
  return (
    <>
      {label ? <Field label={label}>{input}</Field> : input}
      {isAmbiguous && (
        <p class="note" role="alert">
          The clocks change at that time, so it occurs twice or never. Choose its time zone:{' '}
          {readings.map(({ at, zone }) => (
            <>
              <button type="button" onClick={() => enter('', at)}>
                {zone}
              </button>{' '}
            </>
          ))}
        </p>
      )}
    </>
  )
}
