import { SetUpstream } from '../../dialogs/SetUpstream'
import { openSettings } from '../../dialogs/Dialog'
import { Export } from '../../dialogs/Export'
import { Callers } from '../../parts/Callers'
import { IgnoredKey, PolicyButton, TagSection } from '../../parts/sidebar'
import { dialog, useOwnsConfiguration } from '../../state/frame'
import { href, queuePath } from '../../state/route'
import { pluralize, formatPeriod, formatExactSize } from '../../text/format'
import { QueueTriggers } from '../consumers/QueueTriggers'
import { ManagedByAWS } from '../migration/ManagedByAWS'
import { QueueSubscriptions } from '../topics/QueueSubscriptions'
import { ArchivedQueues } from '../triage/ArchiveRange'
import { Address } from './Address'
import { Declared, managedSuffix } from './Declared'
import { DURATIONS, messageCount, type Queue } from './queue'
import { Upstream } from './Upstream'

/** The sidebar beside a queue's messages. */
export function QueueSidebar({ queue }: { queue: Queue }) {
  const { name, can, settings, extendedLimits, deadLetters } = queue
  const canEdit = useOwnsConfiguration() && (can.configure || can.delete)
  const takesUpstream = !queue.stage && messageCount(queue) === 0 && can.operate && can.configure
  const hasNoConsumer = queue.problems?.some(({ code }) => code === 'no_consumer')
  return (
    <aside aria-label="Queue details">
      {queue.stage && <Upstream key={name} queue={queue} />}
      <QueueSubscriptions queue={queue} />
      <Callers
        roles={[
          { callers: queue.senders, verb: 'sends', past: 'sent', plural: 'senders' },
          {
            callers: queue.receivers,
            verb: 'receives',
            past: 'received',
            plural: 'receivers',
            isInactive: hasNoConsumer,
          },
        ]}
      />
      <QueueTriggers queue={queue} />
      <section>
        <div class="bar">
          <h2 class="grow">Configuration</h2>
          {canEdit && (
            <button class="link" onClick={() => openSettings(name)}>
              Edit
            </button>
          )}
        </div>
        <dl class="facts above-1">
          {DURATIONS.map(({ key, label, aws, show }) => (
            <>
              <dt title={aws}>{label + managedSuffix(queue, aws)}</dt>
              <dd>{show(settings[key] ?? 0)}</dd>
            </>
          ))}
          <dt title="MaximumMessageSize">Maximum message size{managedSuffix(queue, 'MaximumMessageSize')}</dt>
          <dd>{formatExactSize(extendedLimits?.maxSize ?? settings.maxMessageBytes ?? 0)}</dd>
          <dt title="RedrivePolicy">Dead-letter queue{managedSuffix(queue, 'RedrivePolicy')}</dt>
          <dd>{deadLetters ? `after ${pluralize(deadLetters.maxReceiveCount, 'receive')}` : 'none'}</dd>
          {queue.archive && (
            <>
              <dt title="queues:archive">Archive{managedSuffix(queue, 'tags.queues:archive')}</dt>
              <dd>
                <a href={href(queuePath(queue.archive))}>{queue.archive}</a>
              </dd>
            </>
          )}
          {queue.archiveSize && (
            <>
              <dt>Archive of</dt>
              <dd>
                <ArchivedQueues queue={queue} />
              </dd>
              <dt title="queues:archive-size">
                Archive size{managedSuffix(queue, 'tags.queues:archive-size')}
              </dt>
              <dd>{formatExactSize(queue.archiveSize)}</dd>
            </>
          )}
          {extendedLimits?.maxDelaySeconds && (
            <>
              <dt title="queues:max-delay">Maximum delay{managedSuffix(queue, 'tags.queues:max-delay')}</dt>
              <dd>{formatPeriod(extendedLimits.maxDelaySeconds)}</dd>
            </>
          )}
          {queue.partitions > 1 && (
            <>
              <dt title="queues:partitions">Partitions{managedSuffix(queue, 'tags.queues:partitions')}</dt>
              <dd>{queue.partitions}</dd>
            </>
          )}
          <dt title="Policy">Access policy{managedSuffix(queue, 'Policy')}</dt>
          <dd>
            <PolicyButton of={queue} />
          </dd>
          {(queue.encryptedBy || queue.keyIgnored) && (
            <>
              <dt title="KmsMasterKeyId">Encryption key</dt>
              <dd>{queue.encryptedBy ?? <IgnoredKey of={queue} />}</dd>
            </>
          )}
          {queue.type === 'fifo' && (
            <>
              <dt title="ContentBasedDeduplication">
                Deduplication{managedSuffix(queue, 'ContentBasedDeduplication')}
              </dt>
              <dd>
                {settings.contentBasedDedup ? 'content-based' : 'by ID'}
                {extendedLimits?.dedupWindowSeconds &&
                  `, within ${formatPeriod(extendedLimits.dedupWindowSeconds)}`}
              </dd>
            </>
          )}
        </dl>
        <Declared queue={queue} />
        <ManagedByAWS />
      </section>
      <TagSection of={queue} />
      <section>
        <h2>URL and ARN</h2>
        <Address kind="URL" text={queue.url} />
        <Address kind="ARN" text={queue.arn} />
      </section>
      {takesUpstream && (
        <section>
          <button
            class="link"
            onClick={() => dialog.set(<SetUpstream queue={name} resourceId={queue.resourceId} />)}
          >
            Attach upstream
          </button>
        </section>
      )}
      {messageCount(queue) > 0 && (
        <section class="bar loose">
          {can.edit && (
            <a class="button link" href={href(queuePath(name), { as: 'triage' })}>
              Redrive or delete messages
            </a>
          )}
          {can.bodies && (
            <button class="link" onClick={() => dialog.set(<Export queue={queue} />)}>
              Export
            </button>
          )}
        </section>
      )}
    </aside>
  )
}
