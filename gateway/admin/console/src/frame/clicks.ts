// A click often changes what is under the pointer, so a repeated click would act on something that the user has not seen.

let control: Element | null = null

/** Returns the link or button that the user has last activated, with the mouse or the keyboard. */
export const lastControl = () => control

function discard(event: Event) {
  event.preventDefault()
  event.stopImmediatePropagation()
}

/** Discards the second click of every double click, and the repeats of an Enter key that is held down. */
export function ignoreRepeatedClicks() {
  function onClick(event: MouseEvent) {
    if (event.detail > 1) discard(event)
    else control = (event.target as Element).closest('a, button')
  }
  // A second press would move the focus or open a list. On text, it still selects a word.
  function onMouseDown(event: MouseEvent) {
    if (event.detail > 1 && control) discard(event)
  }
  function onKeyDown(event: KeyboardEvent) {
    const addsLine = event.target instanceof HTMLTextAreaElement && !event.ctrlKey && !event.metaKey
    if (event.key === 'Enter' && event.repeat && !addsLine) discard(event)
  }

  addEventListener('click', onClick, true)
  addEventListener('mousedown', onMouseDown, true)
  addEventListener('keydown', onKeyDown, true)
}
