import { useState } from 'preact/hooks'
import { DEBOUNCE_MS } from '../parts/controls'
import { warningCodes, type Action, type Effect, type Preview } from './action'
import { POLL, useLoad } from './useLoad'

/** The latest dry run of a request, and the warnings of that request that the user has had time to read. */
interface Shown {
  key: string
  preview: Preview
  read: string[]
}

const newWarning = () => new Error('Nothing was changed yet. Read the warnings, and then confirm again.')

/**
 * Makes the dry run of an action, and repeats it unless `once` is set. A warning counts as read if the request's
 * first dry run had it. A warning that appears later needs a second confirmation, because it may have appeared
 * just before the click.
 */
export function usePreview<T>(action: Action<T> | false, once?: boolean) {
  const [shown, setShown] = useState<Shown>()
  const current = action && shown?.key === action.key ? shown : undefined

  // Later dry runs name the resource of the first, so that they fail if it is recreated.
  const [resourceIds] = useState(() => new Map<string, string | undefined>())
  async function load(signal: AbortSignal) {
    if (!action) throw new Error('The form is incomplete.')
    const preview = await action.preview(resourceIds.get(action.target), signal)
    resourceIds.set(action.target, preview.resourceId)
    return preview
  }

  const { error } = useLoad(
    action && action.key,
    async signal => {
      const preview = await load(signal)
      const { key } = action as Action<T>
      setShown(old => ({ key, preview, read: old?.key === key ? old.read : warningCodes(preview.effects) }))
      return preview
    },
    { delay: shown && DEBOUNCE_MS, ...(once ? {} : POLL) },
  )

  /** Shows the effects for which the action was refused, and returns the error to show with them. */
  function refused(effects: Effect[], preview = current?.preview) {
    if (action) setShown({ key: action.key, preview: { ...preview, effects }, read: warningCodes(effects) })
    return newWarning()
  }

  /** Returns the preview and the warnings that a confirmation accepts. It waits for a dry run that is still due. */
  async function confirm(signal: AbortSignal) {
    if (current) return { shown: current.preview, accept: current.read }

    const preview = await load(signal)
    const seen = shown?.read ?? []
    const codes = warningCodes(preview.effects)
    const texts = shown?.preview.effects.map(e => e.text) ?? []
    const isNew = (e: Effect) => e.warning && !(seen.includes(e.code) && texts.includes(e.text))
    if (preview.effects.some(isNew)) throw refused(preview.effects, preview)
    return { shown: preview, accept: codes }
  }

  return {
    effects: (action && shown?.preview.effects) || [],
    error: action ? error : undefined,
    confirm,
    refused,
  }
}
