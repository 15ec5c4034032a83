import { action } from '../../api/action'
import { api, type Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { POLL, useLoad } from '../../api/useLoad'
import { actAtOnce } from '../../dialogs/ActionDialog'
import { DetachUpstream } from '../../dialogs/DetachUpstream'
import { SetUpstream } from '../../dialogs/SetUpstream'
import { SwitchStage } from '../../dialogs/SwitchStage'
import { DetailList } from '../../parts/DetailList'
import { Age, Count, Time } from '../../parts/values'
import { ErrorMessage } from '../../parts/states'
import { dialog } from '../../state/frame'
import { pluralize } from '../../text/format'
import { Address } from './Address'
import type { Queue } from './queue'

/** The sidebar section with a queue's upstream SQS queue and its migration progress. */
export function Upstream({ queue: { name, resourceId, stage, can } }: { queue: Queue }) {
  const { data: upstream, error } = useLoad(
    [name, stage],
    signal => api('get', '/api/queues/{name}/upstream', { name, signal }),
    POLL,
  )
  const { run, error: actionError } = useAction()
  const canChange = can.operate && can.configure
  const resume = () =>
    run(() =>
      actAtOnce(
        `Resume the upstream of ${name}`,
        'Resume',
        action('post', '/api/queues/{name}/upstream/resume', { name, resourceId, body: {} }),
        () => `Resumed the upstream of ${name}.`,
      ),
    )

  return (
    <section class="upstream">
      <div class="bar">
        <h2 class="grow">Upstream</h2>
        {canChange && upstream && (
          <button
            class="link"
            onClick={() => dialog.set(<SwitchStage upstream={upstream} resourceId={resourceId} />)}
          >
            Switch…
          </button>
        )}
      </div>
      {upstream && <UpstreamStatus upstream={upstream} />}
      {upstream?.paused && (
        <div class="note above-2 remedies">
          <p>The upstream was paused because the data was copied or restored.</p>
          {canChange && <button onClick={resume}>Resume</button>}
        </div>
      )}
      {canChange && upstream && !upstream.attached && (
        <p class="bar loose above-1">
          <button
            class="link soft"
            onClick={() =>
              dialog.set(<SetUpstream queue={name} resourceId={resourceId} existing={upstream} />)
            }
          >
            Edit credentials
          </button>
          <button
            class="link soft"
            onClick={() => dialog.set(<DetachUpstream upstream={upstream} resourceId={resourceId} />)}
          >
            Detach upstream
          </button>
        </p>
      )}
      <ErrorMessage error={actionError ?? error} />
    </section>
  )
}

function UpstreamStatus({ upstream }: { upstream: Schema['Upstream'] }) {
  const { stage, target, upstreamMessages, otherSender, otherSent, error, waitsFor, waitsUntil } = upstream
  // Direct senders are detected only in pulled messages, and the proxy stage does not pull.
  const noOtherSender = stage === 'proxy' ? 'unknown in proxy' : 'none detected'
  return (
    <>
      <Address kind="upstream URL" text={upstream.url} />
      <DetailList
        of={{
          Stage: stage === target ? stage : `${stage}, switching to ${target}`,
          'Local messages': <Count n={upstream.localMessages} />,
          'Upstream messages': upstreamMessages === undefined ? 'unknown' : <Count n={upstreamMessages} />,
          'Pulled, avg per minute': <Count n={upstream.pulled} />,
          'Direct senders': (
            <>
              {otherSender || noOtherSender}
              {otherSent && (
                <>
                  , <Age at={otherSent} /> ago
                </>
              )}
            </>
          ),
        }}
      />
      {error && <p class="note bad above-2">Calls to the upstream are failing: {error}.</p>}
      {waitsFor && (
        <p class="note calm above-2">
          The switch is waiting for {waitsFor}
          {waitsUntil && (
            <>
              , until <Time at={waitsUntil} /> or later
            </>
          )}
          .
        </p>
      )}
    </>
  )
}

/** Says what every view of a queue omits during its migration. */
export function UpstreamNote({ queue: { stage, upstreamMessages, upstreamUncounted } }: { queue: Queue }) {
  if (stage !== 'proxy' && !upstreamMessages && !upstreamUncounted) return null
  return (
    <p class="note calm below-4">
      {upstreamUncounted && 'The upstream has not reported its messages, so the counts omit them. '}
      {!!upstreamMessages &&
        `The counts include ${pluralize(upstreamMessages, 'message')} in the upstream, which cannot be listed or searched. `}
      {stage === 'proxy' && 'Charts and Recent omit the messages that pass through the upstream.'}
    </p>
  )
}
