import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { mutationCount, live } from '../state/live'
import { Store, useStore } from '../state/store'
import { isNotFound } from './client'
import { withRetry, sleep } from './retry'

export interface LoadContext<T> {
  /** What the previous load returned for the same key. */
  last?: T
  /** Displays a partial result during the first load. It does not resolve while the tab is hidden. */
  report(partial: T): Promise<void>
}

interface Options<T> {
  /** When this changes, the data loads again in the background. */
  version?: unknown
  /** Returns the minimum time between two loads, in milliseconds. Infinity disables background reloads. */
  interval?(data: T): number
  /** Whether to load again after the interval even if the version is the same. */
  polls?(data: T): boolean
  /** The debounce delay before the first load, in milliseconds. */
  delay?: number
}

/** Options for polling data that /api/changes does not report, such as alarms and upstream queue sizes. */
export const POLL = { interval: () => 3000, polls: () => true }

export interface Loaded<T> {
  /** The latest data. Unless the phase is "done", it may be partial or belong to a previous key. */
  data?: T
  /** Like data, but never that of another name. A preview uses this, so that it disappears when its inputs change. */
  current?: T
  error?: Error
  phase: 'loading' | 'partial' | 'stopped' | 'done' | 'failed'
  stop(): void
}

/**
 * Calls load and returns its result and progress. `name` is the key that identifies the data, and can be
 * any JSON value. The data is reloaded when the key changes and after each mutation by the user. A falsy
 * key disables loading.
 */
export function useLoad<T>(
  name: unknown,
  load: (signal: AbortSignal, context: LoadContext<T>) => Promise<T>,
  options: Options<T> = {},
): Loaded<T> {
  const subject = JSON.stringify([name])
  const key = subject + useStore(mutationCount)
  const [state, setState] = useState<Omit<Loaded<T>, 'stop'> & { key?: string }>({ phase: 'loading' })
  const [version] = useState(() => new Store(options.version))
  const running = useRef<AbortController>()
  useLayoutEffect(() => version.set(options.version), [options.version])

  useLayoutEffect(() => {
    if (!name) return
    const controller = (running.current = new AbortController())
    const { signal } = controller
    let last: T | undefined
    const report = (data: T) =>
      withRetry(signal, async () => {
        if (!last && !signal.aborted) setState({ key, data, phase: 'partial' })
      })
    const run = async () => {
      if (options.delay) await sleep(signal, options.delay)
      for (;;) {
        const loadedAt = version.get()
        try {
          last = await withRetry(signal, () => load(signal, { last, report }))
          setState({ key, data: last, phase: 'done' })
        } catch (error) {
          signal.throwIfAborted()
          setState({ key, data: last, error: error as Error, phase: 'failed' })
          if (isNotFound(error as Error)) return
        }
        await sleep(signal, (last && options.interval?.(last)) || 0)
        const isDue = () => version.get() !== loadedAt || (live.get() && last && options.polls?.(last))
        while (!isDue()) await sleep(signal, Infinity, version, live)
      }
    }
    run().catch(error => signal.aborted || reportError(error))
    return () => controller.abort()
  }, [key])

  const stop = () => {
    running.current?.abort()
    setState(old => ({ key, data: old.key === key ? old.data : undefined, phase: 'stopped' }))
  }
  const current = state.key?.startsWith(subject) && !state.error ? state.data : undefined
  return state.key === key
    ? { ...state, current, stop }
    : { data: state.data, current, phase: 'loading', stop }
}
