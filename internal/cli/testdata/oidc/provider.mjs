// Runs the npm package oidc-provider on loopback: node provider.mjs KIND. It prints its address, and then reads the redirect URL
// of its only client. Every login is for Chris of the group sales, who agrees to everything, until a request for /leave.
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'

const { Provider } = await import(pathToFileURL(createRequire(import.meta.url).resolve('oidc-provider'))) // import ignores NODE_PATH

// The package's own pages would load a font from the internet.
const show = (ctx, html) => Object.assign(ctx, { type: 'html', body: `<!DOCTYPE html>${html}` })
const submit = form => `${form}<button form="${form.match(/id="(.*?)"/)[1]}">Yes</button>`
const deviceFlow = {
  enabled: true,
  userCodeInputSource: (ctx, form) => show(ctx, submit(form)),
  userCodeConfirmSource: (ctx, form) => show(ctx, '<h1>Confirm</h1>' + submit(form)),
  successSource: ctx => show(ctx, '<h1>Done</h1>')
}

const offline = { scopes: ['openid', 'offline_access'], grants: ['authorization_code', 'refresh_token'] }
const withDevice = { ...offline, deviceFlow, grants: [...offline.grants, 'urn:ietf:params:oauth:grant-type:device_code'] }
const kind = {
  usual: { ...withDevice, hasExtras: true },
  basic: { ...withDevice, methods: ['client_secret_basic'] },
  restricted: { ...offline, deviceFlow, grants: ['authorization_code'] }, // the client may use neither
  minimal: { scopes: ['openid'], grants: ['authorization_code'], methods: ['client_secret_basic'] }
}[process.argv[2]]

const server = createServer().listen(0, '127.0.0.1')
await once(server, 'listening')
const issuer = `http://127.0.0.1:${server.address().port}`
console.log(issuer)
const [redirect] = await once(createInterface({ input: process.stdin }), 'line')

let hasLeft = false
const chris = { accountId: '4711', claims: () => ({ sub: '4711', preferred_username: 'chris', groups: ['sales'] }) }
const hasExtras = kind.hasExtras ?? false
const provider = new Provider(issuer, {
  clients: [{ client_id: 'aergo', client_secret: 'a+secret/word', redirect_uris: [redirect], grant_types: kind.grants }],
  ...kind.methods && { clientAuthMethods: kind.methods },
  scopes: kind.scopes,
  claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
  conformIdTokenClaims: !hasExtras, // only UserInfo then has the name and the groups
  findAccount: () => hasLeft ? undefined : chris,
  jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
  renderError: (ctx, out) => show(ctx, JSON.stringify(out)),
  features: {
    devInteractions: { enabled: false },
    deviceFlow: kind.deviceFlow ?? { enabled: false },
    revocation: { enabled: hasExtras },
    rpInitiatedLogout: { enabled: hasExtras }
  }
})

async function agree (request, response) {
  const { params } = await provider.interactionDetails(request, response)
  const grant = new provider.Grant({ accountId: chris.accountId, clientId: params.client_id })
  grant.addOIDCScope(params.scope)
  await provider.interactionFinished(request, response, { login: { accountId: chris.accountId }, consent: { grantId: await grant.save() } })
}

const serve = provider.callback()
server.on('request', (request, response) => {
  if (request.url.startsWith('/interaction/')) return agree(request, response)
  if (request.url !== '/leave') return serve(request, response)
  hasLeft = true
  response.end()
})
console.log('ready')
