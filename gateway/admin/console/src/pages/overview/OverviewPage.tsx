import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { POLL, useLoad } from '../../api/useLoad'
import { openNewQueue, openSend } from '../../dialogs/Dialog'
import { Announce } from '../../parts/Announce'
import { Search, Select, Tabs } from '../../parts/controls'
import { PageHeader } from '../../parts/PageHeader'
import { Pager } from '../../parts/Pager'
import { ErrorMessage, PagePlaceholder } from '../../parts/states'
import { Tasks } from '../../parts/Tasks'
import { useOwnsConfiguration } from '../../state/frame'
import { queueOrder } from '../../state/preferences'
import { filterHref, navigate, href, oneOf, param } from '../../state/route'
import { pluralize, formatInteger, summarizeNames } from '../../text/format'
import { Incidents } from '../alarms/Incidents'
import { TopicNotices } from '../topics/parts'
import { FailingCalls } from './FailingCalls'
import { FirstRun } from './FirstRun'
import { QueueTable } from './QueueTable'

const ORDERS = {
  worst: 'Problems first',
  name: 'By name',
  visible: 'Most messages',
  oldest: 'Oldest first',
  sent: 'Most sent',
}
const TABS = { need_attention: 'Needs attention', fifo: 'FIFO', paused: 'Paused', idle: 'Idle' }
const NONE = {
  need_attention: 'needs attention',
  fifo: 'is a FIFO queue',
  paused: 'is paused',
  idle: 'is idle',
}

function headline(
  { needAttention, topicsNeedAttention = 0 }: Schema['Summary'],
  serverNotice: Schema['Notice'] | undefined,
  elsewhere: Schema['Namespace'][],
  can: Schema['Can'],
  failingCalls = 0,
) {
  const failing = failingCalls > 0 && `${pluralize(failingCalls, 'call keeps', 'calls keep')} failing`
  const affected = needAttention + topicsNeedAttention
  if (affected) {
    const who = [
      needAttention && pluralize(needAttention, 'queue'),
      topicsNeedAttention && pluralize(topicsNeedAttention, 'topic'),
    ]
    return {
      title: `${who.filter(Boolean).join(' and ')} ${affected === 1 ? 'needs' : 'need'} attention`,
      about: failing && `${failing}.`,
    }
  }
  const callsFail = serverNotice?.code === 'store' || serverNotice?.code === 'queue_locked'
  if (callsFail) return { title: 'The database needs attention' }
  if (serverNotice && !serverNotice.informational) return { title: 'The server needs attention' }
  if (failing) return { title: failing }
  if (elsewhere.length) return { title: 'Another region or account needs attention' }
  return {
    title: 'No problems found',
    about: !can.operate && 'Without queue:Operate, most problems of the server itself are not checked.',
  }
}

/**
 * Names the paused queues while no queue has a problem, because a pause gets a notice only after messages
 * have waited for minutes.
 */
function PausedQueues({ count }: { count: number }) {
  const { data } = useLoad(
    count,
    signal => api('get', '/api/queues', { query: { show: 'paused', limit: 3 }, signal }),
    POLL,
  )
  const names = data?.queues.map(queue => queue.name) ?? []
  if (!count || !names.length) return null
  return (
    <p class="note above-2">
      <a href={href('/', { show: 'paused' })}>{summarizeNames(names, 3, data?.total)}</a>{' '}
      {data?.total === 1 ? 'is paused, so it delivers' : 'are paused, so they deliver'} no messages.
    </p>
  )
}

export function OverviewPage({ server }: { server?: Schema['Server'] }) {
  const find = param('find')
  const tab = oneOf(TABS, param('show'))
  const order = oneOf(ORDERS, param('order') ?? queueOrder.get()) ?? 'worst'
  const { data, error, key, pageURL } = useChanges({
    view: 'queues',
    show: tab ?? (find ? 'all' : 'main'),
    find,
    order,
    after: param('after'),
  })
  const [unfolded, setUnfolded] = useState(!!(find || tab))
  const ownsConfiguration = useOwnsConfiguration()
  // /api/changes covers only the current region and account.
  const others = useLoad(
    server && server.namespaces.length > 1,
    signal => api('get', '/api/server', { signal }),
    POLL,
  )
  const elsewhere = ((others.data ?? server)?.namespaces ?? []).filter(
    n => n.needAttention && (n.region !== server?.region || n.account !== server.account),
  )
  if (!data) return <PagePlaceholder error={error} />
  const { summary, can, failingCalls, queues = [], topicNotices = [], incidents = [] } = data
  if (summary.all === 0 && !summary.topicsNeedAttention && !elsewhere.length && !failingCalls)
    return server ? <FirstRun server={server} /> : <PagePlaceholder />

  function setOrder(order: string) {
    queueOrder.set(order)
    navigate(filterHref({ order }), 'replace')
  }
  const counts = {
    need_attention: summary.needAttention,
    fifo: summary.fifo,
    paused: summary.paused,
    idle: summary.idle,
  }
  const tabs = Object.entries(TABS).map(([show, text]): [string, string] => [
    show,
    `${text} ${formatInteger(counts[show as keyof typeof TABS])}`,
  ])

  return (
    <div class={unfolded ? '' : 'folded'}>
      <PageHeader {...headline(summary, data.serverNotice, elsewhere, can, failingCalls?.total)}>
        {can.send && <button onClick={openSend}>Send message</button>}
        {ownsConfiguration && can.create && <button onClick={openNewQueue}>Create queue</button>}
      </PageHeader>
      <Announce
        key={key}
        queues={[...queues, ...topicNotices.map(notice => ({ name: `Topic ${notice.topic}`, notice }))]}
      />
      <ErrorMessage error={error} />
      {elsewhere.slice(0, 5).map(({ region, account, needAttention = 0 }) => (
        <p class="note above-2">
          {pluralize(needAttention, 'queue or topic needs', 'queues or topics need')} attention in{' '}
          <a href={href('/', { in: `${region},${account}` })}>
            {region}, {account}
          </a>
          .
        </p>
      ))}
      {!summary.needAttention && <PausedQueues count={summary.paused} />}
      <TopicNotices notices={topicNotices} />
      <FailingCalls failing={failingCalls} server={server} />
      <Tasks version={data.rev} />
      <div class="bar above-4">
        <Tabs name="show" options={[['', `All ${formatInteger(summary.main)}`], ...tabs]} />
        <button class="link phone-only" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
          {unfolded ? 'Less' : 'More'}
        </button>
        <Search byTag label="Filter queues" />
        <Select label="Order" value={order} options={Object.entries(ORDERS)} set={setOrder} />
      </div>
      <QueueTable queues={queues} can={can} source={key} caption={`Queues, ${ORDERS[order].toLowerCase()}`} />
      {summary.all === 0 && <p class="above-4">There are no queues yet.</p>}
      {summary.all > 0 && queues.length === 0 && (
        <p class="above-4">
          No queue {find ? `matches “${find}”` : tab ? NONE[tab] : 'is on this page'}.{' '}
          <a href={href('/')}>Show all {formatInteger(summary.main)}</a>
        </p>
      )}
      <Pager next={data.next} pageURL={pageURL} />
      {incidents.length > 0 && (
        <section class="above-12">
          <h2>Recently resolved</h2>
          <Incidents incidents={incidents} />
        </section>
      )}
    </div>
  )
}
