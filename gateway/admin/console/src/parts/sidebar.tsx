// The parts that the sidebars of queues and topics share.

import { Policy } from '../dialogs/Policy'
import { isQueue, type Resource } from '../dialogs/resource'
import { Tags } from '../dialogs/Tags'
import { managedSuffix } from '../pages/queue/Declared'
import { dialog, useOwnsConfiguration } from '../state/frame'
import { href } from '../state/route'

export function PolicyButton({ of }: { of: Resource }) {
  const text = of.attributes?.Policy ? 'view' : 'none'
  return (
    <button class="link" aria-label={`Access policy: ${text}`} onClick={() => dialog.set(<Policy of={of} />)}>
      {text}
    </button>
  )
}

export function TagSection({ of }: { of: Resource }) {
  const tags = Object.entries(of.tags ?? {})
  const canEdit = useOwnsConfiguration() && of.can.configure
  if (!tags.length && !canEdit) return null
  return (
    <section>
      <div class="bar">
        <h2 class="grow">Tags</h2>
        {canEdit && (
          <button class="link" onClick={() => dialog.set(<Tags of={of} />)}>
            {tags.length ? 'Edit tags' : 'Add tags'}
          </button>
        )}
      </div>
      <dl class="facts">
        {tags.map(([key, value]) => (
          <>
            <dt>
              <a
                href={href(isQueue(of) ? '/' : '/topics', { find: `tag:${key}=${value}` })}
                title="Filter by this tag"
              >
                {key}
              </a>
              {isQueue(of) && managedSuffix(of, `tags.${key}`)}
            </dt>
            <dd>{value}</dd>
          </>
        ))}
      </dl>
    </section>
  )
}

/** The KMS key of a queue or topic, on a server that encrypts nothing. */
export const IgnoredKey = ({ of }: { of: { attributes?: Record<string, string> } }) => (
  <>
    {of.attributes?.KmsMasterKeyId} <span class="warn">(not&nbsp;encrypted)</span>
  </>
)
