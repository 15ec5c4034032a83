import { ServerText } from '../../parts/values'
import { Finding } from '../../parts/states'
import type { Plan } from './useDryRun'

/** Shows the effects of a redrive's dry run, with an example of its change. */
export const DryRun = ({ plan: { effects, example, matched }, tried }: { plan: Plan; tried: boolean }) => (
  <div class="explanation above-4">
    <h3>{tried ? 'Preview for the remaining messages' : 'Preview of the redrive'}</h3>
    <ul>
      {matched === 0 && <Finding warning>No messages match.</Finding>}
      {effects.map(({ code, text, warning }) => (
        <Finding warning={warning || code.startsWith('left_out:')}>
          <ServerText text={text} />
          {code === 'changed' && example && (
            <>
              <code class="dead">− {example.before || '(no such field)'}</code>
              <code class="flight">+ {example.after || '(removed)'}</code>
            </>
          )}
        </Finding>
      ))}
    </ul>
  </div>
)
