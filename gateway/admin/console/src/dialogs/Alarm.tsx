import { useRef } from 'preact/hooks'
import { action } from '../api/action'
import { api, type Schema } from '../api/client'
import {
  defaultRule,
  suggestAlarmName,
  isSum,
  labelCondition,
  METRIC_LABELS,
  type Metric,
  type Rule,
} from '../pages/alarms/rule'
import { Checkbox, Field, Input, Select } from '../parts/controls'
import { DurationInput } from '../parts/DurationInput'
import { NumberInput } from '../parts/NumberInput'
import { showToast } from '../state/frame'
import { useField } from '../state/unsaved'
import { ActionDialog } from './ActionDialog'
import { WhenLoaded } from './Dialog'
import { SigningSecretDialog } from './PushSubscription'
import { useEdit } from './useEdit'

interface Props {
  /** A queue's name, in which * stands for any characters. */
  queue?: string
  /** The initially selected metric. By default the alarm watches for any problem. */
  metric?: Metric
  /** The alarm to edit. If undefined, the dialog creates an alarm. */
  alarm?: Schema['Alarm']
}

const titleOf = (alarm?: Schema['Alarm']) => (alarm ? `Edit alarm ${alarm.name}` : 'Create alarm')

const LABELS = {
  ...METRIC_LABELS,
  trigger: 'Condition',
  metric: 'Metric',
  notices: 'Notices',
  above: 'Greater than',
  below: 'Lower than',
  queues: 'Queue name',
  notify: 'Notify',
}

/** Creates or changes an alarm. */
export const AlarmDialog = (props: Props) => (
  <WhenLoaded title={titleOf(props.alarm)} load={signal => api('get', '/api/alarms', { signal })}>
    {list => <AlarmForm {...props} list={list} />}
  </WhenLoaded>
)

const AGE = 'ApproximateAgeOfOldestMessage'

type Side = 'above' | 'below'

function thresholdOf({ above, below }: Rule): [Side, number] | undefined {
  if (below !== undefined) return ['below', below]
  return above === undefined ? undefined : ['above', above]
}

const periodLabel = ({ metric }: Rule) => (isSum(metric) ? 'Period' : 'For at least')

/** Returns a rule in the shape of an edit. */
const editOf = ({ queues = '', metric, notices, above, below, forSeconds = 0, notify = [] }: Rule) => ({
  queues,
  trigger: { metric, notices, above, below } as Rule,
  forSeconds,
  notify,
})

function saved({ name, condition, warning, channel, test }: Schema['SavedAlarm']) {
  const outcome = warning ?? `Saved the alarm ${name}. Condition: ${labelCondition(condition)}.`
  if (!channel) return outcome
  showToast(
    `${outcome} The test notification ${test?.error ? `failed: ${test.error}` : 'reached the webhook'}.`,
  )
  return <SigningSecretDialog secret={channel.signingSecret} />
}

function AlarmForm({ queue, metric, alarm, list }: Props & { list: Schema['AlarmList'] }) {
  const { alarms, channels, can } = list
  // An operator's alarm must not report to a team's channel by default.
  const ownChannels = channels.filter(c => !(can.operate && c.team))
  const opened = editOf(
    alarm ?? { ...defaultRule(metric), queues: queue, notify: ownChannels.slice(0, 1).map(c => c.name) },
  )
  const { values, set, changes, shown, was, merge } = useEdit(opened)
  const rule: Rule = { ...values.trigger, forSeconds: values.forSeconds ?? 0 }
  const queues = values.queues ?? ''
  const notify = values.notify ?? []
  const [url, setURL] = useField('')
  const [typedName, setTypedName] = useField(alarm?.name ?? '')
  const taken = alarms.map(other => other.name)
  const name = typedName || suggestAlarmName(queues, rule.metric, taken)

  // A team may use only names like those of its queues, as the alarm's name is.
  const channel = url ? { name: can.operate ? 'webhook' : name, url } : undefined
  const implied = {
    ...(rule.metric && !queues && { queues: '*' }),
    ...(channel && { notify: [channel.name], channel }),
  }
  const request = alarm
    ? action('patch', '/api/alarms/{alarm}', {
        alarm: name,
        resourceId: alarm.resourceId,
        body: { ...changes, ...implied, was },
      })
    : action('put', '/api/alarms/{alarm}', {
        alarm: name,
        body: { ...rule, queues: queues || undefined, notify, ...implied },
      })

  const everything = rule.metric ? 'All queues' : 'All resources and the server'

  // Another metric suggests a threshold and a period only where none was typed or saved.
  const given = useRef({ threshold: alarm && thresholdOf(alarm), period: alarm && opened.forSeconds }).current
  function setMetric(metric?: Metric) {
    const suggested = defaultRule(metric)
    const [side, n] = given.threshold ?? thresholdOf(suggested) ?? []
    const notices = shown.trigger.notices ?? suggested.notices
    set({
      trigger: metric ? { metric, [metric === AGE ? 'above' : side!]: n } : { notices },
      forSeconds: given.period ?? suggested.forSeconds ?? 0,
    })
  }
  function setThreshold(side: Side, n = NaN) {
    given.threshold = [side, n]
    set({ trigger: { metric: rule.metric, [side]: n } })
  }
  function setPeriod(forSeconds = 0) {
    given.period = forSeconds
    set({ forSeconds })
  }
  function choose(channel: string, chosen: boolean) {
    const inSavedOrder = [...new Set([...(shown.notify ?? []), ...notify, channel])]
    set({ notify: inSavedOrder.filter(other => (other === channel ? chosen : notify.includes(other))) })
  }

  return (
    <ActionDialog
      title={titleOf(alarm)}
      class="slim"
      button={alarm ? `Update ${name}` : 'Create alarm'}
      action={(can.operate || !!queues) && request}
      labels={{ ...LABELS, for: periodLabel(rule), forSeconds: periodLabel(rule) }}
      merge={merge}
      done={saved}
    >
      <Field label="Metric">
        <Select
          value={rule.metric ?? 'notices'}
          options={Object.entries(METRIC_LABELS)}
          set={chosen => setMetric(chosen === 'notices' ? undefined : (chosen as Metric))}
        />
      </Field>
      <ConditionFields rule={rule} setThreshold={setThreshold} setPeriod={setPeriod} />
      <Field label="Queue name (* is a wildcard)">
        <Input
          required={!can.operate}
          placeholder={can.operate ? everything : 'Your queues, such as billing*'}
          value={queues}
          set={queues => set({ queues })}
        />
      </Field>
      {channels.length > 0 ? (
        <div role="group" aria-label="Notify">
          <p class="soft">Notify</p>
          {channels.map(({ name, address }) => (
            <Checkbox checked={notify.includes(name)} set={chosen => choose(name, chosen)}>
              {name} <span class="soft cut">{address}</span>
            </Checkbox>
          ))}
        </div>
      ) : (
        <Field label="Webhook URL">
          <Input type="url" required={!alarm} autofocus value={url} set={setURL} />
        </Field>
      )}
      {!alarm && (
        <Field label="Name">
          <Input placeholder={name} value={typedName} set={setTypedName} />
        </Field>
      )}
    </ActionDialog>
  )
}

interface ConditionProps {
  rule: Rule
  setThreshold(side: Side, n?: number): void
  setPeriod(seconds?: number): void
}

/** The form fields for an alarm's threshold and duration. */
function ConditionFields({ rule, setThreshold, setPeriod }: ConditionProps) {
  const [side = 'above', threshold] = thresholdOf(rule) ?? []
  return (
    <div class="condition">
      {rule.metric === AGE ? (
        <Field label="Greater than">
          <DurationInput
            required
            empty={NaN}
            value={threshold}
            set={seconds => setThreshold(side, seconds)}
          />
        </Field>
      ) : (
        rule.metric && (
          <>
            <Field label="Condition">
              <Select
                value={side}
                options={[
                  ['above', 'Greater than'],
                  ['below', 'Lower than'],
                ]}
                set={side => setThreshold(side, threshold)}
              />
            </Field>
            <Field label="Threshold">
              <NumberInput
                required
                value={Number.isNaN(threshold) ? undefined : threshold}
                set={n => setThreshold(side, n)}
              />
            </Field>
          </>
        )
      )}
      <Field label={periodLabel(rule)}>
        <DurationInput
          empty={0}
          value={rule.forSeconds}
          placeholder={isSum(rule.metric) ? '5m' : '0s'}
          set={setPeriod}
        />
      </Field>
    </div>
  )
}
