/** Why the last delivery of a message has failed, if the server saw it. */
export function LastError({ text }: { text?: string }) {
  if (!text) return null
  return (
    <div class="last-error">
      <h3>Last error</h3>
      <bdi>{text}</bdi>
    </div>
  )
}
