import { useState } from 'preact/hooks'
import { lastControl } from '../frame/clicks'
import { showToast } from '../state/frame'
import { mutationCount } from '../state/live'

/**
 * Provides `run`, which performs a mutation, along with its `busy` and `error` state. If the mutation
 * returns a string, it is shown as a toast. Afterwards the page's data is reloaded. Mutations are never
 * retried, and `run` does nothing while a previous call from the same button is in progress.
 */
export function useAction() {
  const [state, setState] = useState<{ busy?: boolean; error?: Error }>({})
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
    setState(old => ({ ...old, busy: running.size > 0 || undefined }))
    mutationCount.set(mutationCount.get() + 1)
  }

  return { ...state, run }
}
