import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { dialog } from '../state/frame'
import { navigate, currentHref, route, setInput, shownQueue } from '../state/route'

/** The value of the URL parameter `send` when no queue is selected. It is not a valid queue name. */
export const ANY_QUEUE = '*'

export const openSend = () => navigate(currentHref({ send: shownQueue().name ?? ANY_QUEUE }), 'replace')
export const openSearch = () => setInput('search', {})
export const openNewQueue = () => navigate(currentHref({ new: 1 }), 'replace')
export const openSettings = (name: string) => navigate(currentHref({ settings: name }), 'replace')

export function closeDialog() {
  document.querySelector('dialog')?.close() // close now, because a modal dialog traps the focus
  if (!dialog.get()) setInput('search', undefined) // a dialog that the search has opened returns to it
  dialog.set(undefined)
  const named = ['send', 'new', 'settings', 'keys'].filter(name => route.get().params.has(name))
  if (named.length) navigate(currentHref(Object.fromEntries(named.map(name => [name, undefined]))), 'replace')
}

interface Props {
  title: string
  class?: string
  /** Called on submit, including by Ctrl+Enter. The default closes the dialog. */
  onSubmit?(): void
  children: ComponentChildren
}

/** A modal dialog that contains a form. It opens when it is mounted. */
export function Dialog({ title, onSubmit = closeDialog, children, ...props }: Props) {
  const element = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const opened = element.current!
    opened.showModal()
    addEventListener('keydown', onKeyDown) // on the window, because the focused button may be removed
    return () => {
      removeEventListener('keydown', onKeyDown)
      opened.close()
    }
  }, [])

  function onKeyDown(event: KeyboardEvent) {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return
    event.preventDefault()
    element.current?.querySelector<HTMLElement>('[type=submit], .main')?.click()
  }
  function submit(event: Event) {
    event.preventDefault()
    onSubmit()
  }

  return (
    <dialog
      {...props}
      ref={element}
      aria-label={title}

      onCancel={closeDialog}
      onClose={() => element.current && closeDialog()}
    >
      <form onSubmit={submit}>
        <h2>{title}</h2>
        {children}
      </form>
    </dialog>
  )
}

export const Cancel = ({ text = 'Cancel' }: { text?: string }) => (
  <button type="button" class="push" onClick={closeDialog}>
    {text}
  </button>
)

/** The Close button of a read-only dialog. */
export const Close = () => (
  <button type="submit" class="main push">
    Close
  </button>
)
