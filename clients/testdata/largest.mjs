// Sends the largest values, and reads them back. largest.py does the same.
import assert from 'node:assert/strict'
import { randomFillSync } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { connect, Key } from '../aergo.js'

const shop = await connect(process.argv[2], await Key.load(process.argv[3])), till = await connect(process.argv[2], null, { token: 'till:secret' })
const notes = [{ id: 1, text: '🍵é"1'.repeat(2 ** 21), data: null }, { id: 2, text: null, data: randomFillSync(new Uint8Array(2 ** 24)) }]
for (const receipt of await shop.submit(await Promise.all(notes.map(note => shop.sign('shop.put', note, { gasLimit: 1e8 }))))) {
  assert.equal(receipt.status, 'ok', receipt.reason)
}
for (const note of notes) {
  await till.call('shop.put', { ...note, id: -note.id }, { gasLimit: 1e8 })
  const rows = await shop.query('SELECT abs(id) AS id, text, data FROM shop.note WHERE text = ?1 OR data = ?2', [note.text, note.data], { binary: true })
  assert(isDeepStrictEqual(rows, [note, note])) // deepEqual would print them
}
