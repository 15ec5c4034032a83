import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useLoad } from '../../api/useLoad'
import { PageHeader } from '../../parts/PageHeader'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { now } from '../../state/live'
import { currentHref, href, param } from '../../state/route'
import { formatPeriodStart, formatPeriod } from '../../text/format'
import { Problems } from '../queue/Problems'
import type { Queue } from '../queue/queue'
import { ViewTabs } from '../queue/ViewTabs'
import { Charts } from './Charts'
import { defaultStart } from './range'

const RANGES = {
  '': 'Auto',
  '1h': '1 h',
  '6h': '6 h',
  '24h': '24 h',
  '7d': '7 d',
  '30d': '30 d',
  '457d': '15 months',
}
const REFRESH_MS = 15_000

/** A queue's Monitoring tab, with charts and events for the time range in the URL. */
export function HistoryPage({ queue }: { queue: Queue }) {
  const { name } = queue
  const [start] = useState(() => defaultStart(queue, now.get()))
  const query = { from: param('from') ?? start, to: param('to') }
  const { data, error } = useLoad(
    [name, query],
    signal => api('get', '/api/queues/{name}/history', { name, query, signal }),
    { interval: () => REFRESH_MS, polls: () => !query.to },
  )
  return (
    <>
      <ViewTabs queue={queue} current="history" />
      <PageHeader title={name} about={data && `Period: ${formatPeriod(data.stepSeconds)}`} />
      <Problems queue={queue} hasMainButton />
      <div class="bar above-4">
        <nav class="tabs grow" aria-label="Range">
          {Object.entries(RANGES).map(([from, text]) => (
            <a
              key={from}
              href={currentHref({ from, to: undefined })}
              aria-current={from === (param('from') ?? '') && !query.to}
            >
              {text}
            </a>
          ))}
        </nav>
        <span class="soft not-phone">To zoom in, drag across a chart or press Enter.</span>
        <a
          class="button not-phone"
          download
          href={href(`/api/queues/${name}/history`, { ...query, format: 'csv' })}
        >
          Download CSV
        </a>
      </div>
      {data ? <ErrorMessage error={error} /> : <PagePlaceholder error={error} />}
      {data && <Charts queue={queue} history={data} fitsData={!param('from')} />}
      {data && <EventList history={data} />}
    </>
  )
}

const EVENT_LABELS: Record<Schema['Mark']['kind'], string> = {
  purged: 'The queue was purged',
  configured: 'The configuration was changed',
  redriven: 'Messages were redriven from the queue',
  removed: 'An operator removed messages from the queue',
  alarm_fired: 'An alarm fired',
  alarm_ended: 'An alarm was resolved',
}
const INITIAL_EVENTS = 12

/** Lists the events that the charts mark with vertical lines, newest first. */
function EventList({ history: { marks, stepSeconds } }: { history: Schema['QueueHistory'] }) {
  const [shown, setShown] = useState(INITIAL_EVENTS)
  if (!marks.length) return null
  return (
    <section class="above-4">
      <h2>Events</h2>
      <ul class="marks">
        {marks
          .slice(-shown)
          .reverse()
          .map(({ at, kind, alarm }) => (
            <li>
              <span class="soft">{formatPeriodStart(Date.parse(at), stepSeconds)}</span>
              <span class={kind === 'alarm_fired' ? 'dead' : ''}>
                {EVENT_LABELS[kind]}
                {alarm && `: ${alarm}`}
              </span>
            </li>
          ))}
      </ul>
      {marks.length > shown && (
        <button class="link" onClick={() => setShown(marks.length)}>
          Show all {marks.length}
        </button>
      )}
    </section>
  )
}
