import { useState } from 'preact/hooks'
import { api, type Schema } from '../api/client'
import { useAction } from '../api/useAction'
import { useLoad } from '../api/useLoad'
import { Declared, owned } from '../pages/queue/Declared'
import { MAX_RECEIVES, SETTINGS, type Queue } from '../pages/queue/queue'
import { Amount } from '../parts/Amount'
import { Check, Field, Input, TYPING_MS } from '../parts/controls'
import { Sentence } from '../parts/figures'
import { QueuePicker } from '../parts/QueuePicker'
import { Failure, Point } from '../parts/states'
import { dialog } from '../state/frame'
import { count } from '../text/format'
import { DeleteQueue } from './Destroy'
import { Cancel, closeDialog, Dialog } from './Dialog'

type Values = Schema['Settings']

export function Settings({ name, proposed }: { name: string; proposed?: Values }) {
  const [queue, setQueue] = useState<Queue>()
  const { error } = useLoad(!queue && name, async signal =>
    setQueue(await api('get', '/api/queues/{name}', { name, signal })),
  )
  if (queue) return <Form queue={queue} proposed={proposed} />
  return error ? (
    <Dialog title={`Settings of ${name}`}>
      <Failure error={error} />
      <Cancel />
    </Dialog>
  ) : null
}

/** Returns what differs, so that a colleague's change to another setting stays. */
function changed(before: Values, { dead_letter_queue = '', max_receives, ...after }: Values): Values {
  const settings: Values = Object.fromEntries(
    Object.entries(after).filter(([key, value]) => value !== before[key as keyof Values]),
  )
  const sameTarget = dead_letter_queue === (before.dead_letter_queue ?? '')
  if (sameTarget && (!dead_letter_queue || max_receives === before.max_receives)) return settings
  return { ...settings, dead_letter_queue, ...(dead_letter_queue && { max_receives }) }
}

function Form({ queue, proposed }: { queue: Queue; proposed?: Values }) {
  const { name } = queue
  const [values, setValues] = useState<Values>({
    ...queue.settings,
    max_receives: queue.settings.max_receives || MAX_RECEIVES,
    ...proposed,
  })
  const set = (change: Values) => setValues(old => ({ ...old, ...change }))
  const settings = changed(queue.settings, values)
  const isComplete = Object.keys(settings).length > 0 && !Object.values(settings).some(Number.isNaN)
  const dryRun = useLoad(
    isComplete && settings,
    signal => api('patch', '/api/queues/{name}', { name, body: { settings, dry_run: true }, signal }),
    { delay: TYPING_MS },
  )
  const effects = (isComplete && dryRun.data?.effects) || []
  const { run, error } = useAction()

  const save = () =>
    run(async () => {
      await api('patch', '/api/queues/{name}', { name, body: { settings } })
      closeDialog()
      return `Changed the settings of ${name}.`
    })

  return (
    <Dialog title={`Settings of ${name}`} class="high" onSubmit={save}>
      <div class="columns">
        {SETTINGS.map(({ key, label, aws, units }) => (
          <Amount
            label={label}
            hint={aws + owned(queue, aws)}
            units={units}
            initial={values[key] ?? 0}
            set={value => set({ [key]: value })}
          />
        ))}
      </div>
      <div class="columns">
        <Field label="Dead-letter queue" hint={'RedrivePolicy' + owned(queue, 'RedrivePolicy')}>
          <QueuePicker
            empty="none"
            partnerOf={name}
            value={values.dead_letter_queue ?? ''}
            set={dead_letter_queue => set({ dead_letter_queue })}
          />
        </Field>
        {values.dead_letter_queue && (
          <Field label="After how many receives" hint="maxReceiveCount">
            <span class="line">
              <Input
                type="number"
                class="grow"
                required
                min={1}
                value={Number.isNaN(values.max_receives) ? '' : values.max_receives}
                set={text => set({ max_receives: parseFloat(text) })}
              />
              <span class="unit" />
            </span>
          </Field>
        )}
      </div>
      {queue.kind === 'fifo' && (
        <Check checked={!!values.content_dedup} set={content_dedup => set({ content_dedup })}>
          The same body counts as a duplicate
        </Check>
      )}
      <Declared queue={queue} />
      {effects.length > 0 && (
        <div class="explanation">
          <h3>Nothing is changed yet. This would happen:</h3>
          <ul>
            {effects.map(effect => (
              <Point warning={effect.warning}>
                <Sentence text={effect.text} />
              </Point>
            ))}
          </ul>
        </div>
      )}
      <Failure error={dryRun.error ?? error} />
      <div class="bar">
        {queue.can.delete && (
          <button type="button" class="destroy" onClick={() => dialog.set(<DeleteQueue queue={queue} />)}>
            Delete the queue
          </button>
        )}
        <Cancel />
        {queue.can.configure && (
          <button type="submit" class="main" disabled={dryRun.phase !== 'done'}>
            Save {effects.length > 0 && count(effects.length, 'change')}
          </button>
        )}
      </div>
    </Dialog>
  )
}
