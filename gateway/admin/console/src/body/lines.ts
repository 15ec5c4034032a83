/** A run of text in one colour. */
export interface Span {
  text: string
  tone?: 'soft' | 'flight'
}

export type Line = Span[]

/** Deeper levels are indented no further: a hostile body could ask for gigabytes of spaces. */
const MAX_INDENT = 40

export const indent = (depth: number): Span => ({ text: '  '.repeat(Math.min(depth, MAX_INDENT)) })

export const plainLines = (text: string): Line[] => text.split('\n').map(line => [{ text: line }])

export const textOf = (lines: Line[]) => lines.map(line => line.map(span => span.text).join('')).join('\n')

/** Returns the lines that hold the first so many characters. */
export function firstOf(lines: Line[], characters: number): Line[] {
  const kept: Line[] = []
  let left = characters
  for (const line of lines) {
    if (left-- <= 0) break
    kept.push(
      line.map(span => {
        const text = span.text.slice(0, left)
        left -= text.length
        return { ...span, text }
      }),
    )
  }
  return kept
}
