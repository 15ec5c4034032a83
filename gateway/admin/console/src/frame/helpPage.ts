import { param, route, shownQueue, shownTopic } from '../state/route'

const HELP_PAGES: Record<string, string> = {
  '/topics': 'topics',
  '/migration': 'from-aws',
  '/alarms': 'monitoring',
  '/calls': 'sqs',
  '/bench': 'test-controls',
}

/** Returns the page of "queues help" that describes the current view. */
export function helpPage() {
  if (shownTopic()) return 'topics'
  if (param('as') === 'history') return 'monitoring'
  if (shownQueue().consumer) return shownQueue().consumer === 'subscription' ? 'push' : 'lambda'
  return HELP_PAGES[route.get().path] ?? 'console'
}
