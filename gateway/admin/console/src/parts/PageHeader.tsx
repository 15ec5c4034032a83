import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { route } from '../state/route'
import { rowLinks } from './focus'

interface Props {
  /** The heading, which also becomes the document's title. */
  title: string
  about?: ComponentChildren
  /** The URL of the parent page. If set, the heading is a small link to that page. */
  up?: string
  /** The page's actions. */
  children?: ComponentChildren
}

/**
 * A page's heading, subtitle and actions. After navigation it focuses the heading or, if the user has just
 * closed a message, that message's row.
 */
export function PageHeader({ title, about, up, children }: Props) {
  const heading = useRef<HTMLHeadingElement>(null)
  const { path, previous } = route.get()
  useEffect(() => void (document.title = `${title} · Queues`), [title])
  useLayoutEffect(() => {
    const row = previous.startsWith(`${path}/m/`) && rowLinks().find(link => link.pathname === previous)
    if (row) row.focus()
    else heading.current?.focus({ preventScroll: true })
  }, [path])

  return (
    <div class="head">
      <h1 ref={heading} tabIndex={-1} class={up && 'small'}>
        {up ? <a href={up}>{title}</a> : title}
      </h1>
      {about && <p class="soft">{about}</p>}
      {children && <div class="actions">{children}</div>}
    </div>
  )
}
