import { saveFile } from '../parts/Copy'
import { ApiError, fetchAndRead } from './client'

/**
 * Downloads an export of messages that are about to be deleted, and throws if it is incomplete. A proxy can hide
 * an aborted response, so truncation is detected by the missing final line break.
 */
const download = (url: string, filename: string, signal?: AbortSignal) =>
  fetchAndRead(url, { signal }, async response => {
    const file = await response.blob().catch(() => undefined)
    if (!file || (file.size && (await file.slice(-1).text()) !== '\n')) {
      const text = 'The download was interrupted, so nothing was deleted. Check the server log for the cause.'
      throw new ApiError('cut_off', text)
    }
    if (file.size) saveFile(filename, file)
    return { file, headers: response.headers }
  })

/** Downloads an export before a deletion, and returns the response's headers. */
export const downloadBeforeDeleting = async (url: string, filename: string, signal?: AbortSignal) =>
  (await download(url, filename, signal)).headers

/** Downloads an export before a deletion, and returns the number of its messages. */
export async function downloadAndCount(url: string, filename: string, signal?: AbortSignal) {
  const LINE_FEED = 10
  const reader = (await download(url, filename, signal)).file.stream().getReader()
  let lines = 0
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    for (const byte of part.value) if (byte === LINE_FEED) lines++
  }
  return lines
}
