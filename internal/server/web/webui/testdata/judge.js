// Judges codes as the page for telephones does. It reads what the page knows, and then a code on each line.
const { readFileSync } = require('node:fs')
const { runInThisContext } = require('node:vm')
for (const file of ['libraries.js', 'check.js']) runInThisContext(readFileSync('static/' + file, 'utf8'))

const [known, ...codes] = readFileSync(0, 'utf8').trim().split('\n')
const page = JSON.parse(known)
for (const code of codes) {
  let said = 'no'
  try {
    const is = judge(code, page)
    const cells = is.row.map(([name, cell]) => `${name}=${cell instanceof Uint8Array ? '0x' + hex(cell) : cell}`)
    said = [is.branch, is.block, is.table, is.producer, is.made, is.signed, ...cells].join('|')
  } catch {}
  console.log(JSON.stringify(said))
}
