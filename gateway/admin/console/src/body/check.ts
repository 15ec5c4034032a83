import type { Schema } from '../api/client'
import type { Editable } from './content'
import { formatInteger } from '../text/format'
import { encode, fromBase64 } from './binary'
import { isJSON } from './json'
import { xmlLines } from './xml'

const FORBIDDEN = /[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/u

function kindOf(body: string): string {
  if (isJSON(body)) return 'JSON'
  if (xmlLines(body)) return 'XML'
  return /^\s*[[{]/.test(body) ? 'text, not valid JSON' : 'text'
}

/**
 * Checks a draft's characters and size, and returns a status text for the send dialog. The limit is in
 * bytes and includes the attributes, as in SQS. If a file is given, it replaces the body.
 */
export function validateDraft(
  { body, attributes = [] }: Editable<Schema['NewMessage']>,
  limit = 2 ** 20,
  file?: { name: string; size: number },
): { text: string; valid: boolean } {
  const forbidden = FORBIDDEN.exec(body)?.[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
  if (file?.size === 0) return { text: `${file.name} is empty.`, valid: false }
  if (forbidden && !file)
    return { text: `A message body cannot contain the character U+${forbidden}.`, valid: false }

  let bytes = file?.size ?? encode(body).length
  for (const { name, type, value = '' } of attributes) {
    const decoded = type.startsWith('Binary') ? fromBase64(value) : undefined
    bytes += encode(name + type).length + (decoded ?? encode(value)).length
  }
  const valid = bytes <= limit
  return {
    text: `${file?.name ?? kindOf(body)}, ${formatInteger(bytes)} of ${formatInteger(limit)} bytes${valid ? '' : ': too large'}`,
    valid,
  }
}

/** The longest text that SQS clients receive whole, under the server's default limits. */
const MAX_INLINE_BYTES = 16 * 2 ** 20

/** Reports whether SQS clients would receive a pointer to the file, because it is binary or large. */
export async function arrivesAsPointer(file: Blob): Promise<boolean> {
  if (file.size > MAX_INLINE_BYTES) return true
  const bytes = await file.arrayBuffer()
  try {
    return FORBIDDEN.test(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch {
    return true
  }
}
