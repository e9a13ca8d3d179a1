// Signs what the golden vectors say. A server gives each of them a ledger.
import { readFile } from 'node:fs/promises'
import { connect, Key } from '../aergo.js'

const [url, file] = process.argv.slice(2)
const bytes = hex => Uint8Array.fromHex(hex)
for (const [i, v] of JSON.parse(await readFile(file, 'utf8')).entries()) {
  const ledger = await connect(`${url}/${i}`, await Key.parse(v.key))
  if (ledger.key.account !== v.first) throw new Error(ledger.key.account)
  Date.now = () => v.created
  crypto.getRandomValues = to => { to.set(bytes(to.length === 32 ? v.blind : v.salt).slice(-to.length)); return to }
  const args = Object.entries(v.args).map(([k, x]) => [k, String(x).startsWith('0x') ? bytes(x.slice(2)) : x])
  console.log(await ledger.sign(v.action, Object.fromEntries(args), { idempotencyKey: v.idempotency_key }))
}
