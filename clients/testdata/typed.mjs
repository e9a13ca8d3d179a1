// Sends a value of each type, and reads it back. typed.py does the same.
import assert from 'node:assert'
import { connect, Key } from '../aergo.js'

const shop = await connect(process.argv[2], await Key.load(process.argv[3]))
const bill = {
  total: '123456789012345678901234.5', paid: false, weight: 0.1, due: new Date('2026-03-01'), at: new Date('2026-03-01T12:00:00.5+09:00'),
  term: '-1 days -1 seconds', id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'
}
for (const [name, value] of [['total', 12.5], ['weight', Infinity], ['due', bill.at], ['at', new Date(NaN)]]) {
  await assert.rejects(shop.call('shop.add', { ...bill, [name]: value }), new RegExp('argument ' + name))
}
await shop.call('shop.add', bill)
const where = 'total = ?1 AND paid = ?2 AND weight = ?3 AND due = ?4 AND at = ?5 AND term = ?6 AND id = ?7'
for (const row of await shop.query('SELECT * FROM shop.bill WHERE ' + where, Object.values(bill))) console.log(JSON.stringify(row))
console.log((await shop.call('shop.measure', { text: 'x'.repeat(1_100_000) })).rows[0].n)
