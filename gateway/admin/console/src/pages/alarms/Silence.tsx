import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { Cancel, closeDialog, Dialog } from '../../dialogs/Dialog'
import { Field } from '../../parts/controls'
import { DurationInput } from '../../parts/DurationInput'
import { Failure } from '../../parts/states'
import { HOUR } from '../../text/format'

export function Silence({ alarm: { name, causes } }: { alarm: Schema['Alarm'] }) {
  // The server's own trouble is not stored, so its end could not end a silence.
  const canEnd = causes.some(cause => cause.kind !== 'server')
  const [forSeconds, setForSeconds] = useState(canEnd ? undefined : HOUR)
  const { run, error } = useAction()
  const silence = () =>
    run(async () => {
      await api('put', '/api/alarms/{alarm}/silence', { alarm: name, body: { forSeconds } })
      closeDialog()
      return `Silenced ${name}.`
    })

  return (
    <Dialog title={`Silence ${name}`} class="slim" onSubmit={silence}>
      <p>Its channels are not told that it fires. They are told what still fires when the silence ends.</p>
      <Field label="For how long, such as 2h">
        <DurationInput
          required={!canEnd}
          placeholder={canEnd ? 'Until it is ok again' : ''}
          initial={forSeconds}
          set={setForSeconds}
        />
      </Field>
      <Failure error={error} />
      <div class="bar">
        <Cancel />
        <button type="submit" class="main">
          Silence it
        </button>
      </div>
    </Dialog>
  )
}
