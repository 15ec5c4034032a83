import { useRef } from 'preact/hooks'
import { param, useInput } from '../../state/route'
import type { Row } from '../queue/useMessages'
import type { MessageSelection } from './useDryRun'

/**
 * Tracks which messages are selected. Changing the filter or recreating the queue resets the selection. A filter by field value,
 * source queue or time range initially selects all matching messages.
 */
export function useSelection(resourceId: string, filter: MessageSelection, allAreShown: boolean) {
  const key = JSON.stringify([resourceId, filter])
  const start = {
    key,
    all: !!(
      filter.where?.length ||
      filter.from?.length ||
      (filter.arrivedFrom && filter.arrivedBefore) ||
      param('all')
    ),
    /** The selected sequence numbers or, if `all` is set, the excluded sequence numbers. */
    ids: [] as string[],
  }
  const anchor = useRef<string>()
  const [saved, save] = useInput<typeof start>('selection')
  const { all, ids } = saved?.key === key ? saved : start
  const set = (all: boolean, ids: string[] = []) => save({ key, all, ids })
  const has = (id: string) => all !== ids.includes(id)

  /** Selects or deselects a row. With `range`, it selects all rows from the last toggled row to this row. */
  function toggle(id: string, shown: Row[], range = false) {
    const order = shown.filter(row => !row.gone).map(row => row.sequence)
    const next = new Set(all && allAreShown ? order.filter(has) : ids)
    const allBut = all && !allAreShown
    if (range) {
      const ends = [Math.max(0, order.indexOf(anchor.current ?? '')), order.indexOf(id)]
      for (const each of order.slice(Math.min(...ends), Math.max(...ends) + 1)) {
        if (allBut) next.delete(each)
        else next.add(each)
      }
    } else if (!next.delete(id)) {
      next.add(id)
    }
    anchor.current = id
    set(allBut, [...next])
  }

  const named = ids.length ? ids : undefined
  const chosen: MessageSelection | undefined = all
    ? { ...filter, except: named }
    : named && { sequences: ids }
  return { chosen, toggle, has, setAll: (all: boolean) => set(all), reset: () => save() }
}
