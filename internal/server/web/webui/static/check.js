// Checks proofs on paper. The page has all that this needs, so it works without a network, also as a saved file.
// The formats: docs/formats/proof.md and state-map.md of aergo-git.
const { decodeQR, hashes, sha256, sha512, verify } = library
hashes.sha512 = sha512

/** Says in which row of which ledger the digits of a code are true, or throws why they are not. */
function judge (digits, known) {
  const [version, id, said, signature, published, row] = typed(read(unhex(BigInt(digits).toString(16))), Number, Uint8Array, Map, Uint8Array, Map, Array)
  if (version !== 1) throw new Error('A newer program made this code. Open this page again while you have a network.')
  if (hex(id) !== known.branch.slice(0, 8)) throw new Error(`The code is not about the branch ${known.name}, which this page knows. Its own page opens if you point the camera of your telephone at it.`)
  const producer = known.producers.find(p => p.epoch === value(said.get(4)))
  if (!producer) throw new Error('This page does not know who produced the branch then. Open the page again while you have a network.')

  const [key, state] = rootOf(row)
  const ledger = bytes(unhex(known.ledger)), of = bytes(unhex(known.branch)), by = text(producer.account)
  const header = object(new Map([[1, number(1)], [3, of], [13, said.get(10)], [19, by], ...published, [2, ledger], [9, bytes(state)]]))
  const block = value(published.get(5))
  const statement = object(new Map([...said, [1, number(1)], [2, ledger], [3, of], [6, bytes(digest(0x31, header))], [7, published.get(5)], [11, by]]))
  const message = join(utf8('aergo-git signature 1\nhead\n'), unhex(known.ledger), digest(0x23, statement))
  if (!producer.keys.some(k => signed(signature, message, unbase64(k)))) throw new Error('The code is false, or from another ledger: the producer of the branch has not signed it.')
  if (block > producer.last) throw new Error('The branch went on without this block. Ask for a new code.')

  const [contract, name, ...cells] = tuple(key)
  const table = known.tables.find(t => (t.stored_as ?? t.table) === `${contract}.${name}` && t.since <= block)
  const stored = read(row[1]).filter((_, slot) => !table?.dropped?.includes(slot)), defaults = table && read(unbase64(table.defaults))
  if (cells.length !== table?.key || stored.length > defaults.length) throw new Error('The table has changed since this page was opened. Open the page again while you have a network.')
  cells.push(...stored, ...defaults.slice(stored.length))
  return {
    branch: known.name, table: table.table, row: table.columns.map((column, i) => [column, cells[i]]), block, made: value(published.get(7)),
    producer: producer.name || producer.account, signed: value(said.get(8))
  }
}

function typed (list, ...types) {
  if (list.length !== types.length || list.some((v, i) => v?.constructor !== types[i] || v < 0)) throw new Error('The code is damaged.')
  return list
}

function signed (signature, message, key) {
  try { return verify(signature, message, key) } catch { return false }
}

/** Computes the root of the state to which a row belongs, and returns the row's key with it. */
function rootOf (row) {
  const [present, stored, paths] = typed(row, Boolean, Uint8Array, Array)
  const [[unused, nodes]] = paths.map(path => typed(path, Uint8Array, Array))
  if (!present || paths.length !== 1 || unused.length) throw new Error('The code shows no row.')
  let key = new Uint8Array(), content = digest(0x12, stored), first, format
  for (const [level, node] of nodes.entries()) {
    const [count, index, shared, rest, rows, beside] = typed(node, Number, Number, Number, Uint8Array, Number, Uint8Array)
    if (count > 125 || index >= count || shared > key.length || (!level && rows > 1)) throw new Error('The code is damaged.')
    key = join(key.subarray(0, shared), rest)
    first ??= key
    format ??= 1 + rows // only format 2 counts the row in its leaf
    if (level) content = join(content, unhex(rows.toString(16).padStart(16, '0')))
    const top = climb(digest(0x13, [level, key.length >> 8, key.length & 255], key, content), count, index, beside)
    content = digest(level ? 0x11 : 0x10, [format, level, 0, count], top)
  }
  return [first, content]
}

function climb (hash, count, i, beside) {
  for (; count > 1; i >>= 1, count = (count + 1) >> 1) {
    if ((i ^ 1) >= count) continue // it goes up alone
    const other = beside.subarray(0, 32)
    beside = beside.subarray(32)
    hash = i & 1 ? digest(0x14, other, hash) : digest(0x14, hash, other)
  }
  if (beside.length) throw new Error('The code is damaged.')
  return hash
}

/** Reads the only value in data: CBOR, as docs/formats/encoding.md has it. The values of a map stay encoded. */
function read (data) {
  let at = 0
  const take = n => {
    if (at + n > data.length) throw new Error('The code is damaged.')
    return data.subarray(at, at += n)
  }
  const next = () => {
    const [first] = take(1), major = first >> 5, short = first & 31
    if (first === 0xfb) return real(take(8))
    if (major === 7) return { 20: false, 21: true, 22: null }[short]
    const long = short < 24 ? BigInt(short) : BigInt('0x' + hex(take(1 << short - 24)))
    const n = long > Number.MAX_SAFE_INTEGER ? long : Number(long)
    switch (major) {
      case 0: return n
      case 1: return typeof n === 'bigint' ? -1n - n : -1 - n
      case 2: return take(n)
      case 3: return new TextDecoder().decode(take(n))
      case 4: return Array.from({ length: Math.min(n, data.length) }, next)
      case 5: return new Map(Array.from({ length: Math.min(n, data.length) }, () => {
        const key = next(), from = at
        next()
        return [key, data.subarray(from, at)]
      }))
      case 6: return tagged(n, next())
    }
    throw new Error('The code is damaged.')
  }
  const all = next()
  if (at < data.length) throw new Error('The code is damaged.')
  return all
}
const value = encoded => read(encoded ?? [])

/** Reads a large integer, or a DECIMAL as its text. */
function tagged (tag, content) {
  if (tag === 2 || tag === 3) return BigInt('0x' + hex(content)) ^ BigInt(2 - tag) // tag 3 has the complement
  if (tag !== 4 || !(content[0] <= 0 && content[0] >= -1000)) throw new Error('The code is damaged.')
  return decimal(BigInt(content[1]), -content[0])
}

/** Writes coefficient × 10^-scale with all its digits. */
function decimal (coefficient, scale) {
  const digits = String(coefficient < 0 ? -coefficient : coefficient).padStart(scale + 1, '0'), point = digits.length - scale
  return (coefficient < 0 ? '-' : '') + digits.slice(0, point) + (scale ? '.' : '') + digits.slice(point)
}

/** Writes the REAL in 8 bytes as the ledger does. */
function real (data) {
  const x = new DataView(Uint8Array.from(data).buffer).getFloat64(0), size = Math.abs(x)
  return !x || (size >= 1e-4 && size < 1e15) ? String(x) : x.toExponential().replace(/(e.)(\d)$/, (_, sign, digit) => `${sign}0${digit}`)
}

/** Reads the elements of a key of the state. */
function tuple (key) {
  const list = []
  for (let at = 0; at < key.length;) {
    const kind = key[at++]
    if (kind === 1) {
      const n = BigInt('0x' + hex(key.subarray(at, at += 8))) - (1n << 63n)
      list.push(Number.isSafeInteger(Number(n)) ? Number(n) : n)
      continue
    }
    if (kind === 4) {
      list.push(key[at++] === 1)
      continue
    }
    if (kind === 5) {
      const data = key.subarray(at, at += 8)
      list.push(real(data.map((b, i) => data[0] < 128 ? ~b : i ? b : b ^ 128)))
      continue
    }
    if (kind === 6) {
      const invert = key[at] < 128 ? 255 : 0, next = () => key[at++] ^ invert
      const exponent = (next() << 8 | next()) - 0xc000
      let digits = ''
      for (let pair; at < key.length && (pair = next());) digits += String(pair - 1).padStart(2, '0')
      const scale = key[at++] << 8 | key[at++]
      const coefficient = BigInt(digits && digits.padEnd(exponent + scale, '0').slice(0, exponent + scale))
      list.push(decimal(invert ? -coefficient : coefficient, scale))
      continue
    }
    const part = []
    for (; key[at] || (kind === 3 && key[at + 1] === 255); at++) {
      part.push(key[at])
      if (!key[at]) at++ // 00 ff is a 00 of a blob
    }
    at++
    list.push(kind === 2 ? new TextDecoder().decode(Uint8Array.from(part)) : Uint8Array.from(part))
  }
  return list
}

// Writing CBOR.
const head = (major, n) => {
  if (n < 24) return Uint8Array.of(major << 5 | n)
  const size = n < 256 ? 0 : n < 65536 ? 1 : 2
  return join([major << 5 | 24 + size], unhex(n.toString(16).padStart(2 << size, '0')))
}
const number = n => head(0, n)
const bytes = data => join(head(2, data.length), data)
const text = s => join(head(3, utf8(s).length), utf8(s))
const object = fields => join(head(5, fields.size), ...[...fields].sort(([a], [b]) => a - b).flatMap(([key, encoded]) => [number(key), encoded]))

const digest = (kind, ...parts) => sha256(join([kind], ...parts))
const utf8 = s => new TextEncoder().encode(s)
const hex = data => Array.from(data, b => b.toString(16).padStart(2, '0')).join('')
const unhex = s => Uint8Array.from(s.padStart(s.length + s.length % 2, '0').match(/../g) ?? [], h => parseInt(h, 16))
const unbase64 = s => Uint8Array.from(atob(s), c => c.charCodeAt(0))
function join (...parts) {
  const all = new Uint8Array(parts.reduce((n, p) => n + p.length, 0))
  parts.reduce((at, p) => { all.set(p, at); return at + p.length }, 0)
  return all
}
