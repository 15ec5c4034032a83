import { useEffect, useState } from 'preact/hooks'

/** A click or a key press that follows a warning sooner than this was begun without knowing the warning. */
const REACTION_MS = 600

/** Reports whether one of the warnings has appeared too recently for the user to have noticed it. */
export function useIsFresh(warnings: string[]) {
  const [noticed, setNoticed] = useState<string[]>([])
  const isFresh = warnings.some(warning => !noticed.includes(warning))
  useEffect(() => {
    const timer = setTimeout(() => setNoticed(warnings), isFresh ? REACTION_MS : 0)
    return () => clearTimeout(timer)
  }, [JSON.stringify(warnings)])
  return isFresh
}
