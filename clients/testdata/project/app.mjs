// A user's ES module with the installed package. It also compares the declared names with those of the code.
import * as aergo from 'aergo-git'

/** @type {(got: unknown, want: string) => void} */
function expect (got, want) {
  if (String(got) !== want) throw new Error(`got ${got}, want ${want}`)
}

const [address, file, replica] = process.argv.slice(2)
const key = await aergo.Key.load(file)
const shop = await aergo.connect(address, key, { timeout: 60_000 })
expect(aergo.version, '1.2.0-rc.3')
const receipt = await shop.call('shop.put', { id: 1n, data: Uint8Array.of(1, 2) }, { gasLimit: 50_000 })
expect(receipt.rows?.[0].id, '1')
expect((await shop.query('SELECT data FROM shop.note WHERE id = ?1', [1], { binary: true }))[0].data, '1,2')
expect(await (await aergo.connect(replica, key)).call('shop.put', { id: 2 }).catch(e => e instanceof aergo.Waiting), 'true')

export function mistakes () {
  // @ts-expect-error: a list is no argument
  shop.call('shop.put', { id: [1] })
  // @ts-expect-error: there is no such option
  shop.call('shop.put', {}, { gas: 1 })
}

/**
 * tsc demands that names are exactly the declared members, and the run that they are exactly the real ones.
 * @type {<T extends object>(value: T, names: Record<Exclude<keyof T, keyof Error | 'prototype'>, 1>) => void}
 */
function members (value, names) {
  const builtIn = ['constructor', 'prototype', 'length', 'name', 'message', 'stack']
  const methods = typeof value === 'function' ? {} : Object.getPrototypeOf(value) ?? {}
  expect([value, methods].flatMap(Object.getOwnPropertyNames).filter(name => !builtIn.includes(name)).sort(), String(Object.keys(names).sort()))
}

members(aergo, { version: 1, connect: 1, enter: 1, sessionToken: 1, askHost: 1, Key: 1, Refused: 1, Waiting: 1 })
members(aergo.Key, { new: 1, load: 1, parse: 1, ofSeed: 1, ofBrowser: 1 })
members(key, { public: 1, account: 1, line: 1, save: 1, sign: 1, signBytes: 1 })
members(new aergo.Refused('AG0411', 'no'), { code: 1, what: 1, next: 1, receipt: 1 })
members(new aergo.Waiting(receipt), { code: 1, receipt: 1 })
members(shop, {
  id: 1, key: 1, account: 1, by: 1, branch: 1, branchID: 1, price: 1, stranger: 1,
  call: 1, sign: 1, submit: 1, query: 1, follow: 1, store: 1, get: 1, merge: 1, approve: 1, accept: 1, admit: 1
})
