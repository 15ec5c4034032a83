import { useState } from 'preact/hooks'
import { api, ApiError, type Schema } from '../api/client'
import { useLoad, type LoadContext } from '../api/useLoad'
import { messageCount } from '../pages/queue/queue'
import { Input } from '../parts/controls'
import { ErrorMessage, SearchProgress } from '../parts/states'
import { keepsRecent } from '../state/frame'
import { navigate, href, queuePath, topicPath } from '../state/route'
import { pluralize } from '../text/format'
import { Cancel, closeDialog, Dialog } from './Dialog'

const MAX_RESULTS = 8
const MESSAGE_ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i

interface Found {
  hits: (Schema['MessageRow'] & { queue: string })[]
  scanned: number
  skipped: number
  of: number
  /** The number of queues that the user has no permission to search. */
  closed: number
}

/** Returns the queues that hold messages, the smallest first. */
async function nonEmptyQueues(signal: AbortSignal) {
  const filled: Schema['Queue'][] = []
  let after: string | undefined
  do {
    const page = await api('get', '/api/queues', { query: { order: 'name', limit: 1000, after }, signal })
    filled.push(...page.queues.filter(messageCount))
    after = page.next
  } while (after)
  return filled.sort((a, b) => messageCount(a) - messageCount(b))
}

async function searchAllQueues(
  find: string,
  signal: AbortSignal,
  { report }: LoadContext<Found>,
): Promise<Found> {
  const queues = await nonEmptyQueues(signal)
  const wanted = MESSAGE_ID.test(find) ? 1 : MAX_RESULTS
  const found: Found = {
    hits: [],
    scanned: 0,
    skipped: 0,
    closed: 0,
    of: queues.reduce((sum, queue) => sum + messageCount(queue), 0),
  }
  for (const { name } of queues) {
    let after: string | undefined
    try {
      do {
        const query = { find, after, order: 'newest', limit: wanted - found.hits.length } as const
        const step = await api('get', '/api/queues/{name}/messages', { name, query, signal })
        found.hits.push(...step.messages.map(row => ({ ...row, queue: name })))
        found.scanned += step.scanned
        found.skipped += step.skipped ?? 0
        if (found.hits.length >= wanted) return found
        await report(found)
        after = step.next
      } while (after)
    } catch (error) {
      if (!(error instanceof ApiError) || ![403, 404].includes(error.status)) throw error
      if (error.status === 403) found.closed++
    }
  }
  return found
}

/** Returns the first few queues and topics whose names contain `find`, with prefix matches first. */
async function findByName(find: string, signal?: AbortSignal) {
  const { queues, summary } = await api('get', '/api/queues', {
    query: { find, order: find ? 'name' : 'worst' },
    signal,
  })
  const places = queues.map(({ name }) => ({ name, path: queuePath(name), isTopic: false }))
  if (find && summary.topics) {
    const { topics } = await api('get', '/api/topics', { query: { find }, signal })
    // The API also returns topics that match only by a subscriber's name.
    const own = topics.filter(({ name }) => name.toLowerCase().includes(find.toLowerCase()))
    places.push(...own.map(({ name }) => ({ name, path: topicPath(name), isTopic: true })))
  }
  return places
    .sort((a, b) => Number(b.name.startsWith(find)) - Number(a.name.startsWith(find)))
    .slice(0, MAX_RESULTS)
}

/** Shows text from shortly before the first occurrence of `find`, which is underlined. */
function Excerpt({ text, find }: { text: string; find: string }) {
  const at = text.toLowerCase().indexOf(find.toLowerCase())
  if (at < 0) return <>{text}</>
  const from = Math.max(0, at - 24)
  const end = at + find.length
  return (
    <span class="soft">
      {from > 0 && '…'}
      {text.slice(from, at)}
      <u class="ink">{text.slice(at, end)}</u>
      {text.slice(end)}
    </span>
  )
}

function moveFocus(event: KeyboardEvent) {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (!by) return
  event.preventDefault()
  const stops = [...(event.currentTarget as Element).querySelectorAll<HTMLElement>('input, a')]
  stops[stops.indexOf(event.target as HTMLElement) + by]?.focus()
}

/** The global search, which finds queues and topics by name, and messages by ID or content. */
export function GlobalSearch() {
  const [typed, setTyped] = useState('')
  const [asked, setAsked] = useState('')
  const find = typed.trim()
  const searching = find !== '' && asked === find
  const names = useLoad([find], signal => findByName(find, signal), { delay: 50 })
  const search = useLoad<Found>(searching && find, (signal, load) => searchAllQueues(find, signal, load))
  const hits = (search.phase !== 'loading' && search.data?.hits) || []

  async function openFirst() {
    // The user can press Enter before the names have loaded. If loading fails, fall back to the message
    // search, which displays errors.
    const [first] = names.phase === 'done' ? names.data! : await findByName(find).catch(() => [])
    const path = hits[0] ? queuePath(hits[0].queue, hits[0].sequence) : first?.path
    if (!path) return setAsked(find)
    closeDialog()
    navigate(href(path))
  }

  return (
    <Dialog title="Search queues and messages" class="high" onSubmit={openFirst}>
      <div onKeyDown={moveFocus}>
        <div class="line">
          <Input
            class="grow"
            aria-label="Search"
            placeholder="Queue, topic, message ID or text"
            value={typed}
            set={setTyped}
          />
        </div>
        <ul class="hits above-2" onClick={closeDialog}>
          {!searching &&
            names.data?.map(({ name, path, isTopic }) => (
              <li key={path}>
                <a class="cut" href={href(path)}>
                  {isTopic && <span class="soft">topic </span>}
                  {name}
                </a>
              </li>
            ))}
          {hits.map(hit => (
            <li>
              <a class="cut" href={href(queuePath(hit.queue, hit.sequence))}>
                <b>{hit.queue}</b>{' '}
                <code>
                  <Excerpt text={hit.summary ?? hit.start ?? hit.messageId} find={find} />
                </code>
              </a>
            </li>
          ))}
        </ul>
        {searching ? (
          <SearchProgress search={search} found={hits.length} />
        ) : (
          <ErrorMessage error={names.error} />
        )}
        <p class="soft" role="status">
          {find &&
            !searching &&
            names.data?.length === 0 &&
            'No queue or topic name matches. Press Enter to search messages.'}
          {search.phase === 'done' &&
            !hits.length &&
            `No message contains “${find}” in its ID, body or attributes. `}
          {search.phase === 'done' && !hits.length && keepsRecent.get() && (
            <a href={href('/recent', { find })} onClick={closeDialog}>
              Search recent messages
            </a>
          )}{' '}
          {search.phase === 'done' &&
            !!search.data?.closed &&
            `You do not have permission to search ${pluralize(search.data.closed, 'queue')}.`}
        </p>
      </div>
      <div class="bar">
        {find && (
          <button type="button" onClick={() => setAsked(find)}>
            Search all messages
          </button>
        )}
        <Cancel />
        <button type="submit" class="main">
          Open
        </button>
      </div>
    </Dialog>
  )
}
