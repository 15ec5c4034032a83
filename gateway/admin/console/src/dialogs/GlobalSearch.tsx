import { useState } from 'preact/hooks'
import { api } from '../api/client'
import { useLoad } from '../api/useLoad'
import { useQueuesSearch, type QueuesQuery } from '../api/useQueuesSearch'
import { Input } from '../parts/controls'
import { ErrorMessage } from '../parts/states'
import { navigate, href, queuePath, topicPath } from '../state/route'
import { Cancel, closeDialog, Dialog } from './Dialog'
import { MessageSearch } from './MessageSearch'

const MAX_NAMES = 8
/** How many more matches "Show more" lists. */
const HITS_PER_PAGE = 500
/** Matches a text that can be a condition on a field, such as customer=c7. */
const CONDITION = /^[\w.:-]+=[^=]/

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
    .slice(0, MAX_NAMES)
}

function moveFocus(event: KeyboardEvent) {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (!by) return
  event.preventDefault()
  const stops = [
    ...(event.currentTarget as Element).querySelectorAll<HTMLElement>('[aria-label=Search], .hits a'),
  ]
  stops[stops.indexOf(event.target as HTMLElement) + by]?.focus()
}

/** The global search, which finds queues and topics by name, and messages by ID, text or field. */
export function GlobalSearch() {
  const [typed, setTyped] = useState('')
  const [pattern, setPattern] = useState('')
  const [asked, setAsked] = useState<{ query: QueuesQuery; limit: number }>()
  const find = typed.trim()
  const queues = pattern.replaceAll(' ', '')
  const names = useLoad([find], signal => findByName(find, signal), { delay: 50 })

  const query = asked?.query
  const searching = !!query && (query.find ?? query.where?.[0]) === find
  const search = useQueuesSearch(searching && query, asked?.limit ?? 0)
  const ask = (filter: QueuesQuery) => setAsked({ query: { ...filter, queues }, limit: HITS_PER_PAGE })

  async function openFirst() {
    if (searching && query.queues !== queues) return ask(query)

    // The user can press Enter before the names have loaded. If loading fails, fall back to the message
    // search, which displays errors.
    const [first] = names.phase === 'done' ? names.data! : await findByName(find).catch(() => [])
    const hit = searching && search.phase !== 'loading' && search.data?.hits[0]
    const path = hit ? queuePath(hit.queue, hit.sequence) : first?.path
    if (path) {
      closeDialog()
      navigate(href(path))
    } else if (find && !searching) {
      ask(CONDITION.test(find) ? { where: [find] } : { find })
    }
  }

  return (
    <Dialog title="Search queues and messages" class="high" onSubmit={openFirst}>
      <div onKeyDown={moveFocus}>
        <div class="line">
          <Input
            class="grow"
            aria-label="Search"
            placeholder="Queue, topic, message ID, text or field=value"
            value={typed}
            set={setTyped}
          />
          {searching && (
            <Input
              aria-label="Queues to search"
              placeholder="In queues, such as orders*"
              value={pattern}
              set={setPattern}
            />
          )}
        </div>
        {searching ? (
          <MessageSearch
            query={query}
            search={search}
            onShowMore={() => setAsked({ query, limit: (asked?.limit ?? 0) + HITS_PER_PAGE })}
          />
        ) : (
          <>
            <ul class="hits above-2" onClick={closeDialog}>
              {names.data?.map(({ name, path, isTopic }) => (
                <li key={path}>
                  <a class="cut" href={href(path)}>
                    {isTopic && <span class="soft">topic </span>}
                    {name}
                  </a>
                </li>
              ))}
            </ul>
            <ErrorMessage error={names.error} />
            <p class="soft" role="status">
              {find &&
                names.data?.length === 0 &&
                'No queue or topic name matches. Press Enter to search messages.'}
            </p>
          </>
        )}
      </div>
      <div class="bar">
        {find && (
          <button type="button" onClick={() => ask({ find })}>
            Search all messages
          </button>
        )}
        {CONDITION.test(find) && (
          <button type="button" onClick={() => ask({ where: [find] })}>
            Search by field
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
