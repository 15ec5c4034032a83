import type { Schema } from '../api/client'
import { GoTo } from '../dialogs/GoTo'
import { Select } from '../parts/controls'
import { Icon, Logo } from '../parts/Icon'
import { dialog, status } from '../state/frame'
import { live, outage, toggleLive } from '../state/live'
import { toggleTheme } from '../state/preferences'
import { go, here, href, route, shownQueue, shownTopic } from '../state/route'
import { useStore } from '../state/store'
import { figure } from '../text/format'
import { Account } from '../dialogs/SignIn'

export const PAGES = [
  { path: '/', name: 'Queues', key: 'o' },
  { path: '/topics', name: 'Topics', key: 't' },
  { path: '/dead', name: 'Dead letters', key: 'd' },
  { path: '/consumers', name: 'Consumers', key: 'u' },
  { path: '/alarms', name: 'Alarms', key: 'a' },
  { path: '/wiring', name: 'Wiring', key: 'w' },
  { path: '/recent', name: 'Recent', key: 'r', needsRecent: true },
  { path: '/calls', name: 'Calls', key: 'c', needsOperate: true },
]

type Page = (typeof PAGES)[number]

/** The path of the page that is shown, or of the list above it. */
function currentPage(queue?: Schema['Queue']) {
  const { name, consumer } = shownQueue()
  if (consumer) return '/consumers'
  if (name) return queue?.isDeadLetterQueue ? '/dead' : '/'
  return shownTopic() ? '/topics' : route.get().path
}

export function TopBar({ server }: { server?: Schema['Server'] }) {
  const { summary, queue } = useStore(status) ?? {}
  const isLive = useStore(live)
  const isDown = useStore(outage)
  const current = currentPage(queue)
  const isAllowed = (page: Page) => !page.needsOperate || server?.can.operate !== false
  const pages = PAGES.filter(page => isAllowed(page) && (!page.needsRecent || server?.recent))

  return (
    <header class="top">
      <a class="logo" href={href('/')} aria-label="First page">
        <Logo />
      </a>
      <nav aria-label="Pages">
        {pages.map(({ path, name }) => (
          <a key={path} href={href(path)} aria-current={path === current ? 'page' : undefined}>
            {name}{' '}
            {path === '/topics' && summary?.topicsNeedYou && (
              <Icon name="warning" tone="warn not-phone" label="need you" />
            )}
            {path === '/alarms' && summary?.alarmsFiring && (
              <Icon name="warning" tone="dead" label="firing" />
            )}
            {path === '/dead' && !!summary?.deadLetters && (
              <span class="dead not-phone">{figure(summary.deadLetters)}</span>
            )}
          </a>
        ))}
      </nav>
      <button
        class="goto"
        data-key="/"
        aria-label="Go to a queue or a message"
        onClick={() => dialog.set(<GoTo />)}
      >
        <Icon name="find" />
        <span class="cut">Go to a queue or a message</span>
        <kbd aria-hidden="true">/</kbd>
      </button>
      {server?.testBench && server.can.operate && (
        <a
          class="button plain"
          href={href('/bench')}
          aria-current={current === '/bench' ? 'page' : undefined}
        >
          Test bench
        </a>
      )}
      {server && (
        <Select
          label="Region and account"
          class={server.namespaces.length > 1 ? '' : 'desktop-only'}
          value={`${server.region},${server.account}`}
          options={server.namespaces.map(
            ({ region, account }) => [`${region},${account}`, `${region}, ${account}`] as const,
          )}
          set={namespace => go(href(current, { in: namespace }))}
        />
      )}
      <button
        class={`plain live ${isLive && !isDown ? '' : 'still'}`}
        data-key="l"
        title={isLive ? 'Pause live updates' : 'Resume live updates'}
        onClick={toggleLive}
      >
        {isLive ? 'Live' : 'Paused'}
      </button>
      <button class="plain" aria-label="Light or dark" onClick={toggleTheme}>
        <Icon name="theme" />
      </button>
      <button
        class="plain not-phone"
        data-key="?"
        aria-label="Keyboard shortcuts"
        onClick={() => go(here({ keys: 1 }), 'replace')}
      >
        ?
      </button>
      {server?.who && <Account who={server.who} />}
    </header>
  )
}
