// Message lists summarize each JSON body as one line of fields. The API returns only the start of each
// body for lists, so these functions accept truncated JSON.

import { isClosingBracket, isOpeningBracket, tokenize, unquote } from './json'

export type Fields = Map<string, string>

/** Returns the text that stands for a body in a list: its decoded payload, or else its start. */
export const previewOf = (row?: { summary?: string; start?: string }) => row?.summary ?? row?.start ?? ''

/** Maps the dotted paths in a JSON object to their values. The map is empty if the body is not an object. */
export function fieldsOf(start: string): Fields {
  const fields: Fields = new Map()
  if (!/^\s*\{\s*"/.test(start)) return fields
  const path: (string | number)[] = []
  tokenize(start).forEach((token, i, tokens) => {
    const last = path.length - 1
    const step = path[last]
    const expectsValue = tokens[i - 1] === ':' || typeof step === 'number'
    if (isOpeningBracket(token)) path.push(token === '[' ? 0 : '')
    else if (isClosingBracket(token)) path.pop()
    else if (token === ',') path[last] = typeof step === 'number' ? step + 1 : ''
    else if (tokens[i + 1] === ':') path[last] = unquote(token)
    else if (token !== ':' && expectsValue) {
      const mayBeCut = i === tokens.length - 1 && !token.startsWith('"')
      fields.set(path.join('.'), mayBeCut ? `${token}…` : unquote(token))
    }
  })
  return fields
}

/** Returns all field paths in the given bodies, sorted by their number of distinct values, highest first. */
export function rankFields(list: Fields[]): string[] {
  const values = new Map<string, Set<string>>()
  for (const fields of list) {
    for (const [path, value] of fields) values.set(path, (values.get(path) ?? new Set<string>()).add(value))
  }
  return [...values].sort((a, b) => b[1].size - a[1].size).map(([path]) => path)
}

/** Returns the fields that have the same value in every body, or no fields for fewer than three bodies. */
export function commonFields(list: Fields[]): Fields {
  const candidates = list.length > 2 ? [...list[0]!] : []
  return new Map(
    candidates.filter(([path, value]) => !value.endsWith('…') && list.every(f => f.get(path) === value)),
  )
}

/** Sorts a body's fields by `order` and omits the fields in `same`, unless that would omit every field. */
export function arrangeFields(fields: Fields, order: string[], same: Fields): [string, string][] {
  const place = (path: string) => order.indexOf(path) + 1 || order.length + 1
  const own = [...fields].filter(([path]) => !same.has(path))
  return own.length ? own.sort((a, b) => place(a[0]) - place(b[0])) : [...fields]
}

/** Abbreviates each UUID, which would crowd out the rest of a row. The end stays, because UUIDv7s begin alike. */
export const shortenUUIDs = (text: string) =>
  text.replace(/\b([\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{8}([\da-f]{4})\b/gi, '$1…$2')
