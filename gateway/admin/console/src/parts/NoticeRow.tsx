import type { ComponentChildren } from 'preact'
import type { Schema } from '../api/client'
import { ServerText } from './values'
import { Icon } from './Icon'

interface Props {
  /** The name of the resource that the notice is about. */
  of: string
  text: string
  /** Follows the text. */
  hint?: ComponentChildren
  columns: number
  isPause?: boolean
  /** Links and buttons that help to resolve the problem. */
  children?: ComponentChildren
}

/** Marks a queue that has problems. A deliberate pause alone is no warning. */
export function ProblemsIcon({ problems }: { problems?: Schema['Notice'][] }) {
  if (!problems) return null
  if (problems.every(({ code }) => code === 'paused'))
    return <Icon name="paused" tone="soft" label="paused" />
  return <Icon name="warning" tone="warn" label="needs attention" />
}

/** A notice in a table, below the row that it is about. */
export const NoticeRow = ({ of, text, hint, columns, isPause, children }: Props) => (
  <tr>
    <td colSpan={columns}>
      <div class="notice">
        {isPause ? (
          <Icon name="paused" tone="soft" label={`${of} is paused`} />
        ) : (
          <Icon name="warning" tone="warn" label={`${of} needs attention`} />
        )}
        <p>
          <ServerText text={text} /> {hint}
        </p>
        {children}
      </div>
    </td>
  </tr>
)

/**
 * Returns the latest version of a row without adding or removing its notice, which would shift the rows
 * below it. A notice that has ended is replaced with "This problem is resolved."
 */
export const keepHeight = <T extends Pick<Schema['Queue'], 'notice'>>(shown: T, latest = shown): T => ({
  ...latest,
  notice: shown.notice && (latest.notice ?? { code: shown.notice.code, text: 'This problem is resolved.' }),
})
