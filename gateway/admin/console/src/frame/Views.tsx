import type { Schema } from '../api/client'
import { href, route } from '../state/route'
import { destinationOf, offeredViews } from './navigation'

/** Links to the views of the current destination, if it has more than one. */
export function Views({ server }: { server?: Schema['Server'] }) {
  const current = route.get().path
  const destination = destinationOf(current)
  const views = destination ? offeredViews(destination, server) : []
  if (views.length < 2) return null
  return (
    <ViewLinks
      views={views.map(({ path, name }) => ({ name, url: href(path), isCurrent: path === current }))}
    />
  )
}

/** The tabs above a page's heading, which switch between the views of a destination or of a queue. */
export function ViewLinks({ views }: { views: { name: string; url: string; isCurrent: boolean }[] }) {
  return (
    <nav class="tabs views" aria-label="Views">
      {views.map(({ name, url, isCurrent }) => (
        <a key={name} href={url} aria-current={isCurrent ? 'page' : undefined}>
          {name}
        </a>
      ))}
    </nav>
  )
}
