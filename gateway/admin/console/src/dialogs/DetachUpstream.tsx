import { action } from '../api/action'
import type { Schema } from '../api/client'
import { ActionDialog } from './ActionDialog'

/** Detaches a local queue whose upstream was deleted, or any other queue if the user forces it. */
export function DetachUpstream({
  upstream,
  resourceId,
}: {
  upstream: Schema['Upstream']
  resourceId: string
}) {
  const { queue: name, stage, missing } = upstream
  const force = stage !== 'local' || !missing

  return (
    <ActionDialog
      title={`Detach the upstream of ${name}`}
      button={force ? 'Force detach' : 'Detach'}
      destroys
      once
      action={action('delete', '/api/queues/{name}/upstream', { name, resourceId, query: { force } })}
      done={() => `Detached the upstream of ${name}.`}
    >
      {force && <p>The Migration page shows how to finish without force.</p>}
    </ActionDialog>
  )
}
