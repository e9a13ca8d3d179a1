// Tries to sign values that a ledger cannot store exactly. inexact.py does the same.
import assert from 'node:assert'
import { connect, Key } from '../aergo.js'

const shop = await connect(process.argv[2], await Key.load(process.argv[3]))
for (const stock of [12.5, 0.19, -0.5, 99.5, 2 ** 53, 2n ** 63n, -(2n ** 63n) - 1n, NaN, Infinity, undefined, 'half \ud83c', [1.5], new Date()]) {
  await assert.rejects(shop.call('shop.add_item', { sku: 'tea', stock }), /argument stock/)
}
for (const value of [NaN, undefined, 2 ** 53, 2n ** 64n, '\udf75']) {
  await assert.rejects(shop.query('SELECT ?1, ?2', [1, value]), /parameter \?2/)
}
await assert.rejects(shop.sign('shop.sell', {}, { gasLimit: 20.5 }), /gasLimit/)
await assert.rejects(shop.sign('shop.sell', {}, { idempotencyKey: 1.5 }), /idempotencyKey/)
await assert.rejects(shop.sign('shop.sell', new Map([['n', 1]])), /the arguments are an object/)
for (const sku of ['🍵', 'tea']) await shop.call('shop.add_item', { sku, stock: 2n ** 63n - 1n }, { idempotencyKey: null })
for (const row of await shop.query('SELECT sku, stock, ?1 AS x FROM shop.item ORDER BY sku', [0.5])) console.log(`${row.sku} ${row.stock} ${row.x}`)
