import type { Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { Chart } from '../../parts/Chart'
import { Search, Tabs } from '../../parts/controls'
import { PageHeader } from '../../parts/PageHeader'
import { PAGE_SIZE } from '../../parts/Pager'
import { LiveTable } from '../../parts/LiveTable'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { dialog } from '../../state/frame'
import { now } from '../../state/live'
import { filterHref, href, param } from '../../state/route'
import { useStore } from '../../state/store'
import { pluralize, formatInteger } from '../../text/format'
import { CallColumns, CallRow } from './Call'
import { useCalls } from './useCalls'

/** The server keeps the rows and the durations of this many calls. */
const KEPT_CALLS = 2000

const millis = (ms: number) => `${ms < 10 ? ms.toFixed(ms < 0.1 ? 2 : 1) : formatInteger(ms)} ms`

export function CallsPage({ server }: { server?: Schema['Server'] }) {
  const find = param('find')
  const show = param('show')
  useChanges({ view: 'summary' })
  const { data, error, key } = useCalls({ find, errors: show === 'errors', slow: show === 'slow' })
  const isReading = !!useStore(dialog)
  if (!data) return <PagePlaceholder error={error} />
  const { rate, errors, calls, sinceStart } = data
  const period = sinceStart ? 'since this node started' : 'in the last minute'
  const about = rate > 0 && (
    <>
      {errors ? (
        <a class="dead" href={filterHref({ show: 'errors' })}>
          {pluralize(errors, 'error')}
        </a>
      ) : (
        'No errors'
      )}{' '}
      and {pluralize(data.slow, 'slow call')} {period}. Median {millis(data.p50)}, p99 {millis(data.p99)}
      {rate > KEPT_CALLS && ` over the last ${formatInteger(KEPT_CALLS)} calls`}.
    </>
  )

  return (
    <>
      <PageHeader
        title={
          rate ? `${pluralize(rate, 'call')} ${sinceStart ? period : 'per minute'}` : `No calls ${period}`
        }
        about={about}
      />
      <ErrorMessage error={error} />
      {data.history.calls.some(Boolean) && <Traffic history={data.history} />}
      <div class="bar call-filters above-4">
        <Search label="Filter by queue, action or caller" />
        <Tabs
          name="show"
          options={[
            ['', 'All'],
            ['errors', 'Errors'],
            ['slow', 'Slow (over 10 ms)'],
          ]}
        />
        <span class="soft not-phone">
          This node keeps the last {formatInteger(KEPT_CALLS)} calls and 500 older errors, without bodies.
        </span>
      </div>
      <LiveTable
        class="calls"
        caption="Calls, newest first"
        head={rows => <CallColumns calls={rows} />}
        rows={calls}
        source={key}
        rowKey={call => call.id}
        hold={isReading}
      >
        {rows => (
          <tbody>
            {rows.map(call => (
              <CallRow key={call.id} call={call} />
            ))}
          </tbody>
        )}
      </LiveTable>
      {calls.length >= PAGE_SIZE && (
        <p class="soft above-2">Only the newest {PAGE_SIZE} calls are listed. Filter to find older calls.</p>
      )}
      {calls.length === 0 && (
        <p class="above-4">
          {find || show ? (
            <>
              No recent call matches. <a href={href('/calls')}>Show all</a>
            </>
          ) : (
            <>
              This node has not received any API calls since it started. Set your client's endpoint to{' '}
              <code>{server?.endpoint}</code>.
            </>
          )}
        </p>
      )}
    </>
  )
}

const BARS = 60

function Traffic({ history }: { history: Schema['CallHistory'] }) {
  const seconds = Math.ceil(history.calls.length / BARS)
  const inBars = (counts: number[]) =>
    Array.from({ length: BARS }, (_, i) =>
      counts.slice(i * seconds, (i + 1) * seconds).reduce((a, b) => a + b, 0),
    )
  const from = now.get() - history.calls.length * 1000
  return (
    <div class="charts traffic">
      <Chart isSum title="Calls" values={inBars(history.calls)} from={from} stepSeconds={seconds} />
      <Chart
        isSum
        title="Errors"
        tone="dead"
        values={inBars(history.errors)}
        from={from}
        stepSeconds={seconds}
      />
    </div>
  )
}
