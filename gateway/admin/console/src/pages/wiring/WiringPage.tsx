import type { Schema } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { Search } from '../../parts/controls'
import { QueueLink } from '../../parts/figures'
import { Head } from '../../parts/Head'
import { Pager } from '../../parts/Pager'
import { Failure, Pending } from '../../parts/states'
import { href, param } from '../../state/route'
import { count } from '../../text/format'
import { Faults } from './Faults'
import { TopicWires } from './TopicWires'
import { sendersOf, Wires } from './Wires'

export function WiringPage() {
  const find = param('find')
  const after = param('after')
  const { data, error, key, pageURL } = useChanges({ view: 'wiring', find, after })
  if (!data?.wiring) return <Pending error={error} />
  const { queues, faults, can, next, topics } = data.wiring
  const unguarded = queues
    .filter(queue => !queue.target)
    .map(queue => queue.name)
    .sort()
  const hasLines = (queue: Schema['Wire']) =>
    queue.target || queue.notice || queue.sent || sendersOf(queue).length || queue.consumers.length

  return (
    <>
      <Head
        title="Who sends, who receives, where failures go"
        about="as this node saw it in the last hour; a thicker line carries more"
      >
        <Search byTag label="Filter queues" />
      </Head>
      <Failure error={error} />
      {faults.length > 0 && <Faults faults={faults} can={can} />}
      {topics && !after && <TopicWires topics={topics} source={key} />}
      <Wires queues={queues.filter(hasLines)} source={key} />
      {unguarded.length > 0 && (
        <p class="soft above-4">
          {count(unguarded.length, 'queue has', 'queues have')} no dead-letter queue
          {(next || after) && ' on this page'}: what fails there is redelivered until it expires.{' '}
          {unguarded.map((name, i) => (
            <>
              {i > 0 && ', '}
              <QueueLink name={name} />
            </>
          ))}
        </p>
      )}
      {queues.length === 0 &&
        !topics &&
        (find ? (
          <p>
            No queue matches “{find}”. <a href={href('/wiring')}>Show all</a>
          </p>
        ) : (
          <p>
            Each queue would be here, between its senders and its consumers.{' '}
            <a href={href('/')}>Create the first</a>
          </p>
        ))}
      <Pager next={next} pageURL={pageURL} />
    </>
  )
}
