// Works on a private ledger whose server loses answers. story.py does the same.
import { connect, Key, Refused } from '../aergo.js'

const [address, file] = process.argv.slice(2)
const say = (what, ...answer) => console.log(what, JSON.stringify(answer, (_, v) => typeof v === 'bigint' ? `${v}` : v).replace(/"(\d+)"/g, '$1'))
const refused = (what, doing) => doing.then(r => say(what, r), e => {
  if (!(e instanceof Refused)) throw e
  say(what, e.code, e.receipt !== undefined && e.receipt.status)
})

await refused('without a key', connect(address))
const key = await Key.load(file)
const shop = await connect(address, key)
const sold = await shop.call('shop.sell', { sku: 'tea', n: 2 }, { idempotencyKey: 'order 1', message: 'Thé pour deux' })
say('sold', sold.rows, sold.repeated)
say('message', (await shop.get('transactions/' + sold.transaction)).message === 'Thé pour deux')
const again = await shop.call('shop.sell', { sku: 'tea', n: 2 }, { idempotencyKey: 'order 1' })
say('again', again.rows, again.transaction === sold.transaction)
await refused('another order', shop.call('shop.sell', { sku: 'tea', n: 3 }, { idempotencyKey: 'order 1' }))
await refused('too much', shop.call('shop.sell', { sku: 'tea', n: 1000 }))
const many = await shop.submit(await Promise.all([1, 1000, 3].map(n => shop.sign('shop.sell', { sku: 'tea', n }))))
say('many', many.map(r => r.status))
say('left', await shop.query('SELECT stock, ?2 AS big FROM shop.item WHERE sku = ?1', ['tea', 2n ** 62n]))
say('before', await shop.query('SELECT stock FROM shop.item', [], { at: 'main~1' }))
const events = []
for await (const block of shop.follow('0')) {
  events.push(...block.events.map(e => e.fields.n))
  if (events.length === 3) break
}
say('events', events)
const [early] = await shop.submit([await shop.sign('shop.sell', { sku: 'tea', n: 1 })], 'ordered')
say('early', early.status, early.promise.slice(0, 17))
const { rows: [paper] } = await shop.call('shop.attach', { file: await shop.store(new Blob(['the paper']), 'pdf') })
say('paper', [{ size: paper.size, type: paper.type }])
