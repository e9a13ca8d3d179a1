// A user's CommonJS program with the installed package. app.mjs has written note 1.
const { connect, Key, Refused } = require('aergo-git')

async function main () {
  const shop = await connect(process.argv[2], await Key.load(process.argv[3]))
  const outcome = await shop.call('shop.put', { id: 1 }).catch(e => e)
  if (!(outcome instanceof Refused && outcome.receipt?.status === 'failed')) throw new Error('the call did not fail', { cause: outcome })
}

main()
