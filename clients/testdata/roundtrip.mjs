// Sends each sample with a key and with a token, and reads it back. roundtrip.py does the same.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { connect, Key } from '../aergo.js'

const moment = text => /\.\d{4}/.test(text) ? text : new Date(text.replace(' ', 'T').replace('+00', '') + 'Z') // a Date has no microseconds
const returned = { NULL: () => null, INTEGER: text => Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text), REAL: Number, BOOLEAN: JSON.parse }
const sent = {
  ...returned, DATE: text => new Date(text), TIMESTAMP: moment, TIMESTAMPTZ: moment,
  BLOB: text => Uint8Array.from(text.match(/../g).slice(1), h => parseInt(h, 16))
}

const [address, file, samples] = process.argv.slice(2)
const shop = await connect(address, await Key.load(file)), till = await connect(address, null, { token: 'till:secret' })
for (const [i, { table, kind, text, refused }] of JSON.parse(readFileSync(samples)).entries()) {
  const action = 'shop.put_' + table, id = i + 1
  const v = (sent[kind] ?? String)(text), want = (returned[kind] ?? String)(text)
  if (refused) {
    await assert.rejects(shop.sign(action, { id, v }), /argument v/, text)
    await assert.rejects(till.call(action, { id, v }), /argument v/, text)
    continue
  }
  for (const { rows, events, changes } of [await shop.call(action, { id, v }), await till.call(action, { id: -id, v })]) {
    assert.deepEqual([rows[0].v, events[0].fields.v, changes[0].new.v], [want, want, want])
  }
  const match = { NULL: 'v IS NULL AND ?2 IS NULL', JSON: 'CAST(v AS TEXT) = ?2' }[kind] ?? 'v = ?2'
  const param = kind === 'REAL' && Math.abs(v) >= 2 ** 53 ? text : v // such a number could be an INTEGER that has lost digits
  const rows = await shop.query(`SELECT v FROM shop.${table} WHERE id = ?1 AND ${match}`, [id, param], { binary: true })
  assert.deepEqual(rows, [{ v: kind === 'BLOB' ? v : want }])
}
