import { isJSON, jsonLines } from './json'
import { plainLines, type Line } from './lines'
import { xmlLines } from './xml'

const INVISIBLE = /[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\0-\x7f]/u

/** Decodes the \u escapes of visible non-ASCII characters in valid JSON, which keeps its meaning. */
const withReadableLetters = (json: string) =>
  json.replace(/\\ud[89ab]..\\ud[c-f]..|\\u....|\\./gi, escape => {
    const decoded = JSON.parse(`"${escape}"`) as string
    return INVISIBLE.test(decoded) ? escape : decoded
  })

/** Detects whether a body is JSON, XML or plain text, and formats it for display. The server decodes bodies. */
export function formatBody(body: string): { kind: string; lines: Line[] } {
  if (isJSON(body)) return { kind: 'JSON', lines: jsonLines(withReadableLetters(body)) }
  const lines = xmlLines(body)
  return lines ? { kind: 'XML', lines } : { kind: 'text', lines: plainLines(body) }
}
