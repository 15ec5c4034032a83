// A real OpenID Connect provider, with one client and a form that asks only for a name.
// Usage: node provider.cjs REDIRECT_URI. It prints its URL.

const { createServer } = require('node:http')
const { Provider } = require('oidc-provider')

const groups = { ada: ['staff', 'sre'], bob: ['sales'] }

const server = createServer().listen(0, '127.0.0.1', () => {
  const url = `http://127.0.0.1:${server.address().port}`
  const provider = new Provider(url, {
    clients: [{ client_id: 'queues', client_secret: 'secret-of-the-client', redirect_uris: [process.argv[2]] }],
    pkce: { required: () => true },
    claims: { email: ['email'], groups: ['groups'] },
    conformIdTokenClaims: false, // or the groups are only at the userinfo endpoint
    features: { devInteractions: { enabled: false } },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@example.com`, groups: groups[sub] }) }),
  })
  const serveProtocol = provider.callback()

  server.on('request', async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, url)
    if (!pathname.startsWith('/interaction/')) return serveProtocol(request, response)
    const accountId = searchParams.get('name')
    if (searchParams.has('cancel')) return provider.interactionFinished(request, response, { error: 'access_denied' })
    if (!accountId) {
      response.setHeader('Content-Type', 'text/html')
      return response.end('<form><input name="name" aria-label="Name"><button>Continue</button><button name="cancel">Cancel</button></form>')
    }
    const grant = new provider.Grant({ accountId, clientId: 'queues' })
    grant.addOIDCScope('openid email groups')
    await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } })
  })
  console.log(`issuer ${url}`)
})
