import { ServerText } from '../../parts/values'
import { Finding } from '../../parts/states'
import { pluralize } from '../../text/format'
import type { Plan } from './useDryRun'

interface Props {
  plan: Plan
  /** Whether each message returns to its source queue. */
  back: boolean
  /** The changes to the bodies, as in "queues redrive --set". */
  assignments: string[]
  tried: boolean
}

const problemsOf = ({ targets }: Plan) =>
  targets.flatMap(({ queue, problems = [] }) => problems.map(notice => ({ queue, notice })))

/** Returns the sentence after the first colon of a notice, or the whole notice if there is none. */
const noticeDetail = (notice: string) => /: (.*?\.)( |$)/.exec(notice)?.[1] ?? notice

/** Shows the result of a redrive's dry run: destinations, changed bodies and warnings. */
export const DryRun = ({ plan, back, assignments, tried }: Props) => (
  <div class="explanation above-4">
    <h3>{tried ? 'Preview for the remaining messages' : 'Preview of the redrive'}</h3>
    <ul>
      {plan.matched === 0 && <Finding warning>No messages match.</Finding>}
      {plan.targets.map(({ queue, count: n }) => (
        <Finding>
          {pluralize(n, 'message')} will be sent {back && 'back '}to {queue}, with the receive count reset
        </Finding>
      ))}
      {!!plan.deletedLate && (
        <Finding warning>
          {pluralize(plan.deletedLate, 'message')} may already have been processed, because a consumer's
          delete arrived too late
        </Finding>
      )}
      {plan.example && plan.changed > 0 && (
        <Finding>
          {pluralize(plan.changed, 'body', 'bodies')} will change:
          <code class="dead">− {plan.example.before || '(no such field)'}</code>
          <code class="flight">+ {plan.example.after || '(removed)'}</code>
        </Finding>
      )}
      {assignments.length > 0 && plan.changed < plan.count && (
        <Finding warning>{pluralize(plan.count - plan.changed, 'body', 'bodies')} will not change</Finding>
      )}
      {plan.ineffective?.map(i => (
        <Finding warning>{assignments[i]} changes none of the bodies</Finding>
      ))}
      <SkippedMessages plan={plan} />
      {problemsOf(plan).map(({ queue, notice }) => {
        const fails = notice.code === 'failing'
        const lead = tried ? `Messages recently failed in ${queue}:` : `${queue} is still failing:`
        return (
          <Finding warning>
            {fails ? lead : `${queue} needs attention.`}{' '}
            <ServerText text={fails ? noticeDetail(notice.text) : notice.text} />
            {fails &&
              ` Unless ${plan.changed ? 'the change helps' : 'the cause is fixed'}, the messages may fail again.`}
          </Finding>
        )
      })}
    </ul>
  </div>
)

export const SkippedMessages = ({ plan }: { plan: Plan }) => (
  <>
    {plan.leftOut.map(({ count: n, text }) => (
      <Finding warning>
        {pluralize(n, 'message')} will be skipped: {text}
      </Finding>
    ))}
  </>
)
