import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import { fetchAll } from '../../api/client'
import { useChanges } from '../../api/useChanges'
import { useLoad } from '../../api/useLoad'
import { Head } from '../../parts/Head'
import { Pending } from '../../parts/states'
import { anchorOf, blocksOf, targetOf, type Block } from '../../text/markdown'

/** One of the guides in the server's binary. It becomes elements, never markup. */
export function GuidePage({ name }: { name: string }) {
  useChanges({ view: 'summary' }) // for the frame
  const { data: blocks, error } = useLoad(name, async signal =>
    blocksOf(await fetchAll(`/assets/guide/${name}.md`, { signal }, response => response.text())),
  )
  useEffect(() => document.getElementById(location.hash.slice(1))?.scrollIntoView(), [blocks, location.hash])
  if (!blocks) return <Pending error={error} />
  const [title, ...rest] = blocks
  return (
    <article class="guide">
      <Head title={title?.kind === 'heading' ? title.text.replaceAll('`', '') : name} />
      {rest.map(draw)}
    </article>
  )
}

function draw(block: Block) {
  switch (block.kind) {
    case 'heading': {
      const Heading = block.level === 2 ? 'h2' : 'h3'
      return <Heading id={anchorOf(block.text)}>{inline(block.text)}</Heading>
    }
    case 'paragraph':
      return <p>{inline(block.text)}</p>
    case 'code':
      return <pre tabIndex={0}>{block.text}</pre>
    case 'list': {
      const items = block.items.map(item => <li>{inline(item)}</li>)
      return block.start ? <ol start={block.start}>{items}</ol> : <ul>{items}</ul>
    }
    case 'table': {
      const [head = [], ...body] = block.rows
      return (
        <div tabIndex={0}>
          <table>
            <thead>
              <tr>{head.map(cell => (cell ? <th>{inline(cell)}</th> : <td />))}</tr>
            </thead>
            <tbody>
              {body.map(row => (
                <tr>
                  {row.map(cell => (
                    <td>{inline(cell)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )
    }
  }
}

/** Code, bold text, emphasis, a link or an autolink. */
const SPAN = /`([^`]+)`|\*\*(.+?)\*\*|\*(\w[\w ]*)\*|\[([^[\]]+)\]\(([^)]+)\)|<(https?:[^>]+)>/

function inline(text: string): VNode {
  const span = SPAN.exec(text)
  if (!span) return <>{text}</>
  return (
    <>
      {text.slice(0, span.index)}
      {drawSpan(span)}
      {inline(text.slice(span.index + span[0].length))}
    </>
  )
}

function drawSpan([, code, bold, emphasis, title, link = '', url]: RegExpExecArray): VNode {
  if (code) return <code>{code}</code>
  if (bold) return <b>{inline(bold)}</b>
  if (emphasis) return <i>{emphasis}</i>
  if (!title) return <a href={url}>{url}</a>
  const target = targetOf(link)
  return target ? <a href={target}>{inline(title)}</a> : inline(title)
}
