// Sign-in exchanges a token for an HttpOnly session cookie. Signing in or out reloads the page, which
// discards the previous user's data.

import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { api } from '../api/client'
import { useAction } from '../api/useAction'
import { Field, Input } from '../parts/controls'
import { PageHeader } from '../parts/PageHeader'
import { Logo } from '../parts/Icon'
import { ErrorMessage } from '../parts/states'
import { dialog, showToast, status } from '../state/frame'
import { useStore } from '../state/store'
import { leave } from '../state/unsaved'
import { Cancel, Dialog } from './Dialog'
import { backToPage, finishSignIn, ProviderButtons, useIssuers } from './Providers'

/** Returns the fields of the token form and the function that submits it. */
function useSignIn() {
  const [token, setToken] = useState('')
  const { run, error } = useAction()
  const submit = () =>
    run(async () => {
      if (!/^[!-~]+$/.test(token.trim()))
        throw new Error('The token is invalid because it contains spaces or special characters.')
      await api('post', '/api/session', { token: token.trim() })
      location.reload()
    })
  const fields = (
    <div>
      <Field label="Token">
        <Input type="password" autocomplete="current-password" required value={token} set={setToken} />
      </Field>
      <p class="soft above-1">
        To create a token, run <code>queues key create NAME --token --role ROLE</code> on the server.
      </p>
      <ErrorMessage error={error} />
    </div>
  )
  return { fields, submit }
}

/** The layout of the pages that are shown before sign-in. */
const SignedOutLayout = ({ children }: { children: ComponentChildren }) => (
  <>
    <header class="top">
      <span class="logo">
        <Logo />
      </span>
      <b>Queues</b>
    </header>
    <main>
      <div class="welcome">{children}</div>
    </main>
  </>
)

export function SignInPage() {
  const { fields, submit } = useSignIn()
  const issuers = useIssuers()
  const onSubmit = (event: Event) => {
    event.preventDefault()
    submit()
  }
  return (
    <SignedOutLayout>
      <PageHeader title={issuers.length ? 'Sign in' : 'Sign in with a token'} />
      <div class="above-4">
        <ProviderButtons issuers={issuers} />
      </div>
      <form class="above-4" onSubmit={onSubmit}>
        {fields}
        <button type="submit" class={issuers.length ? 'above-4' : 'main above-4'}>
          Sign in
        </button>
      </form>
    </SignedOutLayout>
  )
}

/** The page at /signin/ISSUER, which completes the sign-in after the identity provider redirects to it. */
export function SignInCallbackPage({ issuer }: { issuer: string }) {
  const { run, error } = useAction()
  useEffect(() => void run(() => finishSignIn(issuer)), [])
  return (
    <SignedOutLayout>
      <PageHeader title={error ? 'You are not signed in' : 'Signing in…'} />
      <ErrorMessage error={error} />
      {error && (
        <button class="main above-4" onClick={backToPage}>
          Back to the console
        </button>
      )}
    </SignedOutLayout>
  )
}

function SignInDialog({ hint }: { hint?: string }) {
  const { fields, submit } = useSignIn()
  const issuers = useIssuers()
  return (
    <Dialog title={issuers.length ? 'Sign in' : 'Sign in with a token'} class="slim" onSubmit={submit}>
      <p>{hint}</p>
      <ProviderButtons issuers={issuers} />
      {fields}
      <div class="bar">
        <Cancel />
        <button type="submit" class={issuers.length ? '' : 'main'}>
          Sign in
        </button>
      </div>
    </Dialog>
  )
}

/** Tells a user with limited permissions how to get more, because the console hides forbidden actions. */
function LimitedAccess() {
  const can = useStore(status)?.can
  if (!can?.hint) return null
  return (
    <button class="plain soft not-phone" onClick={() => dialog.set(<SignInDialog hint={can.hint} />)}>
      Limited access
    </button>
  )
}

/** Shows the signed-in user and the sign-out button in the top bar. */
export function Account({ who }: { who: string }) {
  const signOut = () =>
    api('delete', '/api/session', {}).then(
      () => location.reload(),
      (error: Error) => showToast(`The sign-out did not complete. ${error.message}`),
    )
  const [, role, person] = /:assumed-role\/(.+)\/(.+)$/.exec(who) ?? []
  return (
    <>
      {person && (
        <span class="who soft cut not-phone" title={`${person} as ${role}`}>
          {person}
        </span>
      )}
      <LimitedAccess />
      <button class="plain" title={`Signed in as ${who}`} onClick={() => leave('page', signOut)}>
        Sign out
      </button>
    </>
  )
}
