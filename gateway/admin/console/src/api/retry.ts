import { outage, tabVisible } from '../state/live'
import { ApiError } from './client'

interface Observable {
  subscribe(listener: () => void): () => void
}

/** Waits for ms milliseconds or until one of the stores changes. Throws if the signal is aborted. */
export async function sleep(signal: AbortSignal, ms: number, ...stores: Observable[]) {
  signal.throwIfAborted()
  await new Promise<void>(resolve => {
    const end = () => {
      clearTimeout(timer)
      signal.removeEventListener('abort', end)
      for (const unsubscribe of subscriptions) unsubscribe()
      resolve()
    }
    const timer = ms < Infinity ? setTimeout(end, ms) : undefined
    const subscriptions = stores.map(store => store.subscribe(end))
    signal.addEventListener('abort', end)
  })
  signal.throwIfAborted()
}

const MAX_BACKOFF_MS = 8000

const isTransient = (error: unknown): error is ApiError =>
  error instanceof ApiError && [0, 503].includes(error.status)

/** Records that the server is unavailable, and schedules the next retry with exponential backoff. */
function recordOutage({ status, message }: ApiError) {
  const { since = Date.now(), retryAt = 0, tries = 0 } = outage.get() ?? {}
  if (retryAt > Date.now()) return
  const backoff = Math.min(1000 * 2 ** tries, MAX_BACKOFF_MS)
  outage.set({ since, tries: tries + 1, retryAt: Date.now() + backoff, reason: status ? message : undefined })
}

/**
 * Calls read, retrying on network errors and on the status 503. All callers share one backoff
 * timer. No attempt is made while the tab is hidden.
 */
export async function withRetry<T>(signal: AbortSignal, read: () => Promise<T>): Promise<T> {
  for (;;) {
    while (!tabVisible.get()) await sleep(signal, Infinity, tabVisible)
    try {
      const result = await read()
      signal.throwIfAborted()
      outage.set(undefined)
      return result
    } catch (error) {
      signal.throwIfAborted()
      if (!isTransient(error)) {
        outage.set(undefined)
        throw error
      }
      recordOutage(error)
    }
    await sleep(signal, outage.get()!.retryAt - Date.now() + 1, outage)
  }
}

/** Ends the backoff delay, so that all waiting requests are retried immediately. */
export function retryNow() {
  const present = outage.get()
  if (present) outage.set({ ...present, retryAt: Date.now() })
}
