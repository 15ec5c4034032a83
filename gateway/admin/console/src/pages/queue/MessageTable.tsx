import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useMemo } from 'preact/hooks'
import {
  arrangeFields,
  fieldsOf,
  previewOf,
  rankFields,
  commonFields,
  shortenUUIDs,
  type Fields,
} from '../../body/fields'
import { withoutProlog } from '../../body/xml'
import { Pager } from '../../parts/Pager'
import { LiveTable } from '../../parts/LiveTable'
import { SearchProgress } from '../../parts/states'
import { pluralize } from '../../text/format'
import type { List, Row } from './useMessages'

const MAX_FIELDS = 12
const MAX_TEXT = 240

interface Props {
  list: List
  rows: Row[]
  caption: string
  /** The sequence number of the open message. */
  current?: string
  hold?: boolean
  growsAtEnd?: boolean
  link(row: Row): string
  /** The header of the narrow first column, whose cells `mark` renders. */
  markName: ComponentChildren
  mark(row: Row, shown: Row[]): ComponentChildren
  /** The columns after the body. */
  columns: ComponentChildren
  cells(row: Row): ComponentChildren
  empty: ComponentChildren
}

/**
 * A table of messages with a one-line summary of each body. JSON fields that vary the most come first, and
 * fields that are equal in all rows are shown once, in the header.
 */
export function MessageTable({ list, rows, current, ...props }: Props) {
  const source = list.data?.origin
  const fields = useMemo(() => new Map(rows.map(row => [row.sequence, fieldsOf(previewOf(row))])), [rows])
  const order = useMemo(() => rankFields([...fields.values()]), [source, rows.length > 2])
  const fieldsIn = (row: Row) => fields.get(row.sequence) ?? fieldsOf(previewOf(row))
  // Only fields that were common initially move to the header, so that live updates do not shift the rows.
  const sharedAtFirst = useMemo(() => commonFields([...fields.values()]), [order])
  const sameIn = (shown: Row[]): Fields =>
    new Map([...commonFields(shown.map(fieldsIn))].filter(([path]) => sharedAtFirst.has(path)))
  useLayoutEffect(() => {
    if (props.hold)
      document.querySelector('.messages [aria-current=true]')?.scrollIntoView({ block: 'nearest' })
  }, [current, props.hold])

  // There is no space for the error column while a message is open.
  const showsErrors = (shown: Row[]) => !props.hold && shown.some(row => row.lastError)

  function head(shown: Row[]) {
    const same = [...sameIn(shown)].map(field => field.join(' ')).join(', ')
    return (
      <>
        <th class="mark">{props.markName}</th>
        <th class="cut" title={same || undefined}>
          Body
          {same && (
            <>
              , all {!list.isWhole && 'on this page '}with <b class="ink">{same}</b>
            </>
          )}
        </th>
        {showsErrors(shown) && <th class="errors not-phone">Last error</th>}
        {props.columns}
      </>
    )
  }
  function body(shown: Row[]) {
    const same = sameIn(shown)
    const withErrors = showsErrors(shown)
    return (
      <tbody>
        {shown.map(row => (
          <tr
            key={row.sequence}
            class={row.gone && 'gone'}
            aria-current={row.sequence === current || undefined}
          >
            <td class="mark">{props.mark(row, shown)}</td>
            <td>
              <a class="row-link brief cut" href={props.link(row)}>
                <BodySummary row={row} fields={fieldsIn(row)} order={order} same={same} />
              </a>
            </td>
            {withErrors && (
              <td class="errors not-phone cut">
                <bdi>{row.lastError?.slice(0, MAX_TEXT)}</bdi>
              </td>
            )}
            {props.cells(row)}
          </tr>
        ))}
      </tbody>
    )
  }

  return (
    <>
      <SearchProgress search={list} found={list.data?.rows.length} />
      <LiveTable
        class="messages"
        caption={props.caption}
        head={head}
        rows={rows}
        source={source}
        rowKey={row => row.sequence}
        hold={props.hold}
        growsAtEnd={props.growsAtEnd}
        update={(shown, latest): Row => latest ?? { gone: 'from this list', ...shown }}
      >
        {body}
      </LiveTable>
      {list.phase === 'done' && rows.length === 0 && <p class="above-4">{props.empty}</p>}
      {list.phase !== 'partial' && <Pager next={list.data?.next} pageURL={list.pageURL} />}
    </>
  )
}

interface BodySummaryProps {
  row: Pick<Row, 'start' | 'summary' | 'size' | 'fields' | 'unreadable' | 'largeBody'>
  fields: Fields
  order: string[]
  /** The fields to leave out. */
  same?: Fields
}

/** Summarizes a message body in one line. */
export function BodySummary({ row, fields, order, same = new Map() }: BodySummaryProps) {
  if (row.unreadable) return <span class="soft">Cannot be read</span>
  if (!row.start?.trim())
    return (
      <>
        {row.largeBody?.text === false && 'Binary, '}
        {pluralize(row.largeBody?.size ?? row.size, 'byte')} <span class="soft">{row.fields?.join(' ')}</span>
      </>
    )
  if (!fields.size) return <bdi>{shortenUUIDs(withoutProlog(previewOf(row).trim()).slice(0, MAX_TEXT))}</bdi>
  return (
    <>
      {arrangeFields(fields, order, same)
        .slice(0, MAX_FIELDS)
        .map(([path, value]) => (
          <bdi>
            <span class="soft">{path}</span> {shortenUUIDs(value.slice(0, MAX_TEXT)) || '""'}{' '}
          </bdi>
        ))}
    </>
  )
}
