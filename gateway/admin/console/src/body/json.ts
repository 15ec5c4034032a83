// JSON is shown token by token. Parsing it into values would round numbers, drop repeated
// keys and reorder the others.

import { indent, textOf, type Line } from './lines'

const MAX_INDENTED = 16 * 1024

export function isJSON(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** Whether text is a JSON object or array. */
export const isDocument = (text: string) => /^\s*[[{]/.test(text) && isJSON(text)

/** Splits JSON into its tokens. The text may be cut off anywhere. */
export function tokenize(text: string): string[] {
  const tokens: string[] = []
  const next = /[{}[\]:,"]|[^\s{}[\]:,"]+/g
  for (let match; (match = next.exec(text));) {
    if (match[0] === '"') {
      let end = next.lastIndex
      while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1
      next.lastIndex = end + 1
    }
    tokens.push(text.slice(match.index, next.lastIndex))
  }
  return tokens
}

/** Decodes a JSON string token, adding an ellipsis if it is truncated. Other tokens are returned unchanged. */
export function unquote(token: string): string {
  if (!token.startsWith('"')) return token
  return isJSON(token) ? (JSON.parse(token) as string) : `${token.slice(1)}…`
}

export const isOpeningBracket = (token?: string) => token === '{' || token === '['
export const isClosingBracket = (token?: string) => token === '}' || token === ']'

/** Formats valid JSON as indented lines. */
export function jsonLines(text: string): Line[] {
  let line: Line = []
  let depth = 0
  const lines = [line]
  const breakLine = () => lines.push((line = [indent(depth)]))

  tokenize(text).forEach((token, i, tokens) => {
    if (isOpeningBracket(token)) {
      line.push({ text: token })
      depth++
      if (!isClosingBracket(tokens[i + 1])) breakLine()
    } else if (isClosingBracket(token)) {
      depth--
      if (!isOpeningBracket(tokens[i - 1])) breakLine()
      line.push({ text: token })
    } else if (token === ',') {
      line.push({ text: token })
      breakLine()
    } else if (token === ':') {
      line.push({ text: ': ' })
    } else if (tokens[i + 1] === ':') {
      line.push({ text: token, tone: 'soft' })
    } else if (!token.startsWith('"')) {
      line.push({ text: token, tone: 'flight' })
    } else {
      line.push({ text: token })
    }
  })
  return lines
}

/** Indents a small JSON document for editing. Only white space changes. Other text stays as it is. */
export const indentJSON = (text: string) =>
  text.length <= MAX_INDENTED && isDocument(text) ? textOf(jsonLines(text)) : text
