import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { ActionDialog } from '../../dialogs/ActionDialog'
import { Field } from '../../parts/controls'
import { DurationInput } from '../../parts/DurationInput'
import { HOUR } from '../../text/format'

export function Silence({ alarm: { name, causes } }: { alarm: Schema['Alarm'] }) {
  // Problems of the server itself are not stored, so their silences need a fixed duration.
  const canEnd = causes.some(cause => cause.kind !== 'server')
  const [forSeconds, setForSeconds] = useState(canEnd ? undefined : HOUR)

  async function silence() {
    await api('put', '/api/alarms/{alarm}/silence', { alarm: name, body: { forSeconds } })
    return `Silenced ${name}.`
  }

  return (
    <ActionDialog title={`Silence ${name}`} class="slim" button="Silence alarm" call={silence}>
      <p>
        No notifications are sent while the alarm is silenced. If it is still firing when the silence ends,
        its channels are notified.
      </p>
      <Field label="Duration (for example, 2h)">
        <DurationInput
          required={!canEnd}
          placeholder={canEnd ? 'Until the alarm is resolved' : ''}
          initial={forSeconds}
          set={setForSeconds}
        />
      </Field>
    </ActionDialog>
  )
}
