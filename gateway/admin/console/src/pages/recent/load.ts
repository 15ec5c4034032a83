import { api, type Schema } from '../../api/client'
import { useLoad } from '../../api/useLoad'
import { keepsRecent } from '../../state/frame'
import { isLinkedMessage } from '../../state/route'
import { useStore } from '../../state/store'

export const NOT_KEPT =
  'This message cannot be sent again, because binary bodies and bodies over 1 MiB are not kept.'

/** Whether the server keeps recent messages and the user has permission to read them. */
export const useShowsRecent = (can?: { bodies: boolean }) => useStore(keepsRecent) && !!can?.bodies

/** Loads the recent message with the sequence number `id` and its duplicates, with their full bodies. */
export const loadRecentWithBodies = async (name: string, id: string, signal?: AbortSignal) =>
  (await api('get', '/api/queues/{name}/recent', { name, query: { sequences: [id], full: true }, signal }))
    .messages

/** Looks up a sequence number in the node's recent messages. A false `id` disables the lookup. */
export function useRecentMessage({ name, can }: { name: string; can: Schema['Can'] }, id: string | false) {
  const { data } = useLoad(useShowsRecent(can) && id && [name, id], signal =>
    loadRecentWithBodies(name, id as string, signal),
  )
  return data?.find(row => row.sequence === id && row.outcome !== 'duplicate' && isLinkedMessage(row))
}
