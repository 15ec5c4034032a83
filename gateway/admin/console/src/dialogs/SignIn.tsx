// The token becomes a cookie that no script can read. Signing in or out reloads the page,
// so that nothing stays of what the previous reader saw.

import { useState } from 'preact/hooks'
import { api } from '../api/client'
import { useAction } from '../api/useAction'
import { Field, Input } from '../parts/controls'
import { Head } from '../parts/Head'
import { Logo } from '../parts/Icon'
import { Failure } from '../parts/states'
import { say } from '../state/frame'
import { Cancel, Dialog } from './Dialog'

function useSignIn() {
  const [token, setToken] = useState('')
  const { run, error } = useAction()
  const submit = () =>
    run(async () => {
      if (!/^[!-~]+$/.test(token.trim()))
        throw new Error('That is not a token: it has spaces or special characters.')
      await api('post', '/api/session', { token: token.trim() })
      location.reload()
    })
  const fields = (
    <div>
      <Field label="Token">
        <Input type="password" autocomplete="current-password" required value={token} set={setToken} />
      </Field>
      <p class="soft above-1">
        <code>queues keys new NAME --token --policy FILE</code> makes one, on the server's machine.
      </p>
      <Failure error={error} />
    </div>
  )
  return { fields, submit }
}

export function SignInPage() {
  const { fields, submit } = useSignIn()
  const onSubmit = (event: Event) => {
    event.preventDefault()
    submit()
  }
  return (
    <>
      <header class="top">
        <span class="logo">
          <Logo />
        </span>
        <b>Queues</b>
      </header>
      <main>
        <div class="welcome">
          <Head title="Sign in with a token" />
          <form class="above-4" onSubmit={onSubmit}>
            {fields}
            <button type="submit" class="main above-4">
              Sign in
            </button>
          </form>
        </div>
      </main>
    </>
  )
}

export function SignInDialog() {
  const { fields, submit } = useSignIn()
  return (
    <Dialog title="Sign in with a token" class="slim" onSubmit={submit}>
      {fields}
      <div class="bar">
        <Cancel />
        <button type="submit" class="main">
          Sign in
        </button>
      </div>
    </Dialog>
  )
}

export function Account({ who }: { who: string }) {
  const signOut = () =>
    api('delete', '/api/session', {}).then(
      () => location.reload(),
      (error: Error) => say(`You are still signed in. ${error.message}`),
    )
  return (
    <button class="plain" title={`Signed in as ${who}`} onClick={signOut}>
      Sign out
    </button>
  )
}
