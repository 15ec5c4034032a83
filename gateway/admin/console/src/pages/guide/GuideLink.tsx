import { href, param, route, shownQueue, shownTopic } from '../../state/route'

const GUIDES: Record<string, string> = {
  '/topics': 'topics',
  '/dead': 'console#fix-common-problems',
  '/consumers': 'push',
  '/migration': 'from-aws',
  '/alarms': 'alarms',
  '/recent': 'console#recent-messages',
  '/calls': 'sqs',
  '/bench': 'testing#time',
}

function guideOfPage() {
  if (shownTopic()) return 'topics'
  if (param('as') === 'history') return 'alarms#history'
  if (shownQueue().consumer) return shownQueue().consumer === 'subscription' ? 'push' : 'lambda'
  return GUIDES[route.get().path] ?? 'console'
}

/** Links to the documentation for the current page. */
export function GuideLink() {
  const [name, anchor] = guideOfPage().split('#')
  return (
    <a class="button plain" href={href(`/guide/${name}`) + (anchor ? `#${anchor}` : '')}>
      Guide
    </a>
  )
}
