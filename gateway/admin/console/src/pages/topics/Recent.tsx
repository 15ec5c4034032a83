import { api, type Schema } from '../../api/client'
import { useLoad } from '../../api/useLoad'
import { attributesOf, bodyOf, editableOf } from '../../body/content'
import { shortenUUIDs } from '../../body/fields'
import { Close, Dialog } from '../../dialogs/Dialog'
import { Publish } from '../../dialogs/Publish'
import { BodyViews } from '../../parts/Body'
import { Search } from '../../parts/controls'
import { Time } from '../../parts/values'
import { Icon } from '../../parts/Icon'
import { LiveTable } from '../../parts/LiveTable'
import { ErrorMessage } from '../../parts/states'
import { dialog, keepsRecent } from '../../state/frame'
import { currentHref, param } from '../../state/route'
import { useStore } from '../../state/store'
import { pluralize, noMatch } from '../../text/format'
import { Attributes } from '../message/Attributes'
import { isFailedDelivery, Outcomes, summarizeOutcomes, matchingOutcomes } from './Outcomes'
import type { Topic } from './parts'

type Message = Schema['RecentMessage']

const INTERVAL_MS = 2000
const MAX_SHOWN = 200

const Columns = () => (
  <>
    <th class="time">Published</th>
    <th>Message</th>
    <th class="copies">{param('find') ? `Deliveries to “${param('find')}”` : 'Deliveries'}</th>
  </>
)

/** Returns a unique row key. The message ID is not enough, because a duplicate has the original's ID. */
const keyOf = ({ messageId, at, deduplicated }: Message) => messageId + at + deduplicated

/** Lists a topic's recent messages with their delivery results. */
export function Recent({ topic }: { topic: Topic }) {
  const { name, can } = topic
  const isKept = useStore(keepsRecent)
  const find = param('text') // the `find` parameter already filters the subscriptions
  const { data, error, phase } = useLoad(
    isKept && can.bodies && [name, find],
    signal => api('get', '/api/topics/{topic}/messages', { topic: name, query: { search: find }, signal }),
    { version: topic.rev, interval: () => INTERVAL_MS },
  )
  const isReading = !!useStore(dialog)
  return (
    <>
      <div class="bar above-4">
        <button onClick={() => dialog.set(<Publish previewOnly topic={topic} />)}>Test a message</button>
        <span class="soft grow">
          {!isKept
            ? 'To keep recent messages, start the server with --recent.'
            : can.bodies
              ? 'Open a message to see the result for each subscription.'
              : 'You need the queue:Peek permission to view recent messages.'}
        </span>
        {data && <Search name="text" label="Search by text or message ID" />}
      </div>
      <ErrorMessage error={error} />
      <LiveTable
        class="recent above-4"
        caption="Recent messages, newest first"
        head={() => <Columns />}
        rows={data?.messages ?? []}
        source={phase === 'done' && find}
        rowKey={keyOf}
        hold={isReading}
      >
        {rows => (
          <tbody>
            {rows.map(recent => (
              <Row topic={topic} recent={recent} />
            ))}
          </tbody>
        )}
      </LiveTable>
      {data && (
        <p class="soft above-2">
          {!data.messages.length && (find ? `No recent message ${noMatch(find)} ` : 'No recent messages. ')}
          This node keeps up to 20 messages in memory, with their results at the time of publishing.{' '}
          {data.otherNodes > 0 &&
            `Messages published through ${pluralize(data.otherNodes, 'other node')} are not shown.`}
        </p>
      )}
    </>
  )
}

function Row({ topic, recent }: { topic: Topic; recent: Message }) {
  const outcomes = matchingOutcomes(recent.outcomes)
  const preview = recent.summary ?? bodyOf(recent.message) ?? ''
  // Recent messages are kept only briefly, so they open in a dialog and have no URL.
  function open(event: MouseEvent) {
    event.preventDefault()
    dialog.set(<DeliveryResultsDialog topic={topic} recent={recent} />)
  }
  return (
    <tr>
      <td class="soft">
        <Time short at={recent.at} />
      </td>
      <td>
        <a class="row-link" href={currentHref({})} aria-haspopup="dialog" onClick={open}>
          <div class="mono cut">{shortenUUIDs(preview.slice(0, MAX_SHOWN)).trim() || 'blank'}</div>
        </a>
      </td>
      <td>
        {outcomes.some(isFailedDelivery) && <Icon name="dead" tone="dead" />} {summarizeOutcomes(outcomes)}
      </td>
    </tr>
  )
}

function DeliveryResultsDialog({ topic, recent }: { topic: Topic; recent: Message }) {
  const { messageId, message } = recent
  // The draft omits the deduplication ID, so that the copy is not dropped as a duplicate.
  const edit = (previewOnly: boolean) => () =>
    dialog.set(
      <Publish
        previewOnly={previewOnly}
        topic={topic}
        draft={{
          ...editableOf(message),
          subject: message.subject,
          structure: message.structure,
          groupId: message.groupId,
        }}
      />,
    )
  return (
    <Dialog title="Delivery results">
      <div>
        <p class="soft">
          Published at <Time at={recent.at} /> with message ID <code>{messageId}</code>
        </p>
        <Outcomes outcomes={recent.outcomes} />
      </div>
      <div>
        <BodyViews name={messageId} body={bodyOf(message) ?? ''} decoded={recent.decoded} />
        {(attributesOf(message).length > 0 || message.groupId) && <Attributes message={message} />}
      </div>
      <div class="bar">
        <button type="button" onClick={edit(true)}>
          Edit and test
        </button>
        {topic.can.publish && (
          <button type="button" onClick={edit(false)}>
            Publish again
          </button>
        )}
        <Close />
      </div>
    </Dialog>
  )
}
