import { useEffect, useRef } from 'preact/hooks'
import { action } from '../../api/action'
import type { Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { actAtOnce } from '../../dialogs/ActionDialog'
import { Send } from '../../dialogs/Send'
import { draftOf } from '../../dialogs/sending'
import { Body } from '../../parts/Body'
import { DeleteButton } from '../../parts/controls'
import { QueueLink, Time } from '../../parts/values'
import { Icon } from '../../parts/Icon'
import { ErrorMessage } from '../../parts/states'
import { dialog } from '../../state/frame'
import { href, queuePath } from '../../state/route'
import { pluralize, summarizeNames } from '../../text/format'
import { LastError } from '../message/LastError'
import { useMessage } from '../message/useMessage'
import type { Queue } from '../queue/queue'

interface Props {
  queue: Queue
  id: string
  /** True if the user opened this message, and false if it is shown by default as the newest message. */
  opened: boolean
  close(): void
  choose?(): void
}

/** The panel beside the triage list that shows a dead letter's body, last error and actions. */
export function MessagePanel({ queue, id, opened, close, choose }: Props) {
  const { name, resourceId, can } = queue
  const { message, gone, error } = useMessage(queue, id)
  const removal = useAction()
  const top = useRef<HTMLDivElement>(null)
  useEffect(() => void (opened && top.current?.scrollIntoView({ block: 'nearest' })), [id, opened])

  function remove(sequence: string) {
    const request = action('delete', '/api/queues/{name}/messages/{sequence}', { name, resourceId, sequence })
    removal.run(() =>
      actAtOnce('Delete the message?', 'Delete', request, () => {
        close()
        return 'Deleted the message.'
      }),
    )
  }
  const edit = (letter: Schema['Message']) =>
    dialog.set(
      <Send
        to={letter.deadLetterSourceName ?? ''}
        draft={draftOf(letter)}
        replaces={{ name, resourceId, sequence: letter.sequence }}
        payload={letter.payload}
        onSent={close}
      />,
    )

  return (
    <>
      <div class="line" ref={top}>
        <h2 class="mono grow">{message?.messageId ?? `Message ${id}`}</h2>
        {opened && (
          <button class="plain" data-key="Escape" aria-label="Close" onClick={close}>
            <Icon name="close" />
          </button>
        )}
      </div>
      {gone && <p class="above-1">This message is no longer in {name}.</p>}
      {message && !gone && (
        <>
          <p class="soft above-1 below-4">
            <DeliverySummary message={message} />{' '}
            <a href={href(queuePath(name, message.sequence), { order: 'newest' })}>View timeline</a>
          </p>
          {message.events.some(event => event.ended === 'deleted_late') && (
            <p class="note below-4">
              A consumer's delete arrived after the visibility timeout, so this message may already have been
              processed. Check that before you redrive it.
            </p>
          )}
          <LastError text={message.lastError} />
          <Body queue={name} message={message} />
          {can.edit && (
            <div class="bar above-4">
              {choose && <button onClick={choose}>Select</button>}
              {can.bodies && !message.largeBody && !message.unreadable && (
                <button onClick={() => edit(message)}>Edit and redrive</button>
              )}
              <span class="push">
                <DeleteButton key={message.messageId} onDelete={() => remove(message.sequence)} />
              </span>
            </div>
          )}
        </>
      )}
      <ErrorMessage error={removal.error ?? error} />
    </>
  )
}

function DeliverySummary({
  message: { deadLetterSourceName, sentAt, receiveCount, events },
}: {
  message: Schema['Message']
}) {
  const consumers = [...new Set(events.flatMap(event => (event.what === 'received' && event.who) || []))]
  return (
    <>
      Sent{' '}
      {deadLetterSourceName && (
        <>
          to <QueueLink name={deadLetterSourceName} />
        </>
      )}{' '}
      at <Time at={sentAt} />.
      {receiveCount > 0 &&
        ` Received ${pluralize(receiveCount, 'time')}${consumers.length ? ` by ${summarizeNames(consumers)}` : ''}.`}
    </>
  )
}
