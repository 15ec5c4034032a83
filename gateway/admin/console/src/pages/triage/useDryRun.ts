import { buildURL, send, type Schema } from '../../api/client'
import { useLoad, type LoadContext } from '../../api/useLoad'
import { DEBOUNCE_MS } from '../../parts/controls'
import { MAX_REFRESH_SCAN } from '../queue/useMessages'

export type Plan = Schema['Plan']

/** A set of messages: either a list of sequence numbers, or a filter with optional exceptions. */
export type MessageSelection = Pick<
  Schema['Delete'],
  'sequences' | 'search' | 'from' | 'where' | 'arrivedFrom' | 'arrivedBefore' | 'except'
>

export const hasFilter = ({ search, from, where, arrivedFrom, arrivedBefore }: MessageSelection) =>
  !!(search || from?.length || where?.length || arrivedFrom || arrivedBefore)

/** Converts a selection to request fields. The API requires `all: true` instead of an empty filter. */
export const selectionRequest = (chosen: MessageSelection): Schema['Delete'] =>
  chosen.sequences || hasFilter(chosen) ? chosen : { all: true, except: chosen.except }

/** Makes the dry run of a redrive or a deletion. A long queue takes several requests, which are reported. */
export async function loadPlan(
  verb: 'redrive' | 'delete',
  name: string,
  request: Schema['Redrive'],
  signal: AbortSignal | undefined,
  report: (partial: Plan) => unknown,
) {
  for (let body = { ...request, dryRun: true }; ;) {
    const plan: Plan = await send('post', urlOfPost(verb, name), { body, signal })
    if (!plan.next) return plan
    body = { ...body, after: plan.next, resourceId: plan.resourceId }
    await report(plan)
  }
}

const urlOfPost = (verb: string, name: string) => buildURL(`/api/queues/{name}/${verb}`, { name })

/** Repeats the dry run of a redrive. It fails once the queue is recreated, because sequence numbers then start again. */
export function useDryRun(queue: Schema['QueueDetail'], request: Schema['Redrive'] | undefined) {
  const { name, resourceId } = queue
  const load = (signal: AbortSignal, { report }: LoadContext<Plan>) =>
    loadPlan('redrive', name, { ...request, resourceId }, signal, report)
  return useLoad(request && [name, request], load, {
    version: queue,
    delay: DEBOUNCE_MS,
    interval: plan => (plan.scanned > MAX_REFRESH_SCAN ? Infinity : 2000 + plan.scanned),
  })
}
