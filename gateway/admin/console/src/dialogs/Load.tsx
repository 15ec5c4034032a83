import { useState } from 'preact/hooks'
import { ApiError } from '../api/client'
import { Checkbox, Field, Input } from '../parts/controls'
import { FileButton } from '../parts/FileButton'
import { isFifo, QueuePicker } from '../parts/QueuePicker'
import { Loading } from '../parts/states'
import { useField } from '../state/unsaved'
import { formatInteger, pluralize } from '../text/format'
import { ActionDialog } from './ActionDialog'
import { Close, Dialog } from './Dialog'
import { Pass } from './loading'

const MAX_LISTED_LINES = 20

interface Props {
  isOpen: boolean
  to: string
  setTo(to: string): void
  file?: File
  setFile(file: File): void
  /** Returns to the Send dialog, which sends a chosen file as the body of one message. */
  back(): void
}

interface Boxes {
  file?: File
  queue?: string
  merge?: boolean
  force?: boolean
}

/** Sends the messages of a saved file. It checks the whole file first, so that a bad file changes nothing. */
export function Load({ isOpen, to, setTo, file, setFile, back }: Props) {
  const [toOwnQueues, setToOwnQueues] = useField(false)
  const queue = toOwnQueues ? '*' : to
  // A box appears once the server has refused a line, and holds only for that file and queue.
  const [boxes, setBoxes] = useState<Boxes>({})
  const { merge, force } = boxes.file === file && boxes.queue === queue ? boxes : ({} as Boxes)
  const setMerge = (merge: boolean) => setBoxes({ file, queue, merge, force })
  const setForce = (force: boolean) => setBoxes({ file, queue, merge, force })
  const [groupId, setGroupId] = useField('')
  // The count belongs to one file, and the Send dialog can choose another.
  const [skipped, setSkipped] = useField<{ file?: File; count: string }>({ count: '0' })
  const skip = skipped.file === file || !skipped.file ? skipped.count : '0'
  const setSkip = (count: string) => setSkipped({ file, count })
  const [status, setStatus] = useState<string>()

  const offersGroup = toOwnQueues || isFifo(to)
  const options = {
    queue,
    merge: !!merge,
    force,
    groupId: offersGroup ? groupId : undefined,
    skip: Number(skip),
  }
  const show = (verb: string) => (fraction: number) => setStatus(`${verb}… ${Math.floor(fraction * 100)}%`)

  async function check(file: File, signal: AbortSignal) {
    const pass = new Pass(options, true)
    try {
      await pass.run(file, signal, show('Checking'))
    } catch (error) {
      if (signal.aborted) return pass
      const code = error instanceof ApiError && error.code
      if (code === 'other_queue') setMerge(false)
      if (code === 'into_archive') setForce(false)
      const reason = code === 'outcome_unknown' ? 'The server did not respond.' : (error as Error).message
      throw new Error(`Nothing was sent. ${reason}`)
    }
    if (pass.isComplete && pass.done <= options.skip) {
      throw new Error(`Nothing was sent, because ${file.name} has ${pluralize(pass.done, 'message')}.`)
    }
    return pass
  }
  async function send(file: File, checked: Pass, signal: AbortSignal) {
    const pass = new Pass(options, false)
    // The result must not replace a dialog that the user has opened meanwhile.
    const report = (text: string) =>
      signal.aborted && document.querySelector('dialog') ? text : <Result text={text} pass={pass} />
    const resume = () => `To continue, load the file again and skip ${pluralize(pass.next, 'message')}.`
    try {
      await pass.run(file, signal, show('Sending'))
    } catch (error) {
      // Only the user can find out how much of a part arrived if its response is lost.
      const isUnknown =
        error instanceof ApiError && ['outcome_unknown', 'done_not_shown'].includes(error.code)
      const end = checked.partEnds.find(end => end > pass.next) ?? checked.done
      setSkip(isUnknown ? '' : String(pass.next))
      const before = pass.sent ? ` Before that: ${pass.summary}` : ''
      const text = `${(error as Error).message}${before} ${isUnknown ? describeUncertain(pass.next, end) : resume()}`
      if (signal.aborted) return report(text)
      throw new Error(`${text} ${describeUnreadable(pass)}`.trim())
    }
    if (!pass.isComplete) return report(`Stopped. ${pass.summary} ${resume()}`)
    return pass.unreadable.length ? report(pass.summary) : pass.summary
  }
  async function call(signal: AbortSignal) {
    if (!file) return
    try {
      const checked = await check(file, signal)
      return signal.aborted ? 'Stopped. Nothing was sent.' : await send(file, checked, signal)
    } finally {
      setStatus(undefined)
    }
  }

  if (!isOpen) return null
  return (
    <ActionDialog title="Load saved messages" button="Load" disabled={!file || !options.queue} call={call}>
      <p class="soft">
        Loads a JSON Lines export, the output of <code>aws sqs receive-message</code>, or Lambda's SQS events.
        A CSV file cannot be loaded. The messages get new IDs, so loading a file twice sends them twice.
      </p>
      <div class="bar loose">
        <p class="grow">{file ? `${file.name}, ${pluralize(file.size, 'byte')}` : 'No file is chosen.'}</p>
        <FileButton text="Choose a file" set={setFile} />
        {!status && (
          <button type="button" class="link" onClick={back}>
            {file ? 'Send it as one message' : 'Type a message'}
          </button>
        )}
      </div>
      <Checkbox checked={toOwnQueues} set={setToOwnQueues}>
        Return each message to the queue that the file names
      </Checkbox>
      {!toOwnQueues && (
        <Field label="Queue">
          <QueuePicker empty="Choose a queue" value={to} set={setTo} />
        </Field>
      )}
      {merge !== undefined && (
        <Checkbox checked={merge} set={setMerge}>
          Merge the messages of other queues into this queue
        </Checkbox>
      )}
      {force !== undefined && (
        <Checkbox checked={force} set={setForce}>
          Load messages into an archive
        </Checkbox>
      )}
      <div class="columns">
        {offersGroup && (
          <Field label="Message group ID for messages without one">
            <Input class="mono" value={groupId} set={setGroupId} />
          </Field>
        )}
        <Field label="Messages to skip">
          <Input type="number" required min={0} value={skip} set={setSkip} />
        </Field>
      </div>
      {status && <Loading text={status} />}
    </ActionDialog>
  )
}

const describeUncertain = (certain: number, end: number) =>
  `Messages ${formatInteger(certain + 1)} to ${formatInteger(end)} of the file may have been sent. ` +
  `Check the queue, and then skip ${formatInteger(certain)} if none of them arrived, or ${formatInteger(end)} if all did.`

function describeUnreadable({ unreadable }: Pass) {
  if (!unreadable.length) return ''
  const lines = unreadable.slice(0, MAX_LISTED_LINES).join(', ')
  const more = unreadable.length - MAX_LISTED_LINES
  return (
    `Left out ${pluralize(unreadable.length, 'message')} that could not be read when the file was saved, ` +
    `on ${unreadable.length === 1 ? 'line' : 'lines'} ${lines}${more > 0 ? ` and ${formatInteger(more)} more` : ''}.`
  )
}

/** Reports an incomplete load. A toast would disappear before the user has noted where to continue. */
function Result({ text, pass }: { text: string; pass: Pass }) {
  return (
    <Dialog title="Not all messages were loaded" class="slim">
      <p>
        {text} {describeUnreadable(pass)}
      </p>
      <div class="bar">
        <Close />
      </div>
    </Dialog>
  )
}
