import { isJSON, jsonLines } from './json'
import { plainLines, type Line } from './lines'
import { xmlLines } from './xml'

/** Detects whether a body is JSON, XML or plain text, and formats it for display. The server decodes bodies. */
export function formatBody(body: string): { kind: string; lines: Line[] } {
  if (isJSON(body)) return { kind: 'JSON', lines: jsonLines(body) }
  const lines = xmlLines(body)
  return lines ? { kind: 'XML', lines } : { kind: 'text', lines: plainLines(body) }
}
