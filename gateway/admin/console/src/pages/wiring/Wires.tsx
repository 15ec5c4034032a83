// The wiring is a table whose cells hold lines, so it scrolls, filters and reads aloud like one.

import type { Schema } from '../../api/client'
import { None, Time } from '../../parts/figures'
import { Icon } from '../../parts/Icon'
import { Rows } from '../../parts/Rows'
import { href, queuePath } from '../../state/route'
import { exact, figure, some } from '../../text/format'

type Wire = Schema['Wire']

const Columns = () => (
  <>
    <th class="not-phone">Sends</th>
    <th>Queue, messages visible</th>
    <th class="num not-phone">Receives</th>
    <th class="failures">
      <span class="not-phone">failed too often</span>
      <span class="spoken phone-only">Failures</span>
    </th>
    <th>Dead-letter queue</th>
  </>
)

/** Groups queues by their dead-letter queue. Those without one come last. */
function byTarget(queues: Wire[]): [string, Wire[]][] {
  const groups = new Map<string, Wire[]>()
  for (const queue of queues) {
    const target = queue.target?.queue ?? ''
    groups.set(target, [...(groups.get(target) ?? []), queue])
  }
  const isLast = ([target, group]: [string, Wire[]]) => Number(!target && !group.some(queue => queue.notice))
  return [...groups].sort((a, b) => isLast(a) - isLast(b))
}

const LETTERS_A_LINE = 28

/** The curves need rows of one height, so each row of a group has room for its longest name. */
const linesOf = (group: Wire[]) =>
  Math.ceil(Math.max(...group.map(queue => queue.name.length)) / LETTERS_A_LINE)

export const Wires = ({ queues, source }: { queues: Wire[]; source: unknown }) => (
  <Rows
    class="wires"
    caption="Senders, queues, consumers, dead-letter queues"
    head={() => <Columns />}
    rows={queues}
    source={source}
    rowKey={queue => queue.name}
  >
    {rows =>
      byTarget(rows).map(([target, group]) => (
        <tbody key={target} style={{ '--lines': linesOf(group) }}>
          {group.map((queue, i) => (
            <tr key={queue.name}>
              <td class="not-phone">
                <div class="line">
                  <Names names={queue.senders} rate={queue.sent} />
                  <Rail rate={queue.sent} used={queue.senders.length > 0} />
                </div>
              </td>
              <td>
                <a class="node row-link" href={href(queuePath(queue.name))}>
                  <span class="label grow">{queue.name}</span>{' '}
                  {queue.notice && <Icon name="warning" tone="warn" label="needs you" />}
                  <span class={queue.notice ? 'warn' : 'soft'}>{figure(queue.visible)}</span>
                </a>
              </td>
              <td class="not-phone">
                <Consumers queue={queue} />
              </td>
              {queue.target ? (
                i === 0 && <Target target={queue.target} group={group} />
              ) : (
                <>
                  <td />
                  <td>
                    <None label="It has no dead-letter queue" />
                  </td>
                </>
              )}
            </tr>
          ))}
        </tbody>
      ))
    }
  </Rows>
)

const Names = ({ names, rate }: { names: string[]; rate: number }) => (
  <span class={`label ${names.length ? '' : 'soft'}`} title={names.join(', ')}>
    {some(names) || (rate ? 'somebody' : 'nobody')}
  </span>
)

function Rail({ rate = 0, used = false, tone = 'soft' }) {
  const label = `${exact(rate)} a minute`
  const thick = rate < 20 ? 2 : rate < 500 ? 4 : 6
  return (
    <span
      class={`rail ${tone} ${used || rate ? '' : 'unused'}`}
      style={{ '--thick': `${thick}px` }}
      role="img"
      aria-label={label}
      title={label}
    />
  )
}

function Consumers({ queue }: { queue: Wire }) {
  const { onHold, notice, lastReceive, received, consumers } = queue
  if (!onHold && notice?.code !== 'no_consumer') {
    return (
      <div class="line">
        <Rail rate={received} used={consumers.length > 0} />
        <Names names={consumers} rate={received} />
      </div>
    )
  }
  return (
    <div class="line warn">
      <Rail tone="warn" />
      <span class="label">
        {onHold ? (
          'on hold'
        ) : (
          <>
            nobody{' '}
            {lastReceive && (
              <>
                since <Time at={lastReceive} />
              </>
            )}
          </>
        )}
      </span>
    </div>
  )
}

function Target({ target, group }: { target: Schema['Target']; group: Wire[] }) {
  const rows = group.length
  const died = group.reduce((sum, queue) => sum + queue.diedHour, 0)
  const curves = group
    .map((queue, i) => ({ y: i + 0.5, died: queue.diedHour }))
    .sort((a, b) => a.died - b.died)
  return (
    <>
      <td class="failures" rowSpan={rows}>
        <svg
          viewBox={`0 0 2 ${rows}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${exact(died)} in the last hour`}
        >
          {curves.map(({ y, died }) => (
            <path class={died ? 'hot' : ''} d={`M0 ${y}C1 ${y} 1 ${rows / 2} 2 ${rows / 2}`} />
          ))}
        </svg>
      </td>
      <td rowSpan={rows}>
        <a
          class={`node ${target.missing ? 'missing' : died ? 'hot' : ''}`}
          href={href(queuePath(target.queue))}
        >
          <span class="label">{target.queue}</span>{' '}
          <span class={died ? 'dead' : 'soft'}>{target.missing ? 'missing' : figure(target.count)}</span>
        </a>
      </td>
    </>
  )
}
