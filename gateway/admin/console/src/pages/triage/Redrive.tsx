import { useEffect } from 'preact/hooks'
import { action, warningCodes } from '../../api/action'
import type { Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { useIsFresh } from '../../api/useIsFresh'
import { fieldsOf, previewOf } from '../../body/fields'
import { actAtOnce, ActionDialog } from '../../dialogs/ActionDialog'
import { Checkbox, Field, Select } from '../../parts/controls'
import { isFifo, QueuePicker } from '../../parts/QueuePicker'
import { ErrorMessage, SearchProgress } from '../../parts/states'
import { dialog } from '../../state/frame'
import { route, setInput, useInput } from '../../state/route'
import { useUnsaved } from '../../state/unsaved'
import { isSame } from '../../text/changes'
import { formatAge, pluralize, formatInteger, summarizeNames } from '../../text/format'
import type { Queue } from '../queue/queue'
import type { Row } from '../queue/useMessages'
import { ENDS } from './ArchiveRange'
import { countOf, DeleteSelected } from './DeleteSelected'
import { assignmentOf, Changes, lacksField, NO_CHANGE, type Change } from './Changes'
import { DryRun } from './DryRun'
import { Trial, useTrial } from './Trial'
import { selectionRequest, useDryRun, type MessageSelection, type Plan } from './useDryRun'

const RATES = [1, 10, 50, 500]
const DEFAULT_RATE = 50

interface Form {
  to?: string
  rate?: number
  changes?: Change[]
  reorder?: boolean
}

const LABELS = {
  destination: 'Destination',
  maxMessagesPerSecond: 'Rate',
  '--after': ENDS.arrivedFrom,
  '--before': ENDS.arrivedBefore,
}

/** Registers the redrive's input. It outlasts the form, through other selections and the queue's other views. */
export function useUnsavedRedrive() {
  const [form, setForm] = useInput<Form>('redrive')
  const { changes = [], ...choices } = form ?? {}
  const isChanged =
    changes.some(change => !isSame(change, NO_CHANGE)) ||
    Object.values(choices).some(choice => choice || choice === 0)
  // A trial has submitted the input, and Back returns to it from the trial's queue.
  const [tried] = useInput<Form>('tried')
  useUnsaved(isChanged && !isSame(form, tried), () => setForm(), 'page')
}

interface Props {
  queue: Queue
  chosen: MessageSelection
  /** One of the selected messages, from which the editable fields are taken. */
  sample?: Row
  /** Receives the number of messages that the dry run matched. */
  onCount(matched?: number): void
  onDone(): void
}

export function Redrive({ queue, chosen, sample, onCount, onDone }: Props) {
  const { name, resourceId } = queue
  const [form, setForm] = useInput<Form>('redrive')
  // A full archive drops the messages that wait for a slow replay.
  const defaultRate = queue.isArchive ? 0 : DEFAULT_RATE
  const { to = '', rate = defaultRate, changes: edited, reorder = false } = form ?? {}
  const edit = (change: Form) => setForm({ ...form, ...change })
  const { run, error } = useAction()

  // Preselect the field that the messages were filtered by, because it most likely needs the change.
  const fields = [...fieldsOf(previewOf(sample))]
  const where = route.get().params.getAll('where')
  const [suspect = ''] = fields.find(field => where.includes(field.join('='))) ?? []
  const changes = edited ?? [{ ...NO_CHANGE, path: suspect }]
  const assignments = changes.map(assignmentOf).filter(Boolean)

  const request = {
    ...selectionRequest(chosen),
    destination: to || undefined,
    set: assignments.length ? assignments : undefined,
    reorder: reorder || undefined,
  }
  const hasSources = queue.isDeadLetterQueue || queue.isArchive
  const lacksRange = queue.isArchive && !chosen.sequences && !(chosen.arrivedFrom && chosen.arrivedBefore)
  const hasTarget = (to || hasSources) && !lacksRange
  const dryRun = useDryRun(queue, hasTarget ? request : undefined)
  const plan =
    hasTarget && dryRun.phase !== 'partial' && dryRun.phase !== 'stopped' ? dryRun.current : undefined
  const n = plan?.count ?? 0
  // A loss is left for a dialog, because the button confirms only the redrive.
  const accept = warningCodes(plan?.effects.filter(effect => !effect.loss) ?? [])
  const isFresh = useIsFresh(accept)
  const isReady = dryRun.phase === 'done' && n > 0 && !isFresh && !changes.some(lacksField)
  const trial = useTrial(JSON.stringify([resourceId, request]))
  const wasDeleted = trial.task?.outcome === 'deleted'
  const matched = plan?.matched
  useEffect(() => {
    onCount(matched)
    return () => onCount()
  }, [matched])

  // A trial must not overtake its group, so a FIFO queue may have no message to try.
  const trialRun = useDryRun(queue, isFifo(name) && n > 0 ? { ...request, first: true } : undefined)
  const noTrial = !trial.isOpen && !wasDeleted && trialRun.error

  // A deletion does not use the form's input, so only a redrive clears it.
  function deselect() {
    trial.forget()
    onDone()
  }
  function finish() {
    setForm()
    setInput('tried', undefined)
    deselect()
  }

  // Only messages that the dry run saw are affected. Later arrivals stay.
  function post(how: Schema['Redrive'], done: (result: Plan) => string) {
    if (!plan || !isReady) return
    const body = { ...request, ...how, until: plan.until, expect: n, accept }
    const plain = action('post', '/api/queues/{name}/redrive', { name, resourceId, body })
    // The dry run has covered the whole queue, even if the real request cannot.
    const send: typeof plain.send = (consent, signal) =>
      plain.send({ ...consent, accept: [...(consent.accept ?? accept), 'incomplete'] }, signal)
    const redrive = { ...plain, send }
    const title = `Redrive from ${name}?`
    if (how.first || !plan.effects.some(effect => effect.loss)) {
      run(() => actAtOnce(title, 'Redrive', redrive, done))
      return
    }

    // The server checks only the start of a long queue, so only the whole dry run is sure to have the loss.
    const previewed = { ...redrive, preview: () => Promise.resolve(plan) }
    dialog.set(
      <ActionDialog once title={title} class="slim" button="Redrive" action={previewed} done={done} />,
    )
  }
  function tryOne() {
    const at = Date.now()
    post({ first: true }, ({ task }) => {
      if (!task) return 'None of the selected messages could be sent.'
      trial.follow(task, at)
      setInput('tried', form)
      return ''
    })
  }
  const redrive = () =>
    post({ maxMessagesPerSecond: rate || undefined }, done => {
      finish()
      const names = plan?.targets.map(target => target.queue) ?? []
      const where = summarizeNames(names, 2)
      return done.task
        ? `Redriving ${pluralize(n, 'message')} to ${where}.`
        : `Redrove ${countOf(done.count, n)} to ${where}.`
    })
  function nextStep() {
    if (wasDeleted && plan?.count === 0) return { text: 'Done', act: finish, enabled: true }
    if (wasDeleted) return { text: `Redrive the other ${formatInteger(n)}`, act: redrive, enabled: isReady }
    if (noTrial) return { text: `Redrive ${formatInteger(n)}`, act: redrive, enabled: isReady }
    const text = trial.task && !trial.isOpen ? 'Try another' : 'Try one first'
    return { text, act: tryOne, enabled: isReady && !trial.isOpen }
  }
  const main = nextStep()
  const speeds = RATES.map(
    rate =>
      [String(rate), `${rate} per second${n ? `, takes ${formatAge(Math.ceil(n / rate))}` : ''}`] as const,
  )

  return (
    <>
      <h2>Redrive {plan && formatInteger(n)}</h2>
      {queue.can.bodies && (
        <Field label="Destination">
          <QueuePicker
            empty={hasSources ? 'Source queues' : 'Choose a queue'}
            sameTypeAs={name}
            value={to}
            set={to => edit({ to })}
          />
        </Field>
      )}
      {queue.can.bodies && (
        <Changes changes={changes} paths={fields.map(([path]) => path)} set={changes => edit({ changes })} />
      )}
      <Field label="Rate">
        <Select
          value={String(rate)}
          options={[...speeds, ['0', 'as fast as possible']]}
          set={rate => edit({ rate: Number(rate) === defaultRate ? undefined : Number(rate) })}
        />
      </Field>
      {isFifo(name) && (
        <Checkbox checked={reorder} set={reorder => edit({ reorder })}>
          Allow messages to change their order in a group
        </Checkbox>
      )}
      {lacksRange && (
        <p class="note above-2">Choose both ends of the time range, or select single messages.</p>
      )}
      {hasTarget && <SearchProgress search={dryRun} found={dryRun.data?.matched} labels={LABELS} />}
      {plan && (plan.matched > 0 || !trial.task) && <DryRun plan={plan} tried={!!trial.task} />}
      <ul aria-live="polite">{trial.task && <Trial task={trial.task} />}</ul>
      {noTrial && <p class="note calm above-2">{noTrial.message}</p>}
      <ErrorMessage error={error ?? trial.error} labels={LABELS} />
      <div class="bar above-4">
        <button
          class="main"
          data-key="r"
          aria-disabled={!main.enabled}
          onClick={main.enabled ? main.act : undefined}
        >
          {main.text}
        </button>
        {!wasDeleted && !noTrial && (
          <button aria-disabled={!isReady} onClick={redrive}>
            Redrive {plan && formatInteger(n)}
          </button>
        )}
        <button
          class="destroy push"
          onClick={() => dialog.set(<DeleteSelected queue={queue} chosen={chosen} onDone={deselect} />)}
        >
          Delete
        </button>
      </div>
    </>
  )
}
