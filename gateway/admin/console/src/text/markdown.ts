// Reads the Markdown that our guides use: headings, paragraphs, lists, code blocks and tables.

export type Block =
  | { kind: 'heading'; level: number; text: string }
  | { kind: 'paragraph' | 'code'; text: string }
  /** A numbered list has a start. */
  | { kind: 'list'; start?: number; items: string[] }
  | { kind: 'table'; rows: string[][] }

const ITEM = /^(-|\d+\.) /
/** The lines that end a paragraph. */
const BLOCK_START = /^($|#+ |```|\||(-|\d+\.) )/

const cellsOf = (row: string) =>
  row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map(cell => cell.trim().replaceAll('\\|', '|'))

/** Splits a text into blocks. It drops pictures, which the server does not have. */
export function blocksOf(markdown: string): Block[] {
  const lines = markdown.split('\n')
  const blocks: Block[] = []
  /** Takes the next lines, up to one that ends a block. */
  function takeUntil(ends: (trimmed: string) => boolean) {
    const end = lines.findIndex(line => ends(line.trim()))
    return lines.splice(0, end < 0 ? lines.length : end)
  }

  while (lines.length) {
    const line = lines.shift()!
    const first = line.trim()
    if (!first || first.startsWith('![')) continue
    if (first.startsWith('#')) {
      const level = first.indexOf(' ')
      blocks.push({ kind: 'heading', level, text: first.slice(level + 1) })
    } else if (first.startsWith('```')) {
      const code = takeUntil(next => next === '```').map(next => next.slice(line.indexOf('`')))
      lines.shift()
      blocks.push({ kind: 'code', text: code.join('\n') })
    } else if (first.startsWith('|')) {
      const body = takeUntil(next => !next.startsWith('|')).slice(1)
      blocks.push({ kind: 'table', rows: [first, ...body].map(cellsOf) })
    } else {
      addProse(
        blocks,
        [first, ...takeUntil(next => BLOCK_START.test(next))].map(next => next.trim()).join(' '),
      )
    }
  }
  return blocks
}

/** Adds a paragraph, or an item to the list that ends the blocks. */
function addProse(blocks: Block[], text: string) {
  const marker = ITEM.exec(text)?.[0]
  if (!marker) return void blocks.push({ kind: 'paragraph', text })
  const item = text.slice(marker.length)
  const last = blocks.at(-1)
  if (last?.kind === 'list') last.items.push(item)
  else blocks.push({ kind: 'list', start: parseInt(marker) || undefined, items: [item] })
}

/** The anchor that GitHub gives a heading, which the guides' links use. */
export const anchorOf = (heading: string) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')

/** Where a guide's link leads in the console. Undefined for a file of the repository, and for any scheme but HTTP. */
export function targetOf(link: string): string | undefined {
  if (/^(#|https?:\/\/)/.test(link)) return link
  const [, name, anchor = ''] = /^(?:\.\.\/[a-z]+\/)?([a-z-]+)\.md(#.*)?$/.exec(link) ?? []
  return name && `/guide/${name}${anchor}`
}
