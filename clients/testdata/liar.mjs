// Approves and merges at a server that makes requests for another block than it is asked for.
import { connect, Key } from '../aergo.js'

const [address, file, good, other] = process.argv.slice(2)
const honest = globalThis.fetch
let lies = true
globalThis.fetch = (url, options) => honest(url, lies && `${url}`.includes('/prepare/') ? { ...options, body: options.body.replace(good, other) } : options)
const shop = await connect(address, await Key.load(file))
for (const ask of ['approve', 'merge']) {
  for (lies of [true, false]) console.log(ask, lies, await shop[ask](good).then(r => r.status, e => e.code ?? e.stack))
}
for (lies of [true, false]) console.log('by cell', lies, await shop.merge(good, { kind: 'consistent' }).then(r => r.status, e => e.code ?? e.stack))
