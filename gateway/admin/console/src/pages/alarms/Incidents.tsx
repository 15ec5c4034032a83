import type { Schema } from '../../api/client'
import { Age, Time } from '../../parts/values'
import { Icon } from '../../parts/Icon'
import { now } from '../../state/live'
import { href, queuePath } from '../../state/route'
import { formatAge, MINUTE } from '../../text/format'
import { rangeParams } from '../history/range'
import { labelCondition } from './rule'

type Incident = Schema['Incident']

/** Returns the URL of the queue's charts, from shortly before the incident until shortly after it. */
function chartsHref({ queue, startedAt, resolvedAt }: Incident) {
  if (!startedAt) return href(queuePath(queue), { as: 'history', from: '30d' })
  const start = Date.parse(startedAt)
  const end = resolvedAt ? Date.parse(resolvedAt) : now.get()
  const margin = Math.max((end - start) / 4, 30 * MINUTE * 1000)
  const to = end + margin < now.get() ? end + margin : undefined
  return href(queuePath(queue), { as: 'history', ...rangeParams(start - margin, to) })
}

function Status({ startedAt, resolvedAt }: Incident) {
  if (!resolvedAt)
    return (
      <span class="dead">
        In alarm{' '}
        {startedAt && (
          <>
            for <Age at={startedAt} />
          </>
        )}
      </span>
    )
  return (
    <span>
      Resolved <Time precision="min" at={resolvedAt} />
      {startedAt && ` after ${formatAge((Date.parse(resolvedAt) - Date.parse(startedAt)) / 1000)}`}
    </span>
  )
}

/** The periods in which an alarm fired for a queue. */
export const Incidents = ({ incidents }: { incidents: Incident[] }) => (
  <ul class="entries incidents">
    {incidents.map(incident => (
      <li>
        <span>
          {incident.resolvedAt ? <Icon name="deleted" tone="flight" /> : <Icon name="warning" tone="dead" />}{' '}
          <a class="name" href={chartsHref(incident)}>
            {incident.queue}
          </a>
        </span>
        <Status {...incident} />
        <span class="soft">
          Alarm {incident.alarm}
          <span class="not-phone">: {labelCondition(incident.condition)}</span>
        </span>
      </li>
    ))}
  </ul>
)
