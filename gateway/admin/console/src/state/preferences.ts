// User preferences, saved in localStorage. Messages and tokens are never saved there.

import { Store } from './store'

/** Returns a store that is persisted in localStorage under the given name. */
function preference(name: string): Store<string | null> {
  const store = new Store<string | null>(null)
  const ifAllowed = (access: () => void) => {
    try {
      access()
    } catch {
      // Storage is disabled, so the preference lasts only until the page is reloaded.
    }
  }
  ifAllowed(() => store.set(localStorage.getItem(name)))
  store.subscribe(() => ifAllowed(() => localStorage.setItem(name, store.get() ?? '')))
  return store
}

export const theme = preference('theme')
export const queueOrder = preference('order')
export const singleKeys = preference('keys')
export const hiddenTasks = preference('tasks')

export function applyTheme() {
  document.documentElement.style.colorScheme = theme.get() ?? ''
}

export function toggleTheme() {
  const dark = theme.get() ? theme.get() === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches
  theme.set(dark ? 'light' : 'dark')
  applyTheme()
}
