import type { ComponentChildren } from 'preact'
import { cursorIndex } from '../../parts/cursor'
import { Sparkline, minuteAt } from '../../parts/Sparkline'
import { Age, Count, Duplicates, None, QueueLink } from '../../parts/values'
import { Icon } from '../../parts/Icon'
import { useStore } from '../../state/store'
import { formatInteger, formatCompact, formatPeriod } from '../../text/format'
import { AWS_NAMES, type Queue } from './queue'

const STAGES = {
  sent: { label: 'Sent', tone: '', bars: true },
  visible: { label: 'Available', tone: 'ink', bars: false },
  inFlight: { label: 'In flight', tone: 'flight', bars: false },
  deleted: { label: 'Deleted', tone: '', bars: true },
  dead: { label: 'Dead letters', tone: 'dead', bars: false },
}

/** A diagram of a queue's message counts from sent to deleted, with the return and dead-letter rates. */
export function Flow({ queue }: { queue: Queue }) {
  const { deadLetters: target, returned, deadLettered } = queue
  return (
    <section class="flow" aria-label="Message flow">
      <Stage queue={queue} name="sent">
        avg per minute
      </Stage>
      <Stage queue={queue} name="visible">
        {queue.oldest && (
          <>
            oldest: <Age at={queue.oldest} />
          </>
        )}
      </Stage>
      <Stage queue={queue} name="inFlight">
        visibility timeout: {formatPeriod(queue.settings.visibilityTimeoutSeconds ?? 0)}
      </Stage>
      <Stage queue={queue} name="deleted">
        avg per minute
      </Stage>
      <Stage queue={queue} name="dead">
        {target ? (
          <>
            {target.count !== undefined && 'total in '}
            <QueueLink name={target.queue} />
            {target.count === undefined && (target.missing ? ' is missing' : ' is not visible to you')}
          </>
        ) : queue.upstreamDeadLetterQueue ? (
          'only the upstream has a dead-letter queue'
        ) : (
          'no dead-letter queue'
        )}
      </Stage>
      {!!queue.deduplicatedTotal && (
        <p class="duplicates">
          <Duplicates total={queue.deduplicatedTotal} /> in total
        </p>
      )}
      {returned > 0 && (
        <p class="way-back returned">
          <span>
            <b>{formatCompact(returned)}</b> per minute returned
          </span>
        </p>
      )}
      {deadLettered > 0 && target && (
        <p class="way-back died">
          <span>
            <b>{formatCompact(deadLettered)}</b> per minute dead-lettered
          </span>
        </p>
      )}
    </section>
  )
}

function Stage({
  queue,
  name,
  children,
}: {
  queue: Queue
  name: keyof typeof STAGES
  children: ComponentChildren
}) {
  const { label, tone, bars } = STAGES[name]
  const history = queue.history[name]
  // In the proxy stage, the server knows the number of messages, but neither their rates nor their history.
  const isProxy = queue.stage === 'proxy'
  const value = name === 'dead' ? queue.deadLetters?.count : isProxy && bars ? undefined : queue[name]
  const at = useStore(cursorIndex)
  return (
    <div class="stage">
      <p class="soft" title={AWS_NAMES[name]}>
        <Icon name={name === 'inFlight' ? 'in_flight' : name} tone={tone} /> {label}
      </p>
      <p class="figure">
        <b class="large">
          {value === undefined ? (
            <None label={bars || queue.deadLetters ? 'unknown' : 'none'} />
          ) : (
            <Count n={at === undefined ? value : (history?.[at] ?? 0)} tone={name === 'dead' ? 'dead' : ''} />
          )}
        </b>{' '}
        <span class="soft cut">{at === undefined ? children : `at ${minuteAt(at)}`}</span>
      </p>
      {value !== undefined && !isProxy && (
        <Sparkline
          values={history}
          bars={bars}
          tone={history?.some(Boolean) ? '' : 'quiet'}
          minScale={Math.max(10, queue.sent)}
          label={`${label} in the last hour, now ${formatInteger(value)}`}
        />
      )}
    </div>
  )
}
