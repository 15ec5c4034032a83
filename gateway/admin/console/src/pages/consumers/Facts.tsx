import { api, type Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { FORMATS, RotateSecret, Subscribe } from '../../dialogs/Subscribe'
import { DeleteButton } from '../../parts/controls'
import { Failure } from '../../parts/states'
import { dialog } from '../../state/frame'
import { go, href, queuePath } from '../../state/route'
import { count, exact, figure, period } from '../../text/format'

/** Leaves out what has no value. */
const List = ({ of }: { of: Record<string, string | 0 | false | undefined> }) => (
  <dl class="facts above-1">
    {Object.entries(of).map(
      ([name, value]) =>
        !!value && (
          <>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </>
        ),
    )}
  </dl>
)

/** What stands beside a consumer's deliveries. */
export function Facts({ consumer }: { consumer: Schema['ConsumerDetail'] }) {
  const { queue, settings, totals, connected } = consumer
  const { max_retries = -1, retry_delay = 0, max_retry_delay = 0 } = settings
  const pushes = consumer.kind === 'subscription'
  const canEdit = pushes && consumer.can_manage
  const { run, error } = useAction()
  const remove = () =>
    run(async () => {
      await api('delete', '/api/queues/{name}/subscription', { name: queue })
      go(href(queuePath(queue)))
      return 'Deleted the subscription. The messages stay.'
    })

  return (
    <aside aria-label="About the consumer">
      {connected.length > 0 && (
        <section>
          <h2>{count(consumer.workers, 'worker')}</h2>
          <dl class="facts above-1">
            {connected.map(({ client, address, busy }) => (
              <>
                <dt>
                  <div class="ink">{address}</div>
                  {client}
                </dt>
                <dd class={busy ? 'flight' : 'soft'}>{busy ? 'busy' : 'waits'}</dd>
              </>
            ))}
          </dl>
        </section>
      )}
      <section>
        <h2>So far on this node</h2>
        <List
          of={{
            Batches: figure(totals.batches),
            'Batches failed': figure(totals.failed_batches),
            'Under way': exact(consumer.busy),
            'Messages done': figure(totals.acked),
            'Came back': figure(totals.retried),
            'Dead letters': totals.dead_lettered && figure(totals.dead_lettered),
            'Filtered out': totals.filtered && figure(totals.filtered),
          }}
        />
      </section>
      <section>
        <div class="bar">
          <h2 class="grow">Settings</h2>
          {canEdit && (
            <button
              class="link"
              onClick={() =>
                dialog.set(<Subscribe queue={queue} was={{ ...settings, endpoint: consumer.target }} />)
              }
            >
              Edit
            </button>
          )}
        </div>
        <List
          of={{
            Format: settings.format && FORMATS[settings.format],
            'Largest batch': count(settings.batch_size ?? 0, 'message'),
            'Wait for a full batch': settings.batch_window ? period(settings.batch_window) : 'none',
            'Batches at once': settings.max_concurrency && `up to ${exact(settings.max_concurrency)}`,
            'Time to answer': period(settings.timeout ?? 0),
            Retries: max_retries < 0 ? 'as the queue allows' : exact(max_retries),
            'Wait before a retry':
              retry_delay < 0
                ? `${period(1)}, doubling to ${period(settings.backoff ? max_retry_delay : Math.min(60, max_retry_delay))}`
                : retry_delay &&
                  period(retry_delay) + (settings.backoff ? `, doubling to ${period(max_retry_delay)}` : ''),
            'When retries end': settings.stop_group && 'the group stops',
            Headers: consumer.header_names?.join(', '),
          }}
        />
      </section>
      {canEdit && (
        <section class="bar">
          <button onClick={() => dialog.set(<RotateSecret queue={queue} />)}>New signing secret</button>
          <DeleteButton onDelete={remove} />
        </section>
      )}
      <Failure error={error} />
    </aside>
  )
}
