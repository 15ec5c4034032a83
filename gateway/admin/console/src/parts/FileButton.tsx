import { useRef } from 'preact/hooks'

/** A button that lets the reader choose a file. */
export function FileButton({ text, set }: { text: string; set(file: File): void }) {
  const input = useRef<HTMLInputElement>(null)
  function take() {
    const field = input.current!
    const file = field.files?.[0]
    field.value = '' // or the same file could not be chosen again
    if (file) set(file)
  }
  return (
    <>
      <input ref={input} type="file" hidden onChange={take} />
      <button type="button" class="link" onClick={() => input.current?.click()}>
        {text}
      </button>
    </>
  )
}
