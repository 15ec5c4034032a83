import type { Schema } from '../../api/client'
import { Sparkline, HistoryColumn } from '../../parts/Sparkline'
import { Age, Count, Duplicates, nameClass, None } from '../../parts/values'
import { NoticeRow } from '../../parts/NoticeRow'
import { LiveTable } from '../../parts/LiveTable'
import { href, queuePath } from '../../state/route'
import { pluralize, formatInteger, formatCompact } from '../../text/format'
import { CommonValueHint, hasClue } from '../queue/Problems'
import { AWS_NAMES, noticeLink } from '../queue/queue'
import { RemedyButton, useRemedy, textBeside } from '../queue/remedy'

type Queue = Schema['Queue']

const TREND_TONES = {
  steady: 'soft',
  idle: 'soft',
  behind: 'warn',
  fails: 'warn',
  emptying: '',
  paused: '',
  unknown: 'soft',
}

interface Props {
  queues: Queue[]
  can: Schema['Can']
  source: unknown
  caption: string
}

/** Each clue makes the server read a sample of dead letters, so only the rows of about one screen get a clue. */
const MAX_CLUES = 5

const RESOLVED: Schema['Notice'] = { code: 'alarm', text: 'This problem is resolved.' }

/**
 * Returns the latest version of a row with its notices in their places, so that no button shifts. A new
 * notice can only take the place of a notice that has ended.
 */
function keepNoticeCount(shown: Queue, latest = shown): Queue {
  const rest = [...(latest.problems ?? [])]
  const kept = shown.problems?.map(old => {
    const i = rest.findIndex(({ code }) => code === old.code)
    return i < 0 ? undefined : rest.splice(i, 1)[0]
  })
  return { ...latest, problems: kept?.map(notice => notice ?? rest.shift() ?? RESOLVED) }
}

export const QueueTable = ({ queues, can, ...props }: Props) => (
  <LiveTable
    {...props}
    class="queues"
    head={() => <Columns />}
    rows={queues}
    rowKey={queue => queue.name}
    update={keepNoticeCount}
  >
    {rows => {
      const withClue = can.bodies ? rows.filter(mayHaveClue).slice(0, MAX_CLUES) : []
      return rows.map(queue => (
        <Row key={queue.name} queue={queue} can={can} showsClue={withClue.includes(queue)} />
      ))
    }}
  </LiveTable>
)

const mayHaveClue = ({ problems, deadLetters, deadLetteredHour }: Queue) =>
  deadLetteredHour > 0 && !!deadLetters?.count && problems?.some(hasClue)

function Columns() {
  return (
    <>
      <th>Queue</th>
      <th class="num not-phone" title={AWS_NAMES.sent}>
        Sent <br />
        avg per minute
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

function Row({ queue, can, showsClue }: { queue: Queue; can: Schema['Can']; showsClue: boolean }) {
  const { name, problems = [], trend } = queue
  const tone = TREND_TONES[trend.state]
  return (
    <tbody class={problems.length ? 'needs' : undefined}>
      <tr>
        <td>
          <a class={nameClass(name)} href={href(queuePath(name))}>
            {name}
            {queue.stage && <span class="soft stage-name"> {queue.stage}</span>}
          </a>
        </td>
        <td class="num not-phone">
          {queue.stage === 'proxy' ? <None label="unknown" /> : <Count n={queue.sent} />}
        </td>
        <td class="num">
          <Size queue={queue} n={queue.visible} />
        </td>
        <td class="num not-phone">
          <Size queue={queue} n={queue.inFlight} />
        </td>
        <td class="num oldest">{queue.oldest ? <Age at={queue.oldest} /> : <None />}</td>
        <td class="history desktop-only">
          {queue.stage !== 'proxy' && (
            <Sparkline
              showsValue
              values={queue.history.visible}
              label={`Messages available in the last hour, now ${formatInteger(queue.visible)}`}
              minScale={Math.max(10, queue.sent)}
              tone={tone === 'soft' && !problems.length ? 'quiet' : ''}
            />
          )}
        </td>
        <td class={`trend not-phone ${tone}`}>
          {trend.text}
          {queue.delayed > 0 && (
            <span class="soft desktop-only">, {formatCompact(queue.delayed)} delayed</span>
          )}
          {trend.state === 'idle' && !!queue.deduplicatedTotal && (
            <span class="desktop-only">
              , <Duplicates total={queue.deduplicatedTotal} />
            </span>
          )}
        </td>
        <td class="num">
          <DeadLettered queue={queue} />
        </td>
      </tr>
      {problems.map((problem, i) => (
        <Problem
          queue={queue}
          notice={problem}
          above={problems.slice(0, i)}
          can={can}
          showsClue={showsClue && i === problems.findIndex(hasClue)}
        />
      ))}
    </tbody>
  )
}

interface ProblemProps {
  queue: Queue
  notice: Schema['Notice']
  /** The notices above this notice, whose links it does not repeat. */
  above: Schema['Notice'][]
  can: Schema['Can']
  showsClue: boolean
}

function Problem({ queue, notice, above, can, showsClue }: ProblemProps) {
  const remedy = useRemedy(queue, notice, can)
  const linkOf = (notice: Schema['Notice']) =>
    noticeLink(queue, notice) ?? { path: queuePath(queue.name), label: 'View queue' }
  const cause = linkOf(notice)
  const isRepeated = above.some(other => linkOf(other).path === cause.path)
  return (
    <NoticeRow
      of={queue.name}
      text={textBeside(remedy, notice.text)}
      hint={
        showsClue && (
          <CommonValueHint
            from={queue.name}
            letters={queue.deadLetters!.queue}
            deadLettered={queue.deadLetteredHour}
          />
        )
      }
      isPause={notice.code === 'paused'}
      columns={8}
    >
      {remedy && <RemedyButton remedy={remedy} />}
      {!remedy && !isRepeated && (
        <a class="button" href={href(cause.path)}>
          {cause.label}
        </a>
      )}
    </NoticeRow>
  )
}

/** A number of messages, which is unknown if it would omit the queue's upstream. */
const Size = ({ queue, n }: { queue: Queue; n: number }) =>
  queue.upstreamUncounted ? <None label="The upstream has not reported its messages" /> : <Count n={n} />

function DeadLettered({ queue: { deadLetters, deadLetteredHour, stage } }: { queue: Queue }) {
  if (stage === 'proxy') return <None label="unknown" />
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
