import { useRef, useState } from 'preact/hooks'
import { param } from '../../state/route'
import type { Row } from '../queue/useMessages'
import type { MessageSelection } from './useDryRun'

/**
 * Tracks which messages are selected. Changing the filter resets the selection. A filter by field value,
 * source queue or time range initially selects all matching messages.
 */
export function useSelection(filter: MessageSelection, allAreShown: boolean) {
  const key = JSON.stringify(filter)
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
  const state = useRef(start)
  const anchor = useRef<string>()
  const [, render] = useState(start)
  if (state.current.key !== key) state.current = start
  const { all, ids } = state.current
  const set = (all: boolean, ids: string[] = []) => render((state.current = { key, all, ids }))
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
  return { chosen, toggle, has, setAll: (all: boolean) => set(all) }
}
