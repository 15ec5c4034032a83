import { useState } from 'preact/hooks'
import { api, type Schema } from '../api/client'
import { Checkbox } from '../parts/controls'
import { ActionDialog } from './ActionDialog'

/** Detaches a local queue whose upstream was deleted, or any other queue if the user forces it. */
export function DetachUpstream({ upstream }: { upstream: Schema['Upstream'] }) {
  const { queue: name, stage, missing } = upstream
  const [confirmed, setConfirmed] = useState(false)
  const force = stage !== 'local' || !missing

  async function detach() {
    await api('delete', '/api/queues/{name}/upstream', { name, query: { force } })
    return `Detached the upstream of ${name}.`
  }

  return (
    <ActionDialog
      title={`Detach the upstream of ${name}`}
      button={force ? 'Force detach' : 'Detach'}
      disabled={!confirmed}
      call={detach}
    >
      {force ? (
        <p class="note">
          {stage === 'local'
            ? 'AWS does not report the upstream as deleted.'
            : `The queue is in the ${stage} stage.`}{' '}
          After a detach, AWS keeps any messages that the upstream has or gets later, and this server no
          longer pulls them. The Migration page shows how to finish without force.
        </p>
      ) : (
        <p>
          AWS reports that the upstream does not exist. It gives the same answer for a deleted queue and for a
          queue that the server's credentials cannot see, whose messages would stay on AWS.
        </p>
      )}
      <Checkbox checked={confirmed} set={setConfirmed}>
        {force ? 'Leave its messages on AWS' : 'The queue was deleted on AWS'}
      </Checkbox>
    </ActionDialog>
  )
}
