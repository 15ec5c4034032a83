import { useState } from 'preact/hooks'
import { api, type Schema } from '../api/client'
import { useLoad } from '../api/useLoad'
import { Checkbox, Field, Input, Select } from '../parts/controls'
import { ActionDialog } from './ActionDialog'
import { STAGES } from './SwitchStage'

/** Attaches an upstream SQS queue to a local queue, or edits the profile and region of an existing upstream. */
export function SetUpstream({ queue: name, existing }: { queue: string; existing?: Schema['Upstream'] }) {
  const [form, setForm] = useState({
    url: existing?.url ?? '',
    profile: existing?.profile ?? '',
    region: existing?.region ?? '',
  })
  const [stage, setStage] = useState<Schema['TargetStage']>('proxy')
  const [confirmed, setConfirmed] = useState(false)
  const { data: server } = useLoad('server', signal => api('get', '/api/server', { signal }))
  const needsConfirmation = !existing && server?.keys !== false
  const edit = (change: Partial<typeof form>) => setForm({ ...form, ...change })
  async function save() {
    await api('put', '/api/queues/{name}/upstream', { name, body: existing ? form : { ...form, stage } })
    return existing
      ? `Updated the upstream of ${name}.`
      : `Attached an upstream to ${name} in the ${stage} stage.`
  }
  return (
    <ActionDialog
      title={`Upstream of ${name}`}
      button={existing ? 'Save' : 'Attach upstream'}
      disabled={needsConfirmation && !confirmed}
      call={save}
    >
      <p>
        An upstream is the SQS queue that you are migrating from. The server calls it with its own AWS
        credentials.
      </p>
      <Field label="Queue URL">
        <Input
          required
          type="url"
          readOnly={!!existing}
          placeholder={`https://sqs.eu-west-1.amazonaws.com/123456789012/${name}`}
          value={form.url}
          set={url => edit({ url })}
        />
      </Field>
      <div class="columns">
        <Field label="AWS profile">
          <Input placeholder="Default credentials" value={form.profile} set={profile => edit({ profile })} />
        </Field>
        <Field label="Region">
          <Input placeholder="Taken from the URL" value={form.region} set={region => edit({ region })} />
        </Field>
      </div>
      {!existing && (
        <Field label="Initial stage">
          <Select
            value={stage}
            options={STAGES.map(([stage, meaning]) => [stage, `${stage}: ${meaning}`] as const)}
            set={setStage}
          />
        </Field>
      )}
      {stage !== 'proxy' && (
        <p class="note">The server immediately starts moving messages out of the upstream queue.</p>
      )}
      {needsConfirmation && (
        <>
          <p class="note">
            The upstream's policy does not apply to this server's callers, because AWS sees only the server's
            credentials. Restrict them in the local queue's policy or the keys file.
          </p>
          <Checkbox checked={confirmed} set={setConfirmed}>
            Attach without the upstream's policy
          </Checkbox>
        </>
      )}
    </ActionDialog>
  )
}
