import type { Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { PushSubscriptionDialog } from '../../dialogs/PushSubscription'
import { Search } from '../../parts/controls'
import { Age, Count, nameClass, None } from '../../parts/values'
import { PageHeader } from '../../parts/PageHeader'
import { keepHeight, NoticeRow } from '../../parts/NoticeRow'
import { Pager } from '../../parts/Pager'
import { LiveTable } from '../../parts/LiveTable'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { dialog } from '../../state/frame'
import { href, param } from '../../state/route'
import { pluralize, formatInteger } from '../../text/format'
import { consumerHref, State, targetOf } from './parts'

const Columns = () => (
  <>
    <th>Queue</th>
    <th class="num not-phone">Available</th>
    <th class="num not-phone">Oldest</th>
    <th class="target">Consumer</th>
    <th class="state">State</th>
    <th class="num desktop-only">Workers</th>
    <th class="num desktop-only">
      Batches <br />
      in flight
    </th>
    <th class="num not-phone" title="Since this node started">
      Messages <br /> processed
    </th>
    <th class="num not-phone" title="Since this node started">
      Batches <br />
      failed
    </th>
  </>
)

const keyOf = ({ queue, kind, name }: Schema['Consumer']) => `${queue} ${kind} ${name}`

function headline({ all, needAttention, paused }: Schema['ConsumerList']) {
  if (!all) return { title: 'No consumers yet' }
  return {
    title: needAttention
      ? `${pluralize(needAttention, 'consumer needs', 'consumers need')} attention`
      : 'All consumers are healthy',
    about: `${formatInteger(all)} in total${paused ? `, ${formatInteger(paused)} paused` : ''}.`,
  }
}

export function ConsumersPage() {
  const find = param('find')
  const { data, error, key, pageURL } = useChanges({ view: 'consumers', find, after: param('after') })
  const list = data?.consumers
  if (!list) return <PagePlaceholder error={error} />

  return (
    <>
      <PageHeader {...headline(list)}>
        {list.all > 0 && <Search byTag label="Filter consumers" />}
        {list.can.configure && (
          <button onClick={() => dialog.set(<PushSubscriptionDialog />)}>Create push subscription</button>
        )}
      </PageHeader>
      <ErrorMessage error={error} />
      <LiveTable
        class="queues consumers above-4"
        caption="Consumers, worst first"
        head={() => <Columns />}
        rows={list.consumers}
        source={key}
        rowKey={keyOf}
        update={keepHeight}
      >
        {rows => rows.map(consumer => <Row key={keyOf(consumer)} consumer={consumer} />)}
      </LiveTable>
      {list.all === 0 ? (
        <p class="note calm">
          Applications that poll a queue appear here after their first receive. To deliver messages to a URL
          instead, create a push subscription. For a Lambda function, run{' '}
          <code>queues run QUEUE --handler index.handler</code>.
        </p>
      ) : (
        list.total === 0 && (
          <p>
            No consumer matches “{find}”. <a href={href('/consumers')}>Show all</a>
          </p>
        )
      )}
      {list.consumers.some(({ kind }) => kind === 'poller') && (
        <p class="soft above-2">
          A poller is an application that calls ReceiveMessage on this node. Each IP address counts as one
          worker.
        </p>
      )}
      <Pager next={list.next} pageURL={pageURL} />
    </>
  )
}

function Row({ consumer }: { consumer: Schema['Consumer'] }) {
  const { queue, notice, oldest, totals } = consumer
  const local = (n: number) =>
    consumer.elsewhere ? <None label="Running on another node" /> : <Count n={n} />
  const ofBatches = (n: number) => (consumer.kind === 'poller' ? <None /> : local(n))
  return (
    <tbody class={notice && 'needs'}>
      <tr>
        <td>
          <a class={nameClass(queue)} href={consumerHref(consumer)}>
            {queue}
          </a>
        </td>
        <td class="num not-phone">
          <Count n={consumer.visible} />
        </td>
        <td class="num not-phone">{oldest ? <Age at={oldest} /> : <None />}</td>
        <td class="target">{targetOf(consumer)}</td>
        <td class="state">
          <State consumer={consumer} />
        </td>
        <td class="num desktop-only">
          {consumer.kind === 'subscription' ? <None /> : local(consumer.workers)}
        </td>
        <td class="num desktop-only">{ofBatches(consumer.busy)}</td>
        <td class="num not-phone">{local(totals.acked)}</td>
        <td class="num not-phone">{ofBatches(totals.failedBatches)}</td>
      </tr>
      {notice && <NoticeRow of={queue} text={notice.text} columns={9} />}
    </tbody>
  )
}
