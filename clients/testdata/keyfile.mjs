// Prints the account of each key file, or why it is refused. keyfile.py does the same.
import { Key, Refused } from '../aergo.js'

for (const file of process.argv.slice(2)) {
  try {
    console.log((await Key.load(file)).account)
  } catch (e) {
    if (!(e instanceof Refused)) throw e
    console.log(e.what)
  }
}
