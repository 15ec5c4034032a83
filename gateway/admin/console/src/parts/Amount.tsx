import { useState } from 'preact/hooks'
import { unitOf, type Units } from '../text/units'
import { Input, Select } from './controls'

interface Props {
  label: string
  hint: string
  units: Units
  initial: number
  /** Gets the amount in the smallest unit, or NaN while there is no number. */
  set(value: number): void
}

/** A field for a number and its unit. Choosing another unit keeps the number. */
export function Amount({ label, hint, units, initial, set }: Props) {
  const [unit, setUnit] = useState(unitOf(initial, units))
  const [text, setText] = useState(String(initial / unit))
  function change(text: string, unit: number) {
    setText(text)
    setUnit(unit)
    set(Math.round(parseFloat(text) * unit))
  }
  return (
    <div class="field">
      <span title={hint}>{label}</span>
      <span class="line">
        <Input
          type="number"
          class="grow"
          aria-label={label}
          required
          min={0}
          step="any"
          value={text}
          set={text => change(text, unit)}
        />
        <Select
          class="unit"
          label={`${label}, unit`}
          value={String(unit)}
          options={units.map(([size, name]) => [String(size), name] as const)}
          set={size => change(text, Number(size))}
        />
      </span>
    </div>
  )
}
