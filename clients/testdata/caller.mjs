// Calls a ledger that it may not read. caller.py does the same.
import { connect, Key } from '../aergo.js'

const shop = await connect(process.argv[2], await Key.load(process.argv[3]))
const receipt = await shop.call('shop.sell', { sku: 'tea', n: 1 })
console.log(`${receipt.rows[0].stock} ${receipt.changes.length}`)
await shop.query('SELECT * FROM shop.item').catch(e => console.log(e.code))
