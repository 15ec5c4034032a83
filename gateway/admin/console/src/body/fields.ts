// A body in a list is one line of fields. Lists have only the start of each body.

import { closes, opens, tokenize, unquote } from './json'

export type Fields = Map<string, string>

/** Returns the values of a JSON object by their paths; none for any other body. */
export function fieldsOf(start: string): Fields {
  const fields: Fields = new Map()
  if (!/^\s*\{\s*"/.test(start)) return fields
  const path: (string | number)[] = []
  tokenize(start).forEach((token, i, tokens) => {
    const last = path.length - 1
    const step = path[last]
    if (opens(token)) path.push(token === '[' ? 0 : '')
    else if (closes(token)) path.pop()
    else if (token === ',') path[last] = typeof step === 'number' ? step + 1 : ''
    else if (tokens[i + 1] === ':') path[last] = unquote(token)
    else if (token !== ':' && (tokens[i - 1] === ':' || typeof step === 'number')) {
      const mayBeCut = i === tokens.length - 1 && !token.startsWith('"')
      fields.set(path.join('.'), mayBeCut ? `${token}…` : unquote(token))
    }
  })
  return fields
}

/** Returns the paths of a list's fields, those with the most different values first. */
export function rank(list: Fields[]): string[] {
  const values = new Map<string, Set<string>>()
  for (const fields of list) {
    for (const [path, value] of fields) values.set(path, (values.get(path) ?? new Set<string>()).add(value))
  }
  return [...values].sort((a, b) => b[1].size - a[1].size).map(([path]) => path)
}

/** Returns the fields that are the same in all of three or more bodies. */
export function shared(list: Fields[]): Fields {
  const candidates = list.length > 2 ? [...list[0]!] : []
  return new Map(
    candidates.filter(([path, value]) => !value.endsWith('…') && list.every(f => f.get(path) === value)),
  )
}

/** Orders one body's fields and drops the shared ones, unless nothing would be left. */
export function arrange(fields: Fields, order: string[], same: Fields): [string, string][] {
  const place = (path: string) => order.indexOf(path) + 1 || order.length + 1
  const own = [...fields].filter(([path]) => !same.has(path))
  return own.length ? own.sort((a, b) => place(a[0]) - place(b[0])) : [...fields]
}
