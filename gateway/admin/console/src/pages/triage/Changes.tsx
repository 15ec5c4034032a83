import { Input, Select } from '../../parts/controls'

/** One change to a body, in the parts of an assignment of "queues redrive --set". */
export type Change = { path: string; operator: string; value: string }

export const NO_CHANGE: Change = { path: '', operator: '~=', value: '' }

const OPERATORS: [operator: string, text: string][] = [
  ['~=', 'to'],
  ['=', 'to text'],
  [':=', 'to JSON'],
  ['-', 'remove'],
]

/** Returns the assignment for a change, or '' if the change is incomplete. */
export function assignmentOf({ path, operator, value }: Change) {
  if (operator === '-') return path && path + operator
  return path && value && path + operator + value
}

/** Reports whether a change has a value but no field, so that it cannot be applied. */
export const lacksField = ({ path, operator, value }: Change) => !path && operator !== '-' && !!value

interface Props {
  changes: Change[]
  /** The paths to suggest. Any other path adds a field. */
  paths: string[]
  set(changes: Change[]): void
}

/** Edits a list of changes. An empty row follows the last complete change. */
export function Changes({ changes, paths, set }: Props) {
  const rows = changes.every(assignmentOf) ? [...changes, NO_CHANGE] : changes
  return (
    <div class="field" role="group" aria-labelledby="change">
      <span id="change">Change fields before sending</span>
      <datalist id="paths">
        {paths.map(path => (
          <option value={path} />
        ))}
      </datalist>
      {rows.map((row, i) => {
        const edit = (part: Partial<Change>) => set(rows.map((r, j) => (j === i ? { ...r, ...part } : r)))
        const nth = i ? ` ${i + 1}` : ''
        return (
          <div class="line">
            <Input
              class="mono grow"
              aria-label={`Field${nth}`}
              placeholder="field"
              list="paths"
              aria-invalid={lacksField(row)}
              value={row.path}
              set={path => edit({ path })}
            />
            <Select
              class="rigid"
              label={`Change${nth}`}
              value={row.operator}
              options={OPERATORS}
              set={operator => edit({ operator })}
            />
            {row.operator !== '-' && (
              <Input
                class="mono grow"
                aria-label={`New value${nth}`}
                placeholder="no change"
                value={row.value}
                set={value => edit({ value })}
              />
            )}
          </div>
        )
      })}
      {rows.some(lacksField) && <p class="note bad">Name the field that gets the new value.</p>}
    </div>
  )
}
