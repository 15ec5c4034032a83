import type { Schema } from '../../api/client'
import { Sparkline, HistoryColumn } from '../../parts/Sparkline'
import { Age, Count, nameClass, None } from '../../parts/values'
import { keepHeight, NoticeRow } from '../../parts/NoticeRow'
import { LiveTable } from '../../parts/LiveTable'
import { href, queuePath } from '../../state/route'
import { pluralize, formatInteger, formatCompact, summarizeNames } from '../../text/format'
import { AWS_NAMES, noticeLink } from '../queue/queue'

type Queue = Schema['Queue']

const TREND_TONES = {
  keeps_up: 'soft',
  idle: 'soft',
  behind: 'warn',
  fails: 'warn',
  emptying: '',
  paused: '',
}

export const QueueTable = ({ queues, ...props }: { queues: Queue[]; source: unknown; caption: string }) => (
  <LiveTable
    {...props}
    class="queues"
    head={() => <Columns />}
    rows={queues}
    rowKey={queue => queue.name}
    update={keepHeight}
  >
    {rows => rows.map(queue => <Row key={queue.name} queue={queue} />)}
  </LiveTable>
)

function Columns() {
  return (
    <>
      <th>Queue</th>
      <th class="num not-phone" title={AWS_NAMES.sent}>
        Sent <br />
        per minute
      </th>
      <th class="num" title={AWS_NAMES.visible}>
        Available
      </th>
      <th class="num not-phone" title={AWS_NAMES.inFlight}>
        In flight
      </th>
      <th class="num oldest" title={AWS_NAMES.oldest}>
        Oldest
      </th>
      <HistoryColumn label="Available, last&nbsp;hour" />
      <th class="trend not-phone">Trend</th>
      <th class="num">
        Dead letters, <br />
        last hour
      </th>
    </>
  )
}

function Row({ queue }: { queue: Queue }) {
  const { name, notice, trend } = queue
  const tone = TREND_TONES[trend.state]
  const alarms = queue.problems?.slice(1).flatMap(problem => problem.alarm ?? []) ?? []
  const cause = noticeLink(queue, notice) ?? { path: queuePath(name), label: 'View queue' }
  return (
    <tbody class={notice && 'needs'}>
      <tr>
        <td>
          <a class={nameClass(name)} href={href(queuePath(name))}>
            {name}
            {queue.stage && <span class="soft stage-name"> {queue.stage}</span>}
          </a>
        </td>
        <td class="num not-phone">
          <Count n={queue.sent} />
        </td>
        <td class="num">
          <Count n={queue.visible} />
        </td>
        <td class="num not-phone">
          <Count n={queue.inFlight} />
        </td>
        <td class="num oldest">{queue.oldest ? <Age at={queue.oldest} /> : <None />}</td>
        <td class="history desktop-only">
          <Sparkline
            showsValue
            values={queue.history.visible}
            label={`Messages available in the last hour, now ${formatInteger(queue.visible)}`}
            minScale={Math.max(10, queue.sent)}
            tone={tone === 'soft' && !notice ? 'quiet' : ''}
          />
        </td>
        <td class={`trend not-phone ${tone}`}>
          {trend.text}
          {queue.delayed > 0 && (
            <span class="soft desktop-only">, {formatCompact(queue.delayed)} delayed</span>
          )}
        </td>
        <td class="num">
          <DeadLettered queue={queue} />
        </td>
      </tr>
      {notice && (
        <NoticeRow of={name} text={notice.text} columns={8}>
          {alarms.length > 0 && (
            <a class="button link dead" href={href('/alarms')}>
              In alarm: {summarizeNames(alarms)}
            </a>
          )}
          <a class="button" href={href(cause.path)}>
            {cause.label}
          </a>
        </NoticeRow>
      )}
    </tbody>
  )
}

function DeadLettered({ queue: { deadLetters, deadLetteredHour } }: { queue: Queue }) {
  if (!deadLetters) return <None label="No dead-letter queue" />
  if (!deadLetteredHour) return <Count n={0} />
  return (
    <a
      class="dead"
      href={href(queuePath(deadLetters.queue))}
      title={`${pluralize(deadLetteredHour, 'message')} moved to ${deadLetters.queue} in the last hour`}
    >
      {formatCompact(deadLetteredHour)}
    </a>
  )
}
