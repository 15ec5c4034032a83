// All that the browser keeps. It never keeps a message or a token.

import { Store } from './store'

function preference(name: string): Store<string | null> {
  const store = new Store<string | null>(null)
  const ifAllowed = (access: () => void) => {
    try {
      access()
    } catch {
      // The browser forbids storage, so the choice lasts as long as the page.
    }
  }
  ifAllowed(() => store.set(localStorage.getItem(name)))
  store.subscribe(() => ifAllowed(() => localStorage.setItem(name, store.get() ?? '')))
  return store
}

export const theme = preference('theme')
export const queueOrder = preference('order')
export const singleKeys = preference('keys')

export function applyTheme() {
  document.documentElement.style.colorScheme = theme.get() ?? ''
}

export function toggleTheme() {
  const dark = theme.get() ? theme.get() === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches
  theme.set(dark ? 'light' : 'dark')
  applyTheme()
}
