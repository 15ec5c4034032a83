import { TopicSettings } from '../../dialogs/MoreSettings'
import { Callers } from '../../parts/Callers'
import { DetailList } from '../../parts/DetailList'
import { Count, Time } from '../../parts/values'
import { IgnoredKey, PolicyButton, TagSection } from '../../parts/sidebar'
import { dialog, useOwnsConfiguration } from '../../state/frame'
import { formatExactSize } from '../../text/format'
import { ManagedByAWS } from '../migration/ManagedByAWS'
import { Address } from '../queue/Address'
import type { Topic } from './parts'

/** The sidebar of a topic's page. */
export function TopicSidebar({ topic }: { topic: Topic }) {
  const { attributes = {}, lastPublish } = topic
  const canEdit = useOwnsConfiguration() && topic.can.configure
  return (
    <aside aria-label="Topic details">
      <section>
        <h2>Traffic</h2>
        <DetailList
          of={{
            'Published, avg per minute': <Count n={topic.published} />,
            'Published in total': <Count n={topic.publishedTotal} />,
            'Duplicates discarded in total': topic.type === 'fifo' && (
              <Count n={topic.deduplicatedTotal ?? 0} />
            ),
            'Latest message': lastPublish ? <Time at={lastPublish} /> : 'none',
          }}
        />
      </section>
      <Callers
        roles={[{ callers: topic.publishers, verb: 'publishes', past: 'published', plural: 'publishers' }]}
      />
      <section>
        <div class="bar">
          <h2 class="grow">Configuration</h2>
          <button class="link" onClick={() => dialog.set(<TopicSettings topic={topic} canEdit={canEdit} />)}>
            {canEdit ? 'Edit' : 'View all'}
          </button>
        </div>
        <DetailList
          of={{
            'Display name': attributes.DisplayName || 'none',
            'Maximum message size': formatExactSize(topic.maxMessageBytes),
            Deduplication: topic.type === 'fifo' && (topic.contentBasedDedup ? 'content-based' : 'by ID'),
            'Delivery policy': attributes.DeliveryPolicy ? 'custom' : 'default',
            'Encryption key': topic.keyIgnored ? <IgnoredKey of={topic} /> : attributes.KmsMasterKeyId,
            'Access policy': <PolicyButton of={topic} />,
          }}
        />
        <ManagedByAWS />
      </section>
      <TagSection of={topic} />
      <section>
        <h2>ARN</h2>
        <Address kind="ARN" text={topic.arn} />
      </section>
    </aside>
  )
}
