/**
 * Applies an edit of a text area to the original string. A text area turns each CR and CRLF into LF, so its value
 * `edited` differs from `original` even where the user changed nothing. `caret` is the position after the edit,
 * which tells equal line breaks apart.
 */
export function spliceEdit(original: string, edited: string, caret = 0) {
  const shown = asShown(original)
  let end = 0
  const maxEnd = Math.min(shown.length, edited.length - caret)
  while (end < maxEnd && shown[shown.length - 1 - end] === edited[edited.length - 1 - end]) end++
  let start = 0
  const maxStart = Math.min(shown.length, edited.length) - end
  while (start < maxStart && shown[start] === edited[start]) start++

  const before = original.slice(0, offsetIn(original, start))
  const after =
    edited.slice(start, edited.length - end) + original.slice(offsetIn(original, shown.length - end))
  // A lone CR and a following LF would merge into one line break.
  return before + (before.endsWith('\r') && after.startsWith('\n') ? '\n' : '') + after
}

/** Returns a text as a text area holds it. */
export const asShown = (text: string) => text.replace(/\r\n?/g, '\n')

/** Converts an offset in the text area to an offset in the original. */
function offsetIn(original: string, offset: number) {
  let at = original.indexOf('\r\n')
  while (at >= 0 && at < offset) {
    offset++
    at = original.indexOf('\r\n', at + 2)
  }
  return offset
}
