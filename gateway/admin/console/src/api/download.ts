import { saveFile } from '../parts/Copy'
import { ApiError, fetchAndRead } from './client'

/**
 * Downloads an export of messages that are about to be deleted, and throws if it is incomplete. A proxy can hide
 * an aborted response, so truncation is detected by the missing final line break.
 */
export const downloadBeforeDeleting = (url: string, filename: string, signal?: AbortSignal) =>
  fetchAndRead(url, { signal }, async response => {
    const file = await response.blob().catch(() => undefined)
    if (!file || (file.size && (await file.slice(-1).text()) !== '\n')) {
      const text = 'The download was interrupted, so nothing was deleted. Check the server log for the cause.'
      throw new ApiError('cut_off', text)
    }
    if (file.size) saveFile(filename, file)
    return response.headers
  })
