import { Tabs } from '../../parts/controls'
import { param } from '../../state/route'
import { formatInteger } from '../../text/format'
import { useShowsRecent } from '../recent/load'
import { totalCount, type Queue } from './queue'

export const STATES = { visible: 'Available', in_flight: 'In flight', delayed: 'Delayed' }

/** Tabs that filter a queue's messages by state. If `narrow` is set, unselected states are hidden. */
export function StateTabs({ queue, narrow }: { queue: Queue; narrow: boolean }) {
  const counts = { visible: queue.visible, in_flight: queue.inFlight, delayed: queue.delayed }
  const tabs = Object.entries(STATES)
    .filter(([key]) => !narrow || key === param('state'))
    .map(([key, text]): [string, string] => [
      key,
      `${text} ${formatInteger(counts[key as keyof typeof STATES])}`,
    ])
  if (useShowsRecent(queue.can)) tabs.push(['recent', 'Recent'])
  return <Tabs name="state" options={[['', `All ${formatInteger(totalCount(queue))}`], ...tabs]} />
}
