import type { Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { Search } from '../../parts/controls'
import { Age, Count, nameClass, None } from '../../parts/values'
import { PageHeader } from '../../parts/PageHeader'
import { ProblemsIcon } from '../../parts/NoticeRow'
import { Pager } from '../../parts/Pager'
import { LiveTable } from '../../parts/LiveTable'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { Tasks } from '../../parts/Tasks'
import { href, param, queuePath } from '../../state/route'
import { pluralize, formatInteger, summarizeNames } from '../../text/format'

const Columns = () => (
  <>
    <th>Dead-letter queue</th>
    <th class="num">Messages</th>
    <th class="num">New in the last hour</th>
    <th class="sources not-phone">Source queues</th>
    <th class="num not-phone">First expires in</th>
  </>
)

export function DeadLettersPage() {
  const find = param('find')
  const after = param('after')
  const { data, error, key, pageURL } = useChanges({ view: 'dead_letters', find, after })
  const list = data?.deadLetters
  if (!list) return <PagePlaceholder error={error} />
  const filled = list.queues.filter(queue => queue.count).length
  const share = !after && filled && filled < list.queues.length ? `${formatInteger(filled)} of ` : ''

  return (
    <>
      <PageHeader
        title={
          list.count
            ? pluralize(list.count, 'dead letter')
            : list.hidden || list.uncounted || list.unattached
              ? 'Dead letters'
              : 'No dead letters'
        }
        about={
          list.total > 0 &&
          (list.count > 0 || !list.hidden) &&
          `in ${share}${pluralize(list.total, 'dead-letter queue')}`
        }
      >
        <Search byTag label="Filter queues" />
      </PageHeader>
      <ErrorMessage error={error} />
      {list.hidden && (
        <p class="note calm">
          Your queues use {pluralize(list.hidden, 'dead-letter queue')} that you may not view, whose messages
          are not counted here.
        </p>
      )}
      {list.uncounted && (
        <p class="note calm">
          The counts omit {pluralize(list.uncounted, 'upstream that has', 'upstreams that have')} not
          responded. <a href={href('/migration')}>View the migration</a>
        </p>
      )}
      {list.unattached && (
        <p class="note calm">
          The counts omit the dead letters of {pluralize(list.unattached, 'queue')} whose upstream has its own
          dead-letter queue. <a href={href('/migration')}>View the migration</a>
        </p>
      )}
      <Tasks version={list} />
      <LiveTable
        class="dead-queues above-4"
        caption="Dead-letter queues, fullest first"
        head={() => <Columns />}
        rows={list.queues}
        source={key}
        rowKey={queue => queue.name}
      >
        {rows => (
          <tbody>
            {rows.map(queue => (
              <Row key={queue.name} queue={queue} />
            ))}
          </tbody>
        )}
      </LiveTable>
      {list.total === 0 &&
        (find ? (
          <p>
            No dead-letter queue matches “{find}”. <a href={href('/dead')}>Show all</a>
          </p>
        ) : (
          !list.hidden &&
          !list.unattached && (
            <p class="note calm">
              A dead-letter queue collects messages that repeatedly fail. To add one, edit the configuration
              of <a href={href('/')}>a queue</a>.
            </p>
          )
        ))}
      <Pager next={list.next} pageURL={pageURL} />
    </>
  )
}

const Row = ({ queue }: { queue: Schema['DeadLetterQueue'] }) => (
  <tr>
    <td>
      <a class={nameClass(queue.name)} href={href(queuePath(queue.name))}>
        {queue.name} <ProblemsIcon problems={queue.problems} />
      </a>
    </td>
    <td class="num">
      <Count n={queue.count} tone={queue.hour ? 'dead name' : ''} />
    </td>
    <td class="num">
      <Count n={queue.hour} />
    </td>
    <td class="sources not-phone soft">
      {summarizeNames([...queue.sources, ...(queue.topics ?? []).map(name => `topic ${name}`)], 4)}
    </td>
    <td class={`num not-phone ${queue.problems?.some(({ code }) => code === 'expiring') ? 'warn' : ''}`}>
      {queue.firstExpires ? <Age ahead at={queue.firstExpires} /> : <None />}
    </td>
  </tr>
)
