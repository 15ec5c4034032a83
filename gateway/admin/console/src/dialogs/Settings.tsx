import { useState } from 'preact/hooks'
import { action } from '../api/action'
import { api, type Schema } from '../api/client'
import { useLoad } from '../api/useLoad'
import { Declared, managedSuffix } from '../pages/queue/Declared'
import { ARCHIVE_TAG, archiveName, DURATIONS, DEFAULT_MAX_RECEIVES, type Queue } from '../pages/queue/queue'
import { Checkbox, Field, Input } from '../parts/controls'
import { DurationInput } from '../parts/DurationInput'
import { QueuePicker } from '../parts/QueuePicker'
import { SizeField } from '../parts/SizeField'
import { ErrorMessage } from '../parts/states'
import { dialog } from '../state/frame'
import { ActionDialog } from './ActionDialog'
import { useSaved } from './Conflicts'
import { DeleteQueue } from './Delete'
import { Close, Dialog } from './Dialog'
import { changedAttributes, encryptionOf, MORE_LABELS, MoreSettings } from './MoreSettings'
import { changedEntries } from './resource'
import { useDraft } from './useDraft'

type Values = Schema['Settings']

const LABELS = {
  ...Object.fromEntries(DURATIONS.map(({ key, label }) => [key, label])),
  ...MORE_LABELS,
  maxMessageBytes: 'Maximum message size',
  redrive: 'Redrive policy',
  deadLetterQueue: 'Dead-letter queue',
  maxReceiveCount: 'Maximum receives',
  contentBasedDedup: 'Content-based deduplication',
  [ARCHIVE_TAG]: 'Keep deleted messages in',
}

/** Edits a queue's configuration. Values in `proposed` are prefilled as unsaved changes. */
export function Settings({ name, proposed }: { name: string; proposed?: Values }) {
  const [queue, setQueue] = useState<Queue>()
  const { error } = useLoad(!queue && name, async signal =>
    setQueue(await api('get', '/api/queues/{name}', { name, signal })),
  )
  if (queue) return <Form queue={queue} proposed={proposed} />
  return error ? (
    <Dialog title={`Configuration of ${name}`}>
      <ErrorMessage error={error} />
      <Close />
    </Dialog>
  ) : null
}

function Form({ queue, proposed }: { queue: Queue; proposed?: Values }) {
  const { name, resourceId } = queue
  const was = { settings: queue.settings, attributes: queue.attributes, tags: queue.tags }
  const useField = useDraft(['settings', resourceId, was, proposed])
  const [values, setValues] = useField<Values>({ ...queue.settings, ...proposed })
  const { redrive } = values
  const set = (change: Values) => setValues(old => ({ ...old, ...change }))
  const [attributes, setAttributes] = useField(queue.attributes)
  const [encryption, setEncryption] = useField(encryptionOf(attributes))
  const [tags, setTags] = useField(queue.tags)

  const [saved, onConflict] = useSaved(was)
  const settings = changedEntries(saved.settings, values)
  if (settings.redrive) settings.redrive = changedEntries(saved.settings.redrive ?? {}, settings.redrive)
  const limits = Object.entries(changedEntries(saved.tags, tags)).map(([key, value]) => [key, value || null])
  const changes = {
    settings,
    attributes: changedAttributes(saved.attributes, attributes),
    tags: Object.fromEntries(limits),
  }
  const keepsDeleted = !!(tags[ARCHIVE_TAG] ?? queue.archive)
  const createArchive = keepsDeleted && (!!changes.tags[ARCHIVE_TAG] || !!queue.archiveIsMissing)
  const body = {
    ...changes,
    was,
    createDeadLetterQueue: !!settings.redrive?.deadLetterQueue,
    createArchive,
  }
  const archive = queue.archive ?? archiveName(name)

  const lacksNumber = [...Object.values(settings), redrive?.maxReceiveCount].some(Number.isNaN)
  const lacksKey = encryption === 'named' && !attributes.KmsMasterKeyId?.trim()
  const hasChanges = createArchive || Object.values(changes).some(part => Object.keys(part).length)
  const isComplete = hasChanges && !lacksNumber && !lacksKey
  const maxReceiveCount =
    redrive?.maxReceiveCount ?? queue.settings.redrive?.maxReceiveCount ?? DEFAULT_MAX_RECEIVES

  return (
    <ActionDialog
      title={`Configuration of ${name}`}
      labels={LABELS}
      onConflict={onConflict}
      button={queue.can.configure && 'Save'}
      action={isComplete && action('patch', '/api/queues/{name}', { name, resourceId, body })}
      done={() => `Updated the configuration of ${name}.`}
      extra={
        queue.can.delete && (
          <button type="button" class="destroy" onClick={() => dialog.set(<DeleteQueue queue={queue} />)}>
            Delete queue
          </button>
        )
      }
    >
      <div class="columns">
        {DURATIONS.map(({ key, label, aws }) => (
          <Field label={label} hint={aws + managedSuffix(queue, aws)}>
            <DurationInput required initial={values[key]} set={seconds => set({ [key]: seconds ?? NaN })} />
          </Field>
        ))}
        <SizeField
          label={LABELS.maxMessageBytes}
          hint={'MaximumMessageSize' + managedSuffix(queue, 'MaximumMessageSize')}
          initial={values.maxMessageBytes ?? 0}
          set={maxMessageBytes => set({ maxMessageBytes })}
        />
      </div>
      <div class="columns">
        <Field label={LABELS.deadLetterQueue} hint={'RedrivePolicy' + managedSuffix(queue, 'RedrivePolicy')}>
          <QueuePicker
            empty="none"
            sameTypeAs={name}
            value={redrive?.deadLetterQueue ?? ''}
            set={deadLetterQueue =>
              set({ redrive: deadLetterQueue ? { deadLetterQueue, maxReceiveCount } : null })
            }
          />
        </Field>
        {redrive && (
          <Field label={LABELS.maxReceiveCount} hint="maxReceiveCount">
            <Input
              type="number"
              required
              min={1}
              value={Number.isNaN(maxReceiveCount) ? '' : maxReceiveCount}
              set={text => set({ redrive: { ...redrive, maxReceiveCount: parseFloat(text) } })}
            />
          </Field>
        )}
      </div>
      {!queue.isArchive && (
        <Checkbox
          checked={keepsDeleted}
          set={isOn => setTags({ ...tags, [ARCHIVE_TAG]: isOn ? archive : '' })}
        >
          Keep deleted messages in {archive}, so that they can be replayed
        </Checkbox>
      )}
      {queue.type === 'fifo' && (
        <Checkbox checked={!!values.contentBasedDedup} set={contentBasedDedup => set({ contentBasedDedup })}>
          Content-based deduplication: treat messages with the same body as duplicates
        </Checkbox>
      )}
      <MoreSettings
        queue={queue}
        attributes={attributes}
        setAttributes={setAttributes}
        encryption={encryption}
        setEncryption={setEncryption}
        tags={tags}
        setTags={setTags}
      />
      <Declared queue={queue} />
    </ActionDialog>
  )
}
