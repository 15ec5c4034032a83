import { useState } from 'preact/hooks'
import { api, type Schema } from '../../api/client'
import { useAction } from '../../api/useAction'
import { ActionDialog } from '../../dialogs/ActionDialog'
import { SigningSecretDialog } from '../../dialogs/PushSubscription'
import { DeleteButton, Field, Input } from '../../parts/controls'
import { focusHeading } from '../../parts/focus'
import { ErrorMessage } from '../../parts/states'
import { dialog } from '../../state/frame'

type Channel = Schema['Channel']

export function Channels({ channels }: { channels: Channel[] }) {
  return (
    <section class="above-12">
      <div class="bar">
        <h2 class="grow">Notification channels</h2>
        <button onClick={() => dialog.set(<ChannelDialog channels={channels} />)}>Create channel</button>
      </div>
      {channels.length > 0 ? (
        <ul class="entries alarms">
          {channels.map(channel => (
            <Row key={channel.name} channel={channel} />
          ))}
        </ul>
      ) : (
        <p class="soft">
          A channel is a webhook (for example, in Slack) or a topic that receives alarm notifications.
        </p>
      )}
    </section>
  )
}

function Row({ channel }: { channel: Channel }) {
  const { name, state, address, notice, owner } = channel
  const { run, error } = useAction()
  const test = () =>
    run(async () => {
      const { error, warning } = await api('post', '/api/channels/{channel}/test', { channel: name })
      if (error) throw new Error(`The test notification failed: ${error}.`)
      if (warning)
        throw new Error('The test notification arrived, but alarms will not while the channel is paused.')
      return `The test notification reached ${name}.`
    })
  const remove = () =>
    run(async () => {
      await api('delete', '/api/channels/{channel}', { channel: name })
      focusHeading()
      return `Deleted the channel ${name}.`
    })

  return (
    <li>
      <b class="name">{name}</b>
      <p class={notice ? 'dead' : 'soft'}>{state === 'ok' ? 'OK' : state}</p>
      <div>
        <p>
          {address} {owner && <span class="soft">Declared in {owner}.</span>}
        </p>
        {notice && <p class="above-1">{notice.text}</p>}
        <ErrorMessage error={error} />
      </div>
      <div class="bar" role="group" aria-label={name}>
        <button class="link" onClick={test}>
          Send test
        </button>
        <button class="link" onClick={() => dialog.set(<ChannelDialog channels={[channel]} name={name} />)}>
          Edit
        </button>
        <DeleteButton small onDelete={remove} />
      </div>
    </li>
  )
}

/**
 * Creates a notification channel, or changes the destination of the named channel. The URL field starts
 * empty, because the server never returns a webhook's full URL.
 */
function ChannelDialog({ channels, name: given = '' }: { channels: Channel[]; name?: string }) {
  const [name, setName] = useState(given)
  const [to, setTo] = useState('')
  const isTaken = channels.some(other => other.name === name)

  async function save() {
    const body = /[:/]/.test(to) ? { url: to } : { topic: to }
    const { signingSecret } = await api('put', '/api/channels/{channel}', { channel: name, body })
    return signingSecret ? <SigningSecretDialog secret={signingSecret} /> : `Saved the channel ${name}.`
  }

  return (
    <ActionDialog
      title={given ? `Edit channel ${given}` : 'Create channel'}
      class="slim"
      button={isTaken ? `Update ${name}` : 'Create channel'}
      call={save}
    >
      {!given && (
        <Field label="Name">
          <Input
            required
            maxLength={64}
            placeholder="Letters, digits, hyphens and underscores"
            value={name}
            set={setName}
          />
        </Field>
      )}
      <Field label="Webhook URL or topic name">
        <Input required value={to} set={text => setTo(text.trim())} />
      </Field>
    </ActionDialog>
  )
}
