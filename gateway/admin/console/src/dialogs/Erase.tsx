// The dialog that deletes the matching messages of several queues.

import { useRef, useState } from 'preact/hooks'
import { action, type Action } from '../api/action'
import { urlOf, type Schema } from '../api/client'
import { downloadAndCount } from '../api/download'
import { forgetSends } from '../pages/queue/useTail'
import { Checkbox } from '../parts/controls'
import { Finding, Loading } from '../parts/states'
import { href, queuePath, setInput } from '../state/route'
import { formatInteger, pluralize } from '../text/format'
import { ActionDialog } from './ActionDialog'
import { ConfirmName } from './Delete'
import { Close, closeDialog, Dialog } from './Dialog'

type Erasure = Schema['Erasure']

export function Erase({ queues, where }: { queues: string; where: string[] }) {
  const [plan, setPlan] = useState<Erasure>()
  const [progress, setProgress] = useState('')
  // The purpose is often that no copy remains, so there is no download by default.
  const [save, setSave] = useState(false)
  const [typed, setTyped] = useState('')
  const saved = useRef(0)

  const part = (more: Partial<Schema['Erase']>) =>
    action('post', '/api/erase', { body: { queues, where, ...more } })
  const erasure: Action<Erasure> = {
    ...part({}),
    async preview(_, signal) {
      for (let after: string | undefined; ;) {
        const found = (await part({ after }).preview(undefined, signal)) as Erasure
        after = found.next
        setProgress(after ? `Searching. ${formatInteger(found.scanned)} searched…` : '')
        if (after) continue
        setPlan(found)
        return found
      }
    },
    async send(consent, signal) {
      saved.current = 0
      if (save) {
        const url = urlOf('/api/messages.jsonl', { query: { queues, where, complete: true, archives: true } })
        saved.current = await downloadAndCount(url, 'messages.jsonl', signal)
      }
      signal?.throwIfAborted()

      // A request is short, and ignores the signal so that its counts are known.
      const erase = (more: Partial<Schema['Erase']>) =>
        part({ ...more, confirm: typed })
          .send(consent)
          .finally(() => forgetSends())
      let done = await erase({ plan: plan?.plan })
      while (done.next && !signal?.aborted) {
        setProgress(`${formatInteger(done.messages)} deleted…`)
        done = await erase({ after: done.next })
      }
      return done
    },
  }

  function finish({ messages, recent, remaining, next }: Erasure) {
    setInput('search', undefined) // the history must not keep the erased value
    if (next) return `Stopped after deleting ${pluralize(messages, 'message')}.`
    let text = `Deleted ${pluralize(messages, 'message')}, and removed ${formatInteger(recent)} from Recent.`
    // The download includes the matches in flight, because they may become visible before the deletion.
    if (saved.current > messages) {
      text += ` The download also contains ${pluralize(saved.current - messages, 'message')} that this did not delete. Loading the whole file would create duplicates.`
    }
    return remaining.length ? <Remaining text={text} reasons={remaining} /> : text
  }

  // An erasure that removes nothing can run too, because only its check rules out a match that has moved.
  return (
    <ActionDialog
      title={`Erase the messages with ${where.join(' and ')}?`}
      button={plan?.messages ? `Erase ${pluralize(plan.messages, 'message')}` : 'Erase'}
      destroys
      disabled={!plan || typed !== queues}
      action={erasure}
      once
      done={finish}
    >
      {plan?.inFlight?.map(({ queue, sequence }) => (
        <p class="note">
          A match in flight cannot be erased.{' '}
          <a href={href(queuePath(queue, sequence))} onClick={closeDialog}>
            View message {sequence} in {queue}
          </a>
        </p>
      ))}
      <Checkbox checked={save} set={setSave}>
        Download the messages first
      </Checkbox>
      <ConfirmName name={queues} value={typed} set={setTyped} />
      {progress && <Loading text={progress} />}
    </ActionDialog>
  )
}

const Remaining = ({ text, reasons }: { text: string; reasons: string[] }) => (
  <Dialog title="Not everything was erased">
    <p>{text}</p>
    <ul>
      {reasons.map(reason => (
        <Finding warning>{reason}</Finding>
      ))}
    </ul>
    <div class="bar">
      <Close />
    </div>
  </Dialog>
)
