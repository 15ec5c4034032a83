import { Cancel, Dialog } from '../../dialogs/Dialog'
import { Send } from '../../dialogs/Send'
import { draftOf } from '../../dialogs/sending'
import { dialog } from '../../state/frame'
import type { Row } from './Outcome'

/** Opens the send dialog with a copy of a message. It first warns if the message's outcome is not known. */
export function openSendAgain(
  queue: string,
  message: Parameters<typeof draftOf>[0],
  outcome?: Row['outcome'],
): void {
  const send = (): void => dialog.set(<Send to={queue} draft={draftOf(message)} />)
  if (outcome !== 'gone' && outcome !== 'unknown') return send()

  dialog.set(
    <Dialog title="Send this message again?" onSubmit={send}>
      <p>
        This node does not know what happened to the message. It may have been processed, dead-lettered or
        redriven, so a copy may be processed a second time.
      </p>
      <div class="bar">
        <Cancel />
        <button type="submit">Continue</button>
      </div>
    </Dialog>,
  )
}
