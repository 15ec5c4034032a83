import { useState } from 'preact/hooks'
import { DEBOUNCE_MS } from '../parts/controls'
import { warningCodes, type Action, type Effect, type Preview } from './action'
import { useIsFresh } from './useIsFresh'
import { POLL, useLoad } from './useLoad'

/** The latest dry run of a request, and the warnings that a confirmation accepts. */
interface Shown {
  key: string
  subject: string
  preview: Preview
  offered: Effect[]
}

const warnings = (effects: Effect[]) => effects.filter(e => e.warning)

const newWarning = () => new Error('Nothing was changed yet. Read the warnings, and then confirm again.')

/**
 * Makes the dry run of an action, and repeats it unless `once` is set. A confirmation accepts the warnings of the
 * subject's first dry run, once the user has had time to notice them. A warning that appears later needs a second
 * confirmation, because the user has already read the effects without it.
 */
export function usePreview<T>(action: Action<T> | false, once?: boolean) {
  const [shown, setShown] = useState<Shown>()
  const current = action && shown?.key === action.key ? shown : undefined
  const isFresh = useIsFresh(shown?.offered.map(e => e.text) ?? [])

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
      const { key, subject = key } = action as Action<T>
      setShown(old => {
        const offered = old?.subject === subject ? old.offered : warnings(preview.effects)
        return { key, subject, preview, offered }
      })
      return preview
    },
    { delay: shown && DEBOUNCE_MS, ...(once ? {} : POLL) },
  )

  /** Shows the effects for which the action was refused, and returns the error to show with them. */
  function refused(effects: Effect[], preview = current?.preview) {
    if (action) {
      const { key, subject = key } = action
      setShown({ key, subject, preview: { ...preview, effects }, offered: warnings(effects) })
    }
    return newWarning()
  }

  /** Returns the preview and the warnings that a confirmation accepts. It waits for a dry run that is still due. */
  async function confirm(signal: AbortSignal) {
    if (current && isFresh) throw newWarning()
    if (current) return { shown: current.preview, accept: warningCodes(current.offered) }

    const preview = await load(signal)
    const seen = shown && !isFresh ? warningCodes(shown.offered) : []
    const codes = warningCodes(preview.effects)
    const texts = shown?.preview.effects.map(e => e.text) ?? []
    const isNew = (e: Effect) => e.warning && !(seen.includes(e.code) && texts.includes(e.text))
    if (preview.effects.some(isNew)) throw refused(preview.effects, preview)
    return { shown: preview, accept: codes }
  }

  return {
    effects: (!error && current?.preview.effects) || [],
    error: action ? error : undefined,
    isFresh,
    confirm,
    refused,
  }
}
