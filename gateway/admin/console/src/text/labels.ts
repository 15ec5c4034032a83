// The server's texts name a field as a request or a command does. A form shows its own label instead.

import { formatPeriod } from './format'

/** The labels of a form's fields, by their names in the request and by the flags that the server's texts mention. */
export type Labels = Record<string, string>

/** A quoted text, which is a command or the user's own input, or else a word. */
const TOKEN = /"[^"]*"|[\w:.-]*\w/g
/** A name that can be nothing else, such as delaySeconds, queues:max-size or --force. */
const UNMISTAKABLE = /^--|[a-z][A-Z]|:/
/** An ordinary word, such as "for", is a field's name only at the start of a statement about that field. */
const BEFORE_STATEMENT = /(^|[.:] |[Tt]he field )$/
const STATEMENT = /^( (must|needs|has|can|cannot|was|is)|: expected)\b/

/** Replaces the names of fields in a text from the server with their labels. */
export function withLabels(text: string, labels: Labels = {}) {
  const labelOf = (name: string) =>
    Object.entries(labels).find(([key]) => key.toLowerCase() === name.toLowerCase())

  return text
    .replace(/ \(in a file, [^)]*\)| Attributes Reason:/g, '')
    .replace('an above threshold', 'a threshold')
    .replace(/(\w+Seconds) must be from (\d+) to (\d+)/g, (all, name, min, max) =>
      labelOf(name) ? `${name} must be from ${formatPeriod(+min)} to ${formatPeriod(+max)}` : all,
    )
    .replace(TOKEN, (word, at, whole: string) => {
      const [name = '', label] = labelOf(word) ?? []
      if (!label) return word
      const isSubject =
        BEFORE_STATEMENT.test(whole.slice(0, at)) && STATEMENT.test(whole.slice(at + word.length))
      return UNMISTAKABLE.test(name) || isSubject ? `“${label}”` : word
    })
    .replace(/\b([Tt]he|a) (tag|parameter|field) “/g, '“')
}
