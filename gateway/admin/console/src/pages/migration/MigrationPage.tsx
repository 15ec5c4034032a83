import type { ComponentChildren } from 'preact'
import { api, type Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { POLL, useLoad } from '../../api/useLoad'
import { Search } from '../../parts/controls'
import { Copy } from '../../parts/Copy'
import { Age, ServerText } from '../../parts/values'
import { PageHeader } from '../../parts/PageHeader'
import { ErrorMessage, PagePlaceholder, Finding } from '../../parts/states'
import { MAX_ROWS } from '../../parts/rowOrder'
import { href, param, queuePath, topicPath } from '../../state/route'
import { pluralize, formatInteger, formatCompact } from '../../text/format'

type Migration = Schema['Migration']

/** A queue or a topic. */
interface Resource {
  name: string
  path?: string
  stage: string
  detail?: string
  blockers?: string[]
  next?: string
  facts?: ComponentChildren
}

/** Whether all that is left of a queue's migration is the decision to keep or delete it on AWS. */
const isFinishing = ({ stage, attached, paused, missing }: Schema['Upstream']) =>
  stage === 'local' && !attached && !paused && !missing

function queueResource(upstream: Schema['Upstream']): Resource {
  const { queue, stage, target, localMessages, upstreamMessages, blockers, next } = upstream
  return {
    name: queue,
    path: queuePath(queue),
    stage: stage === target ? stage : `${stage}, switching to ${target}`,
    detail: `Messages: ${formatCompact(localMessages)} local, ${upstreamMessages === undefined ? 'unknown' : formatCompact(upstreamMessages)} upstream`,
    blockers,
    next,
    facts: isFinishing(upstream) && <UpstreamFacts {...upstream} />,
  }
}

function resourcesOf({
  queues,
  topics,
  notImported = [],
}: Migration): Record<'queues' | 'topics', Resource[]> {
  const failed = (type: string) =>
    notImported
      .filter(resource => resource.type === type)
      .map(({ name, error }) => ({ name, stage: 'not imported', blockers: [error] }))
  return {
    queues: [...failed('queue'), ...queues.map(queueResource)],
    topics: [
      ...failed('topic'),
      ...topics.map(({ topic, ...rest }) => ({ ...rest, name: topic, path: topicPath(topic) })),
    ],
  }
}

function progressOf(resources: Resource[], noun: string) {
  const local = resources.filter(({ stage }) => stage === 'local').length
  return resources.length ? [`${formatInteger(local)} of ${pluralize(resources.length, noun)}`] : []
}

/** The stage of each queue and topic that is migrating from AWS, what blocks it, and the next command. */
export function MigrationPage() {
  useChanges({ view: 'summary' }) // keeps the top bar and banners up to date
  const { data, error } = useLoad([], signal => api('get', '/api/migration', { signal }), POLL)
  if (!data) return <PagePlaceholder error={error} />
  const { queues, topics } = resourcesOf(data)
  const progress = [...progressOf(queues, 'queue'), ...progressOf(topics, 'topic')].join(' and ')
  if (!progress && !data.account)
    return (
      <>
        <PageHeader title="No migration in progress" />
        <p class="note calm above-4">
          To migrate queues and topics from AWS, read <code>queues help from-aws</code> and run{' '}
          <code>queues migrate attach</code>.
        </p>
      </>
    )

  return (
    <div class="migration">
      <PageHeader title={progress ? `${progress} migrated` : 'No queues or topics to migrate'}>
        <Search label="Filter by name or stage" />
      </PageHeader>
      <ErrorMessage error={error} />
      {data.account && <Account {...data.account} />}
      {data.queues.some(isFinishing) && <HowToFinish />}
      <Resources title="Queues" resources={queues}>
        In <b>proxy</b>, AWS holds the messages. In <b>pull</b>, sends go to AWS and receives are local. In{' '}
        <b>local</b>, this server handles both.
      </Resources>
      <Resources title="Topics" resources={topics}>
        In <b>proxy</b>, AWS delivers published messages. In <b>local</b>, this server delivers them.
      </Resources>
    </div>
  )
}

const Account = ({ id, region, synced, topicsError, blockers, next }: NonNullable<Migration['account']>) => (
  <div class="explanation above-4">
    <p>
      <b>
        AWS account {id} is attached in {region}.
      </b>{' '}
      Change its queues and topics through the SQS and SNS APIs.{' '}
      {synced && (
        <span class="soft">
          Last successful sync: <Age at={synced} /> ago.
        </span>
      )}
    </p>
    {topicsError && <p class="warn above-1">Topics could not be listed: {topicsError}</p>}
    <NextStep name="the account" blockers={blockers} next={next} />
  </div>
)

const HowToFinish = () => (
  <div class="explanation above-4">
    <p>
      <b>This server keeps pulling from each queue that exists on AWS.</b> Keep a queue if S3, EventBridge or
      a topic that still gets publishes on AWS feeds it, because deleting it silently loses their events. To
      finish another local queue, wait until its counts on AWS have been zero for several minutes, delete it
      on AWS (dead-letter queues last), and then detach it.
    </p>
    <p class="warn above-1">
      DeleteQueue through this server's endpoint deletes the local queue and its messages, so pass AWS's own{' '}
      <code>--endpoint-url</code>.
    </p>
  </div>
)

const UpstreamFacts = ({ lastPulled, senders }: Schema['Upstream']) => (
  <p class="soft">
    Last message pulled:{' '}
    {lastPulled ? (
      <>
        <Age at={lastPulled} /> ago
      </>
    ) : (
      'never'
    )}
    . Senders in its policy: {senders ? (senders.policy?.join(', ') ?? 'none') : 'unknown'}.
    {senders?.deadLetters && ` Dead-letter queue of: ${senders.deadLetters.join(', ')}.`}
  </p>
)

function Resources({
  title,
  resources,
  children,
}: {
  title: string
  resources: Resource[]
  children: ComponentChildren
}) {
  if (!resources.length) return null
  const find = param('find')?.toLowerCase() ?? ''
  const matching = resources
    .filter(({ name, stage }) => `${name} ${stage}`.toLowerCase().includes(find))
    .sort((a, b) => Number(!a.blockers?.length) - Number(!b.blockers?.length))
  return (
    <section>
      <h2>{title}</h2>
      <p class="soft">{children}</p>
      <ul class="entries above-2">
        {matching.slice(0, MAX_ROWS).map(({ name, path, stage, detail, ...advice }) => (
          <li key={path ?? name}>
            <a class="name" href={path && href(path)}>
              {name}
            </a>
            <b class={stage === 'local' ? 'flight' : ''}>{stage}</b>
            <span class="soft">{detail}</span>
            <NextStep name={name} {...advice} />
          </li>
        ))}
      </ul>
      {!matching.length && <p class="above-2">No {title.toLowerCase()} match the filter.</p>}
      {matching.length > MAX_ROWS && (
        <p class="soft above-2">
          Showing {MAX_ROWS} of {formatInteger(matching.length)}. Use the filter to find the others.
        </p>
      )}
    </section>
  )
}

const NextStep = ({
  name,
  blockers = [],
  next,
  facts,
}: Pick<Resource, 'name' | 'blockers' | 'next' | 'facts'>) => (
  <div>
    {facts}
    {blockers.length > 0 && (
      <ul>
        {blockers.map(text => (
          <Finding warning>
            <ServerText text={text} />
          </Finding>
        ))}
      </ul>
    )}
    {next && (
      <p class="line">
        <span>
          <span class="soft">Next:</span> <code>{next}</code>
        </span>
        <Copy label={`Copy the next command for ${name}`} text={() => next} />
      </p>
    )}
  </div>
)
