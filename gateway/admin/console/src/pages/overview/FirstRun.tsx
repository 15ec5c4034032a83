import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useLoad } from '../../api/useLoad'
import { plainLines } from '../../body/lines'
import { openNewQueue } from '../../dialogs/Dialog'
import { Send } from '../../dialogs/Send'
import { Code } from '../../parts/Code'
import { ButtonTabs } from '../../parts/controls'
import { Copy } from '../../parts/Copy'
import { Time } from '../../parts/values'
import { PageHeader } from '../../parts/PageHeader'
import { Icon } from '../../parts/Icon'
import { dialog } from '../../state/frame'
import { href } from '../../state/route'
import { pluralize } from '../../text/format'
import { Caller, CallResponse } from '../calls/Call'
import { useCalls } from '../calls/useCalls'
import { LANGUAGES, snippet, type Language } from './snippets'

const SHOWN = 5

/** The welcome page, which replaces the overview while there are no queues. */
export function FirstRun({ server }: { server: Schema['Server'] }) {
  const [language, setLanguage] = useState<Language>('AWS CLI')
  const { can } = server
  const text = snippet(language, server)
  const calls = useCalls(can.operate && { limit: SHOWN }).data?.calls ?? []
  // Reload after each call, because a client may have created its queues in another region or account.
  const { data: latest = server } = useLoad(calls[0]?.id, signal => api('get', '/api/server', { signal }))
  const elsewhere = latest.namespaces.filter(
    n => n.queues && (n.region !== server.region || n.account !== server.account),
  )

  return (
    <div class="welcome">
      <PageHeader title="Send your first message" />
      <p class="soft above-2">
        Point any AWS SDK at this server, using {server.keys ? 'one of your access keys' : 'any credentials'}.
        Your queues will appear on this page.
        {!can.operate && ' Replace jobs with a queue name that your key may use.'}
      </p>
      {elsewhere.slice(0, SHOWN).map(({ region, account, queues }) => (
        <p class="note above-2">
          {pluralize(queues, 'queue is', 'queues are')} in{' '}
          <a href={href('/', { in: `${region},${account}` })}>
            {region}, {account}
          </a>
          .
        </p>
      ))}
      <div class="bar above-4">
        <ButtonTabs value={language} options={LANGUAGES} set={setLanguage} />
        <span class="push">
          <Copy showsLabel label="Copy" text={() => text} />
        </span>
      </div>
      <Code label={`First steps with ${language}`} lines={plainLines(text)} />
      {can.create && !server.attached && (
        <p class="bar above-4">
          <span class="soft">Or use the console:</span>
          <button onClick={openNewQueue}>Create queue</button>
          {can.send && (
            <button
              data-key="s"
              onClick={() =>
                dialog.set(
                  <Send createsQueue to={can.operate ? 'jobs' : ''} draft={{ body: 'resize image 17' }} />,
                )
              }
            >
              Send message
            </button>
          )}
        </p>
      )}
      {can.operate && (
        <ul class="entries above-12">
          {calls.map(call => (
            <li key={call.id}>
              <span class="soft">
                <Time at={call.at} />
              </span>{' '}
              {call.action} {call.queue ?? call.topic} by <Caller call={call} />
              <CallResponse call={call} />
            </li>
          ))}
          {calls.length === 0 && (
            <li class="soft">
              <Icon name="sent" /> Waiting for the first API call…
            </li>
          )}
        </ul>
      )}
    </div>
  )
}
