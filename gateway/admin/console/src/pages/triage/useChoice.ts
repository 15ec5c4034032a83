import { useRef, useState } from 'preact/hooks'
import { param } from '../../state/route'
import type { Row } from '../queue/useMessages'
import type { Chosen } from './usePlan'

/** Which messages the reader has chosen. A new filter starts over, and what messages share chooses them all. */
export function useChoice(filter: Chosen) {
  const key = JSON.stringify(filter)
  const start = {
    key,
    all: !!(filter.where?.length || filter.from?.length || param('all')),
    ids: [] as string[],
  }
  const state = useRef(start)
  const anchor = useRef<string>()
  const [, render] = useState(start)
  if (state.current.key !== key) state.current = start
  const { all, ids } = state.current
  const set = (all: boolean, ids: string[] = []) => render((state.current = { key, all, ids }))

  /** Chooses a row or lets it go. A range reaches from the row that was chosen last. */
  function toggle(id: string, shown: Row[], range = false) {
    const order = shown.filter(row => !row.gone).map(row => row.id)
    const next = new Set(all ? order : ids)
    if (range) {
      const ends = [Math.max(0, order.indexOf(anchor.current ?? '')), order.indexOf(id)]
      for (const each of order.slice(Math.min(...ends), Math.max(...ends) + 1)) next.add(each)
    } else if (!next.delete(id)) {
      next.add(id)
    }
    anchor.current = id
    set(false, [...next])
  }

  const chosen: Chosen | undefined = all ? filter : ids.length ? { ids } : undefined
  return {
    chosen,
    all,
    toggle,
    has: (id: string) => all || ids.includes(id),
    setAll: (all: boolean) => set(all),
  }
}
