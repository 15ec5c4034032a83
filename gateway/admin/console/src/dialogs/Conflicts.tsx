import type { ComponentChildren } from 'preact'
import { indentJSON } from '../body/json'
import { formatDuration } from '../text/duration'
import { formatExactSize } from '../text/format'
import type { Labels } from '../text/labels'
import { isHidden, type Conflict, type Merge } from './useEdit'

function describe(name: string, value: unknown, labels: Labels): string {
  if (value === null || value === '') return 'none'
  if (typeof value === 'boolean') return value ? 'on' : 'off'
  if (typeof value === 'number' && name.endsWith('Seconds')) return formatDuration(value)
  if (typeof value === 'number' && name.endsWith('Bytes')) return formatExactSize(value)
  if (name === 'metric' || name === 'filterScope') return labelOf(String(value), labels)!
  if (typeof value === 'string') return value.startsWith('{') ? indentJSON(value) : value
  if (Array.isArray(value)) return value.join(', ') || 'none'
  if (typeof value !== 'object') return String(value)
  const lines = Object.entries(value).map(
    ([name, part]) => `${labelOf(name, labels)}: ${describe(name, part, labels)}`,
  )
  return lines.join('\n') || 'none'
}

const labelOf = (name: string, labels: Labels, other = name) =>
  Object.hasOwn(labels, name) ? labels[name] : other

interface Props {
  /** The conflicts for which the server has refused the edit. */
  conflicts?: Conflict[]
  merge: Merge
  labels?: Labels
  resolve(choice: (conflicts: Conflict[]) => void): void
}

/** Shows the values that somebody else has saved while the user was editing. */
export function Conflicts({ conflicts, merge, labels = {}, resolve }: Props) {
  return (
    <>
      <Values conflicts={merge.adopted} labels={labels}>
        <p>The form now shows that value. Your own changes are not saved yet.</p>
      </Values>
      {conflicts ? (
        <Values conflicts={conflicts} labels={labels}>
          <div class="bar">
            <button type="button" onClick={() => resolve(merge.keepMine)}>
              Keep my changes
            </button>
            {!conflicts.every(isHidden) && (
              <button type="button" onClick={() => resolve(merge.takeTheirs)}>
                Use the saved value
              </button>
            )}
          </div>
        </Values>
      ) : (
        <Values conflicts={merge.replaced} labels={labels}>
          <p>Saving replaces it with your changes.</p>
        </Values>
      )}
    </>
  )
}

function Values({
  conflicts,
  labels,
  children,
}: {
  conflicts: Conflict[]
  labels: Labels
  children: ComponentChildren
}) {
  if (!conflicts.length) return null
  return (
    <div class="note conflicts" role="alert">
      <p>Somebody has changed this while you were editing. The saved value is now:</p>
      <dl>
        {conflicts.map(conflict => {
          const { path, value } = conflict
          const name = path.at(-1)!
          return (
            <>
              <dt>{labelOf(name, labels, path[0] === 'tags' ? `Tag ${name}` : name)}</dt>
              <dd>
                {isHidden(conflict)
                  ? 'Hidden, because it can contain a secret'
                  : describe(name, value, labels)}
              </dd>
            </>
          )
        })}
      </dl>
      {children}
    </div>
  )
}
