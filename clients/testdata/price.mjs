// Calls on a branch with a price. price.py does the same.
import { connect, Key } from '../aergo.js'

const shop = await connect(process.argv[2], await Key.load(process.argv[3]))
const receipt = await shop.call('shop.add_item', { sku: 'tea', stock: 1 })
console.log(`${shop.price} ${receipt.fee / receipt.gas}`)
shop.price -= 1
console.log((await shop.submit([await shop.sign('shop.sell', { sku: 'tea', n: 1 })]))[0].code)
