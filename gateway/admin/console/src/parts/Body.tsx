import { useMemo, useState } from 'preact/hooks'
import { urlOf, type Schema } from '../api/client'
import { bodyOf } from '../body/content'
import { encode, fileType, fromBase64, hexLines } from '../body/binary'
import { truncateLines, plainLines } from '../body/lines'
import { formatBody } from '../body/pretty'
import { pluralize } from '../text/format'
import { Code } from './Code'
import { ButtonTabs } from './controls'
import { Copy, saveFile } from './Copy'

const VIEWS = ['Formatted', 'Raw', 'Hex'] as const
const FIRST_BYTES = 64 * 1024

interface Content {
  sequence: string
  contentType?: Schema['ContentType']
  messageId: string
  size: number
  body?: string
  decoded?: Schema['DecodedBody']
  start?: string
  firstBytes?: string
  largeBody?: Schema['LargeBody']
  fields?: string[]
  unreadable?: string
}

/** Shows a message's body, or only its size and field names if the user may not read bodies. */
export function Body({ queue, message }: { queue: string; message: Content }) {
  const { messageId, size, fields, largeBody: large } = message
  const body = bodyOf(message)
  if (message.unreadable)
    return (
      <>
        <h2>Body</h2>
        <p class="soft">The body cannot be read. {message.unreadable}</p>
      </>
    )
  if (large) return <LargeBody queue={queue} message={message} large={large} />
  if (body !== undefined)
    return <BodyViews key={messageId} name={messageId} body={body} decoded={message.decoded} />
  return (
    <>
      <div class="bar">
        <h2>Body</h2>
        <span class="soft">{pluralize(size, 'byte')}</span>
      </div>
      {!!fields?.length && <Code label="Field names" lines={fields.map(text => [{ text }])} />}
      <p class="soft above-1">
        {!!fields?.length && 'Only field names are shown. '}You need the queue:Peek permission to view values.
      </p>
    </>
  )
}

/** Shows the start of a large or binary body, with a download link. */
function LargeBody({
  queue,
  message,
  large,
}: {
  queue: string
  message: Content
  large: Schema['LargeBody']
}) {
  const { sequence, start, firstBytes = '' } = message
  const bytes = fromBase64(firstBytes)
  const kind = large.text ? 'Text' : ((bytes && fileType(bytes)?.name) ?? 'Binary')
  return (
    <>
      <div class="bar">
        <h2>Body</h2>
        <span class="soft grow">
          {kind}, {pluralize(large.size, 'byte')}
        </span>
        <a
          class="button"
          download
          href={urlOf('/api/queues/{name}/messages/{sequence}/body', { name: queue, sequence })}
        >
          Download
        </a>
      </div>
      {start && <Code label="Start of the body" lines={plainLines(start)} wrap />}
      {bytes && <Code label="First bytes of the body" lines={hexLines(bytes)} hex />}
      <p class="soft above-1">
        {start && 'Showing the first KB. '}
        {bytes && bytes.length < large.size && `Showing the first ${bytes.length} bytes. `}Large and binary
        bodies cannot be searched or edited.
      </p>
    </>
  )
}

/** Shows a text body with Formatted, Raw and Hex tabs. `name` is the base name for downloaded files. */
export function BodyViews({
  name,
  body,
  decoded,
}: {
  name: string
  body: string
  decoded?: Schema['DecodedBody']
}) {
  const [view, setView] = useState<(typeof VIEWS)[number]>('Formatted')
  const [showAll, setShowAll] = useState(false)
  const bytes = useMemo(() => encode(body), [body])
  const best = useMemo(() => formatBody(decoded?.text ?? body), [body, decoded?.text])
  const isLarge = Math.max(bytes.length, decoded?.text.length ?? 0) > FIRST_BYTES
  const isCut = isLarge && !showAll
  const lines = useMemo(() => {
    if (view === 'Hex') return hexLines(isCut ? bytes.subarray(0, FIRST_BYTES) : bytes)
    const all = view === 'Formatted' ? best.lines : plainLines(body)
    return isCut ? truncateLines(all, FIRST_BYTES) : all
  }, [best, view, isCut])

  return (
    <>
      <div class="bar">
        <h2>Body</h2>
        <span class="soft grow">
          {best.kind}, {pluralize(bytes.length, 'byte')}
        </span>
        <ButtonTabs value={view} options={VIEWS} set={setView} />
        <Copy label="Copy the body" text={() => body} />
      </div>
      <Code key={view} label="Body" lines={lines} wrap hex={view === 'Hex'} />
      {view === 'Formatted' && decoded && (
        <p class="soft above-1">
          {decoded.encodings && `Decoded from ${decoded.encodings.join(', ')}. Copy uses the raw body. `}
          {decoded.incomplete && 'Part of the body is too large or nested too deeply to decode.'}
        </p>
      )}
      {isLarge && (
        <p class="bar soft above-1">
          {isCut ? 'The first 64 KB of' : 'All'}{' '}
          {view === 'Formatted' && decoded
            ? pluralize(decoded.text.length, 'decoded character')
            : pluralize(bytes.length, 'byte')}
          .
          <button type="button" class="link" onClick={() => setShowAll(isCut)}>
            {isCut ? 'Show all' : 'Show less'}
          </button>
          <button type="button" class="link" onClick={() => saveFile(`${name}.txt`, bytes)}>
            Download
          </button>
        </p>
      )}
    </>
  )
}
