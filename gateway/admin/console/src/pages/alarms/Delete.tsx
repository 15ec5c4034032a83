import type { Action } from '../../api/action'
import { ActionDialog } from '../../dialogs/ActionDialog'
import { dialog } from '../../state/frame'

/** A button that opens the dialog for deleting something, such as "alarm late". */
export function Delete<T>({ what, action }: { what: string; action: Action<T> }) {
  const confirmation = (
    <ActionDialog
      title={`Delete ${what}`}
      class="slim"
      button="Delete permanently"
      destroys
      action={action}
      done={() => `Deleted the ${what}.`}
    />
  )
  return (
    <button class="link soft" onClick={() => dialog.set(confirmation)}>
      Delete…
    </button>
  )
}
