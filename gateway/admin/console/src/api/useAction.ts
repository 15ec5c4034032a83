import { useState } from 'preact/hooks'
import { lastControl } from '../frame/clicks'
import { showToast } from '../state/frame'
import { mutationCount } from '../state/live'
import { useStore } from '../state/store'

/**
 * Provides `run`, which performs a mutation, along with its `busy` and `error` state. If the mutation
 * returns a string, it is shown as a toast. Afterwards the page's data is reloaded. Mutations are never
 * retried, and `run` does nothing while a previous call from the same button is in progress.
 */
export function useAction() {
  const [state, setState] = useState<{ busy?: boolean; error?: Error; mutations?: number }>({})
  const mutations = useStore(mutationCount)
  const [running] = useState(() => new Set<Element | null>())

  async function run(work: () => Promise<string | void>) {
    const control = lastControl()
    if (running.has(control)) return
    running.add(control)
    setState({ busy: true })
    try {
      const text = await work()
      if (text) showToast(text)
    } catch (error) {
      setState({ error: error as Error })
    }
    running.delete(control)
    const mutations = mutationCount.get() + 1
    setState(old => ({ ...old, busy: running.size > 0 || undefined, mutations }))
    mutationCount.set(mutations)
  }

  // An outcome describes the server as it was, so the user's next change, which may be the remedy, discards it.
  const isLatest = state.mutations === mutations
  return { busy: state.busy, error: isLatest ? state.error : undefined, isLatest, run }
}
