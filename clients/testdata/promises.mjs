// Checks the promises of docs/reference/clients.md. promises.py does the same.
import assert from 'node:assert/strict'
import { connect, Key, Waiting } from '../aergo.js'

const [address, file, replica] = process.argv.slice(2)
const key = await Key.load(file), token = 'till:secret'
const shop = await connect(address, key), till = await connect(address, null, { token })

// The address pins the server and the ledger.
await assert.rejects(connect(address.slice(0, -32) + '0'.repeat(32), key), { code: 'AG0802' })
await assert.rejects(connect(address.replace('https:', 'http:'), key), { code: 'AG0802' })
await assert.rejects(connect(address.replace('#', '#0'), key), { code: 'AG0601' })
for (const options of ['draft', { branch: 'draft' }]) await assert.rejects(connect(address, key, options), { code: 'AG0202' })
await assert.rejects(connect(address, key, { timeOut: 1 }), /no option timeOut/)

// The answer to the token's first call is cut off, and the call runs once.
const first = await till.call('shop.put', { id: 1, data: Uint8Array.of(0, 254) }, { message: 'first' })
assert(first.repeated)
assert.equal((await till.get('transactions/' + first.transaction)).message, 'first')
await assert.rejects(connect(address, null, { token: 'till:wrong' }), { code: 'AG0501' })
await assert.rejects(till.call('shop.put', { id: 9, text: Uint8Array.of(1) }), /argument text/)
await assert.rejects(till.sign('shop.put', { id: 9 }), /needs a key/)

// A BLOB that was read as a text is an argument again, and no column or value is lost.
const [{ data }] = await shop.query('SELECT data FROM shop.note')
await shop.call('shop.put', { id: 2, data, text: data })
assert.deepEqual(await shop.query('SELECT text, data FROM shop.note WHERE id = 2', [], { binary: true }), [{ text: '0x00fe', data: Uint8Array.of(0, 254) }])
assert.deepEqual(await shop.query('SELECT a.id, b.id FROM shop.note a JOIN shop.note b ON a.id < b.id'), [{ 'id:1': 1, id: 2 }])
assert.deepEqual(await shop.query('SELECT 3e18 AS x'), [{ x: 3e18 }])
assert.equal((await shop.query('SELECT ?1 AS x', ['x'.repeat(2 ** 24)]))[0].x.length, 2 ** 24)
for await (const block of till.follow(first.block, { rows: true })) {
  assert.deepEqual(block.rows[0].key, { id: 2 })
  break
}

// A refusal says what is wrong.
await assert.rejects(shop.call('shop.put', { id: 'nine' }), /put\(id INTEGER, text TEXT, data BLOB\)/)
assert.equal((await shop.submit([await shop.sign('none.put', { id: 9 })]))[0].code, 'AG0401')
await assert.rejects(shop.sign('shop.put', { id: 9, data: new Uint8Array(2 ** 24 + 1) }), /16 MiB/)
for (const ledger of [shop, till]) await assert.rejects(ledger.call('shop.put', { id: 9 }, { gasLimit: 1 }), { code: 'AG0420' })

for (const path of ['silent', 'unfinished']) {
  await assert.rejects(connect(address, key, { timeout: 300 }).then(hasty => hasty.get(path)), { name: 'TimeoutError' })
}

// Without its producer, a call waits. Its idempotency key gets the outcome later.
const order = ledger => ledger.call('shop.put', { id: 3 }, { idempotencyKey: 'note 3' })
await assert.rejects(order(await connect(replica, key)), Waiting)
await assert.rejects(order(await connect(replica, null, { token })), Waiting)
assert.equal((await order(await connect(replica, key, { allowWaiting: true }))).status, 'waiting')
assert.deepEqual((await order(shop)).rows, [{ id: 3 }])
