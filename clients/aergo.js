/**
 * Use a ledger of aergo-git from a browser, or from Node 26 and later, without any other package.
 *
 *     import { connect, Key } from 'aergo-git'                        // or from a copy of this file, './aergo.mjs'
 *
 *     const key = await Key.load('robot')                             // Node: a key file, as aergo key new makes it
 *     const key = await Key.ofBrowser()                               // browser: made at the first visit, and stays in it
 *     const shop = await connect('http://localhost:7070/shop', key)   // the address that aergo serve prints
 *
 *     const { rows } = await shop.call('shop.sell', { sku: 'tea', n: 2 })      // runs an action: [{ total: 800 }]
 *     await shop.query('SELECT * FROM shop.item WHERE stock < ?1', [50])       // [{ sku: 'tea', price: 400, stock: 38 }]
 *     for await (const block of shop.follow()) console.log(block.events)       // waits for what happens from now on
 *
 * The key stays here and signs each call. Its account needs the role writer: the owner of the ledger runs
 * `aergo grant writer --to ACCOUNT`, with what key.account says.
 *
 * **When an answer is lost**, the client sends the same signed bytes again, and the ledger runs them once. Only
 * a crash of your program, or a closed page, can leave you without an answer. To be safe there, too, give
 * the call a name of your own, and call again. The second call gets the first answer, and changes nothing:
 *
 *     await shop.call('shop.sell', { sku: 'tea', n: 2 }, { idempotencyKey: 'order 1017' })
 *
 * **Many calls** go faster together. They share blocks, and answer i belongs to call i:
 *
 *     const receipts = await shop.submit(await Promise.all(basket.map(sku => shop.sign('shop.sell', { sku, n: 1 }))))
 *
 * An INTEGER beyond 2^53 is a BigInt, a BLOB of an argument a Uint8Array. A REAL is a number, and a BOOLEAN a boolean. Every
 * other type is a string: a DECIMAL is '12.50', which no number could hold exactly, and a DATE is '2026-03-01'.
 * A page and its ledger have the same origin: let one proxy serve both.
 * Formats: docs/formats/encoding.md, keys-and-signatures.md, transaction.md and request.md of aergo-git.
 */

export const version = '' // set in the npm package

/**
 * Connects to the ledger at an address, with or without its part after #. Without a key, you can read a public ledger.
 * options are a branch's name, or those that aergo.d.ts describes.
 */
export async function connect (address, key, options = {}) {
  const { branch = 'main', token, timeout, allowWaiting = false, ...unknown } = typeof options === 'string' ? { branch: options } : options
  if (Object.keys(unknown).length) throw new TypeError(`connect has no option ${Object.keys(unknown)}`)
  if (key && !key.sign) throw new TypeError('the second argument is a Key or null, and the options follow it')
  if (token !== undefined && (key || !token.includes(':'))) throw new TypeError("a token is 'NAME:SECRET', and takes the place of a key")
  if (timeout !== undefined && !(Number.isInteger(timeout) && timeout > 0 && timeout < 2 ** 31)) throw new RangeError('timeout is a positive whole number of milliseconds')
  const [url, about = ''] = address.split('#')
  const [id, server] = about.split('.')
  const at = new URL(url.replace(/\/+$/, ''))
  const transport = server && at.origin !== globalThis.location?.origin ? await pinnedFetch(at, server) : (...request) => fetch(...request)
  const ledger = new Ledger(at, key, branch, server, { transport, token, timeout, allowWaiting })
  const is = await ledger.get('status')
  if (id && id !== is.ledger) throw new Refused('AG0601', `the server has another ledger at this address, ${is.ledger}`)
  const on = is.branches.find(b => b.name === branch)
  if (!on) throw new Refused('AG0202', `there is no branch ${branch}`)
  return Object.assign(ledger, { id: is.ledger, account: is.account, by: is.by, stranger: is.stranger && branch === 'main', branchID: on.id, price: on.offer }) // the most that calls pay for a million gas
}

/** Lets this browser read the pages of the server from which it has the page that calls this. server is the part of an address after the dot. */
export async function enter (key, server) {
  await greet(key, location, server, '/-/session')
}

/** For the pages of a server: returns the bearer token of a new session there. */
export async function sessionToken (key, server) {
  return new Uint8Array(await (await greet(key, location, server, '/v1/session')).arrayBuffer()).toHex()
}

/**
 * For the pages of a host: lets the host prepare an action, and signs what that needs with two keys, the first of which asks. This trusts the host
 * as much as its scripts.
 */
export async function askHost (key, other, server, action) {
  const token = await sessionToken(key, server)
  const form = { ...action, other: other.public.toBase64(), seed: random(32).toBase64(), time: Date.now(), signatures: [] }
  for (;;) {
    const answer = await fetch('/-/host/page', { method: 'POST', headers: { Authorization: 'Bearer ' + token }, body: JSON.stringify(form) })
    if (!answer.ok) throw await refusal(answer)
    const result = await answer.json()
    if (!result.sign) return result
    for (const wanted of result.sign) {
      const signer = wanted.key === form.other ? other : key
      form.signatures.push({ ...wanted, bytes: (await signer.signBytes(Uint8Array.fromBase64(wanted.message))).toBase64() })
    }
  }
}

/**
 * The ledger said no: code such as AG0411, what happened and why, next is what to do.
 * receipt is that of a call which a block records as failed.
 */
export class Refused extends Error {
  constructor (code, what, next = '', receipt = undefined) {
    super(`${code} ${what}. ${next}`.trim())
    Object.assign(this, { name: 'Refused', code, what, next, receipt })
  }
}

/** A call is stored for the branch's producer, and may still succeed or fail. It is no Refused: a new call could run as well. */
export class Waiting extends Error {
  constructor (receipt) {
    super(`AG0808 transaction ${receipt.transaction} is waiting for the producer, so its outcome is unknown. Repeat the call only with the same idempotency key.`)
    Object.assign(this, { name: 'Waiting', code: 'AG0808', receipt })
  }
}

/** A private key. Whoever has it can sign as its account. */
export class Key {
  #private

  constructor (privateKey, publicKey, account) {
    this.#private = privateKey
    this.public = publicKey
    this.account = account
  }

  /** Makes a key. */
  static async new () {
    return Key.#of(await crypto.subtle.generateKey('Ed25519', true, ['sign', 'verify']))
  }

  /** Reads a file of aergo key new, ssh-keygen -t ed25519 or openssl genpkey that is not encrypted. Only for Node. */
  static async load (file) {
    const { readFile } = await import('node:fs/promises')
    return Key.parse(await readFile(file, 'utf8'))
  }

  /** Reads the text of such a file, which may come from your store of secrets. Any other key or file is Refused. */
  static async parse (pem) {
    const { seed, publicKey } = readKeyFile(pem)
    const key = await Key.ofSeed(seed.toHex())
    if (publicKey && publicKey.toHex() !== key.public.toHex()) throw unusableKey(DAMAGED)
    return key
  }

  /** Returns the key with these 32 secret bytes, in hexadecimal digits. */
  static async ofSeed (seed) {
    if (!/^[0-9a-f]{64}$/i.test(seed)) throw new RangeError('a seed has 64 hexadecimal digits')
    const privateKey = await crypto.subtle.importKey('pkcs8', join(PKCS8, Uint8Array.fromHex(seed)), 'Ed25519', true, ['sign'])
    const { x } = await crypto.subtle.exportKey('jwk', privateKey)
    const publicKey = await crypto.subtle.importKey('jwk', { kty: 'OKP', crv: 'Ed25519', x }, 'Ed25519', true, ['verify'])
    return Key.#of({ privateKey, publicKey })
  }

  /** Gives the key of this browser, and makes it if there is none. No script can read the key out, but each script of this site can sign with it. */
  static async ofBrowser (name = 'default') {
    const open = indexedDB.open('aergo', 1)
    open.onupgradeneeded = () => open.result.createObjectStore('keys')
    const db = await done(open)
    const find = () => done(db.transaction('keys').objectStore('keys').get(name))
    if (!await find()) {
      const made = await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])
      await done(db.transaction('keys', 'readwrite').objectStore('keys').add(made, name)).catch(() => {}) // another tab was first
    }
    return Key.#of(await find())
  }

  static async #of ({ privateKey, publicKey }) {
    const key = new Uint8Array(await crypto.subtle.exportKey('raw', publicKey))
    return new Key(privateKey, key, await accountOf(key))
  }

  /** Writes a new file that load can read, and nobody but you. Only for Node. */
  async save (file) {
    const { writeFile } = await import('node:fs/promises')
    const data = new Uint8Array(await crypto.subtle.exportKey('pkcs8', this.#private)).toBase64()
    await writeFile(file, `-----BEGIN PRIVATE KEY-----\n${data}\n-----END PRIVATE KEY-----\n`, { flag: 'wx', mode: 0o600 })
  }

  /** Gives the public key as OpenSSH writes it, for aergo identity add. */
  get line () {
    return 'ssh-ed25519 ' + join(Uint8Array.fromHex('0000000b'), utf8('ssh-ed25519'), Uint8Array.fromHex('00000020'), this.public).toBase64()
  }

  /** Signs an id for one purpose and one ledger. */
  async sign (purpose, ledger, id) {
    const message = join(utf8(`aergo-git signature 1\n${purpose}\n`), ledger, id)
    return [1, this.public, await this.signBytes(message)]
  }

  /** Signs a message as it is. */
  async signBytes (message) {
    return new Uint8Array(await crypto.subtle.sign('Ed25519', this.#private, message))
  }
}

/** One branch of a ledger. connect makes it. */
class Ledger {
  #url; #server; #token; #transport; #basic; #timeout; #allowWaiting; #owners = new Map(); #types = new Map()

  constructor (url, key, branch, server, { transport, token, timeout, allowWaiting }) {
    this.#transport = transport
    this.#basic = token && 'Basic ' + utf8(token).toBase64()
    this.#timeout = timeout
    this.#allowWaiting = allowWaiting
    this.#url = url
    this.#server = server
    this.key = key
    this.branch = branch
  }

  /**
   * Runs an action, 'contract.action', and returns its receipt when the block is on the disk of the server.
   *
   * Arguments are a whole number, BigInt, boolean, string, Uint8Array or null. A REAL also takes a fraction, a TIMESTAMP a
   * Date, and a DATE a Date at midnight in UTC. Any other value, such as the number 12.5 for a DECIMAL, throws
   * a TypeError or RangeError before anything is signed. The receipt has the rows that
   * the action returns, its events, and the rows that it changed. If the contract refuses the call, nothing
   * changes, and call throws Refused. If the producer of the branch is away, see the option allowWaiting of connect.
   * The option message explains the call, and is signed with it.
   */
  async call (action, args = {}, options = {}) {
    const receipt = this.#basic ? await this.#callWithToken(action, args, options) : (await this.submit([await this.sign(action, args, options)]))[0]
    if (receipt.status === 'waiting' && !this.#allowWaiting) throw new Waiting(receipt)
    return accepted(receipt)
  }

  /** Lets the server sign a call. It always has an idempotency key, so that a retry does not run it again. */
  async #callWithToken (name, args, { idempotencyKey, gasLimit = 1_000_000, message }) {
    idempotencyKey ??= random(16).toHex()
    if (typeof idempotencyKey !== 'string' || !idempotencyKey) throw new TypeError('with a token, idempotencyKey is a string that is not empty')
    const { contract, action, cells } = await this.#convert(name, args)
    for (const [k, v] of cells) {
      if (!(v instanceof Uint8Array)) continue
      const declared = (await this.#readTypes(contract)).get(action)?.get(k) ?? 'BLOB'
      if (declared !== 'BLOB') throw new TypeError(`argument ${k} is a Uint8Array, but its parameter is no BLOB`) // in JSON it would pass for a text
    }
    const call = { contract, action, args: Object.fromEntries(cells), branch: this.branch, idempotency_key: idempotencyKey, gas_limit: exact('gasLimit', gasLimit) }
    if (messageExtension(message)) call.message = message
    return this.#json('calls', { body: stringify(call), type: 'application/json' })
  }

  /**
   * Asks for a merge of a revision into the branch. The status 'waiting' means that approvals are missing, or that the
   * producer of the branch decides about the merge.
   *
   * kind is 'automatic', which runs the calls again, or 'consistent', which compares rows cell by cell. choices settle the
   * conflicts of the latter: [{ path: 'shop.item[tea].price', take: 'theirs' }], or take 'ours', or 'set' with a value as text.
   * With careful, an edit that would overwrite a value, or would not arrive, is a conflict too.
   */
  merge (source, { kind, careful, choices, disclose, message } = {}) {
    return this.#ask('merge', { source, into: this.branch, kind, careful, choices, disclose, message })
  }

  /** Approves that a revision is merged into the branch. target, request and effect are those of the preview that was reviewed, if it is not the present one. */
  approve (source, { target, request, effect } = {}) {
    return this.#ask('approval', { source, into: this.branch, target, request, effect })
  }

  /**
   * Lets another device sign for this account, too. line is its public key, as key.line gives it there. The page of a person has the lines of
   * his present keys, and the id of the newest directory block.
   */
  async accept (line, keys, directory) {
    if (!keys.includes(this.key.line)) throw new Refused('AG0506', 'this key does not sign for the account', 'Accept the device where you have used the account before.')
    const points = [...keys, line].map(pointOf).sort((a, b) => a.toHex() < b.toHex() ? -1 : 1)
    return this.#change(9, [this.account, cbor([2, 1, points])], directory) // one signature is enough
  }

  /** Gives the key of a line a name, and a role on the branches of a pattern. Only an admin may. directory is as for accept. */
  async admit (name, line, role, pattern, directory) {
    const key = pointOf(line)
    await this.#change(5, [name, cbor([1, key])], directory)
    return this.#change(3, [role, pattern, await accountOf(key)], directory)
  }

  /** Signs and sends an operation of docs/formats/directory.md. */
  async #change (kind, fields, directory) {
    const id = Uint8Array.fromHex(this.id)
    const body = cbor(new Map(fields.map((v, i) => [i + 1, v])))
    const change = cbor(new Map([[1, 1], [2, id], [3, kind], [4, body], [5, this.account], [6, random(32)], [7, Date.now()], [8, Uint8Array.fromHex(directory)]]))
    const signature = await this.key.sign('directory', id, await digest(0x22, change))
    const request = cbor(new Map([[1, 1], [2, 3], [3, change], [6, [[this.account, ...signature]]]]))
    return accepted((await this.submit(['aergo-request-v1 ' + request.toBase64()]))[0])
  }

  /** Lets the server make a request, and signs it if it is about this branch and source. Only the server knows which block a name means. */
  async #ask (purpose, what) {
    this.#needKey()
    const post = (path, body) => this.#json(path, { body: JSON.stringify(body), type: 'application/json' })
    const source = /^[0-9a-f]{64}$/.test(what.source) ? what.source : (await this.get('blocks/' + encodeURIComponent(what.source))).block
    const made = await post('prepare/' + purpose, { ...what, source, key: this.key.public.toBase64() })
    const data = byteString(Uint8Array.fromBase64(made.request.split(' ')[1]).slice(6)) // after version and kind
    const about = cbor(new Map([[1, 1], [2, Uint8Array.fromHex(this.id)], [3, Uint8Array.fromHex(this.branchID)], [4, Uint8Array.fromHex(source)], [5, this.account]])).toHex().slice(2) + '06'
    const inPatch = purpose === 'merge' && this.#mergeIn(data)
    if (inPatch && what.kind === 'automatic') throw new Refused('AG0601', 'the server has made a request for a merge by cell, as it does if a replay would lose edits', 'Nothing was signed. To allow that, leave out kind.')
    const asks = (inPatch || data).toHex().slice(2)
    const [, flags = ''] = asks.slice(about.length).match(/^1b.{16}((?:0[789a]f5)*)/) ?? [] // after the time
    if (!asks.startsWith(about) || flags.includes('0af5') && !what.disclose) throw new Refused('AG0601', 'the server has made a request for something else', 'Nothing was signed. Do not trust this server.')
    const [as, kind] = inPatch ? ['transaction', 0x32] : [purpose, purpose === 'merge' ? 0x25 : 0x24]
    const [,, signature] = await this.key.sign(as, Uint8Array.fromHex(this.id), await digest(kind, data))
    return accepted(await post('prepared', { ...made, signature: signature.toBase64() }))
  }

  /** Returns the merge that the header of a patch asks for, as in docs/formats/request.md. For other data the result is null. */
  #mergeIn (data) {
    const begins = cbor(new Map([[1, 1], [2, 3], [3, Uint8Array.fromHex(this.id)], [4, Uint8Array.fromHex(this.branchID)], [5, 'aergo_merge'], [6, '']])).toHex().slice(2)
    const by = this.by ? '13' + cbor(this.by).toHex() : ''
    const found = data.toHex().match(`^..${begins}075820.{64}08${cbor(this.account).toHex()}095820.{64}0a1b.{16}0b1b.{16}0d1a.{8}(?:10f5)?${by}1818(.*)`)
    return found && byteString(Uint8Array.fromHex(found[1]))
  }

  /** Signs a call without sending it. The result is a line of text, good for one run within 90 days, or 12 hours without a role. */
  async sign (name, args = {}, { idempotencyKey, gasLimit = 1_000_000, message } = {}) {
    this.#needKey()
    const { contract, action, cells } = await this.#convert(name, args)
    const values = cbor(cells)
    const keyed = idempotencyKey !== undefined && idempotencyKey !== null
    if (keyed) exact('idempotencyKey', idempotencyKey)
    const owner = await this.#owner(contract === 'aergo_role' ? args.account : contract)
    const id = Uint8Array.fromHex(this.id)
    const blind = random(32)
    const now = Date.now()
    const of = contract.startsWith('aergo_') ? '' : owner
    const salt = keyed
      ? await digest(0x71, cbor([id, contract, of, action, idempotencyKey]))
      : join(Uint8Array.fromHex(now.toString(16).padStart(12, '0')), random(26))
    const fields = [
      [1, 1], // version
      [2, 1], // a call
      [3, id],
      [4, Uint8Array.fromHex(this.branchID)],
      [5, contract],
      [6, action],
      [7, await digest(0x33, blind, values)],
      [8, this.account],
      [9, salt],
      [10, now],
      [11, now + (this.stranger ? 12 : 90 * 24) * 3_600_000],
      [13, exact('gasLimit', gasLimit)],
      [14, exact('price', this.price ?? 0) || undefined],
      [18, messageExtension(message)],
      [19, this.by],
      [20, keyed || undefined],
      [21, owner === this.account ? undefined : [owner]]
    ]
    const present = new Map(fields.filter(([, v]) => v !== undefined))
    if ([...cells.values()].some(kindsOf) || cbor(present).length + values.length > MAX_VERSION_1) present.set(1, 2)
    const header = cbor(present)
    const signature = await this.key.sign('transaction', id, await digest(0x32, header))
    const request = [[1, 1], [2, 1], [3, header], [4, blind], [5, values], [6, [[this.account, ...signature]]]]
    return 'aergo-request-v1 ' + cbor(new Map(request)).toBase64()
  }

  /**
   * Sends signed calls and returns a receipt for each. It throws nothing if a call is refused: see status.
   *
   * To send the same lines again is safe. A call that ran before gets its first receipt, with repeated.
   *
   * until 'ordered' does not wait for the disk of the server. Then a receipt has the producer's signed promise,
   * which ends if the server dies before the call is on the disk. Queries see the call from then on.
   * aergo proof promise checks the promise.
   */
  async submit (lines, until = 'sealed') {
    const receipts = []
    for (const batch of batches(lines)) {
      receipts.push(...await this.#json(`transactions?until=${until}`, { body: batch.join('\n'), type: 'text/plain' }))
    }
    return receipts
  }

  /** Stores a file, a Blob or Uint8Array, and returns what an argument of the type FILE takes: { paper: await shop.store(file) }. */
  async store (file, type = file.name?.split('.').slice(1).pop() ?? '') {
    return (await this.#json(`/-/files${this.#url.pathname}/?${new URLSearchParams({ type })}`, { body: file, type: 'application/octet-stream' })).file
  }

  /** Returns the rows of a SELECT as objects. at is a revision: 'main~3', '#12', '@2026-11-01', a tag or block. */
  async query (sql, params = [], { at = this.branch, binary = false } = {}) {
    const values = Array.from(params, (v, i) => {
      const what = `parameter ?${i + 1}`, fraction = Number.isFinite(v) && !Number.isInteger(v) // a query takes fractions, too
      const value = fraction ? v : v instanceof Date ? moment(what, v, 'TIMESTAMPTZ') : exact(what, v)
      return value instanceof Uint8Array ? { blob: value } : value
    })
    const { rows } = await this.#json('query', { body: stringify({ sql, at, params: values, ...binary && { binary } }), type: 'application/json' })
    if (!binary) return rows
    return rows.map(row => Object.fromEntries(Object.entries(row).map(([name, v]) => [name, v?.blob ? Uint8Array.fromHex(v.blob.slice(2)) : v])))
  }

  /**
   * Yields each new block of the branch with its events, for ever. It connects again by itself.
   *
   * Store block.block together with what you make of the block, and pass it as since after a restart: then
   * you get each block once. since '0' begins with the first block. With rows, each block also has the rows
   * that it changed, which is enough to keep a copy of a table elsewhere.
   */
  async * follow (since, { rows = false } = {}) {
    since ??= (await this.get('blocks/' + encodeURIComponent(this.branch))).block
    for (;; await sleep(1)) {
      const silence = new AbortController() // the server says something every 15 seconds
      const timer = () => setTimeout(() => silence.abort(), 60_000)
      let running = timer()
      try {
        const stream = await this.#send('events?' + new URLSearchParams({ branch: this.branch, since, rows }), { stream: silence.signal })
        const reader = stream.pipeThrough(new TextDecoderStream()).getReader()
        for (let text = ''; ; running = timer()) {
          const part = await reader.read()
          clearTimeout(running)
          if (part.done) break
          const lines = part.value.split('\n')
          lines[0] = text + lines[0]
          text = lines.pop()
          for (const line of lines) {
            if (!line.startsWith('data: ')) continue
            const block = parse(line.slice(6))
            since = block.block
            yield block
          }
        }
      } catch (e) {
        if (e instanceof Refused) throw e // otherwise the server starts again, or the network does
      } finally {
        clearTimeout(running)
        silence.abort()
      }
    }
  }

  /** Reads anything else: get('log', { limit: 5 }), get('transactions/ID'). openapi.json lists it all. */
  get (path, params = {}) {
    return this.#json(`${path}?${new URLSearchParams(params)}`)
  }

  async #json (path, options) {
    return parse(await this.#send(path, options))
  }

  /**
   * Sends a request until it is answered, and returns the text of the answer. No request has an effect twice.
   * With stream, it returns the open body, which that signal closes.
   */
  async #send (path, { body, type, stream } = {}) {
    const limit = stream ?? (this.#timeout && AbortSignal.timeout(this.#timeout))
    const deadline = this.#timeout && !stream ? performance.now() + this.#timeout : Infinity
    const send = (url, request) => this.#transport(url, { ...request, signal: limit ?? AbortSignal.timeout(60_000) })
    for (let pause of [0.1, 0.5, 2, 5, 10, undefined]) {
      let cause
      try {
        if (this.key && !this.#token) this.#token = new Uint8Array(await (await greet(this.key, this.#url, this.#server, '/v1/session', send)).arrayBuffer()).toHex()
        const authorization = this.#token ? 'Bearer ' + this.#token : this.#basic
        const answer = await send(this.#url.origin + (path.startsWith('/') ? path : `/api/v1${this.#url.pathname}/${path}`), {
          method: body === undefined ? 'GET' : 'POST',
          headers: { ...authorization && { Authorization: authorization }, ...type && { 'Content-Type': type } },
          body
        })
        if (answer.ok) return stream ? answer.body : await answer.text()
        cause = await refusal(answer)
        if (answer.status === 401 && this.key) this.#token = undefined // the session has ended
        else if (answer.status < 500 && answer.status !== 429) throw cause
        pause &&= Math.min(Number(answer.headers.get('Retry-After')) || pause, 30)
      } catch (e) {
        if (e instanceof Refused || stream?.aborted) throw e
        cause = e
      }
      if (performance.now() + (pause ?? 0) * 1000 >= deadline) {
        throw Object.assign(new Error(`no answer within ${this.#timeout} ms; a call may still run`, { cause }), { name: 'TimeoutError' })
      }
      if (pause === undefined) throw cause
      await sleep(pause)
    }
  }

  #needKey () {
    if (!this.key) throw new TypeError('signing needs a key: give one to connect')
  }

  /** Splits the name of an action, and converts its arguments by the types of its parameters. */
  async #convert (name, args) {
    const [, contract, action] = name.match(/^([^.]*)\.?(.*)$/s)
    if (Object.prototype.toString.call(args) !== '[object Object]') throw new TypeError('the arguments are an object with a property for each: { sku: \'tea\' }')
    const given = Object.entries(args)
    const convert = types => ({ contract, action, cells: new Map(given.map(([k, v]) => [k, argument(`argument ${k}`, v, types.get(action)?.get(k))])) })
    if (this.#types.has(contract)) {
      try {
        const types = await this.#types.get(contract)
        if (types.has(action)) return convert(types)
      } catch {} // a new version may have other types, and a read that has failed may succeed now
    }
    return convert(await this.#readTypes(contract))
  }

  /** Returns the types of a contract's parameters by action and name. It remembers the promise, which concurrent calls share. */
  #readTypes (contract) {
    if (contract.startsWith('aergo_')) return new Map()
    const types = this.get('contracts/' + encodeURIComponent(contract), { at: this.branch }).then(
      is => new Map(is.abi.actions.map(a => [a.name, new Map(a.params.map(p => [p.name, p.type]))])),
      e => e.code === 'AG0401' ? new Map() : Promise.reject(e) // the receipt says that there is no such contract
    )
    this.#types.set(contract, types)
    return types
  }

  /** Returns the owner of a contract. A name that no contract has counts as our own. */
  async #owner (contract) {
    if (!this.#owners.has(contract) && !/^(aergo_|ag1)/.test(contract)) {
      this.#owners = new Map((await this.get('contracts', { at: this.branch })).map(c => [c.name, c.owner]))
    }
    return this.#owners.get(contract) ?? this.account
  }
}

/** Returns a function like fetch that accepts only the certificate whose key has this pin. Only Node can check that. */
async function pinnedFetch (at, pin) {
  if (at.protocol !== 'https:') throw new Refused('AG0802', "the server's key can be checked only with https")
  if (!globalThis.process?.versions?.node) throw new Refused('AG0802', 'the server has a certificate of its own, which a browser cannot check', 'Give it one of a known authority: aergo serve --tls-cert')
  const [https, tls, { isIP }, { once }, { Readable }] = await Promise.all([import('node:https'), import('node:tls'), import('node:net'), import('node:events'), import('node:stream')])
  const host = at.hostname.replace(/^\[|]$/g, '')

  async function readCertificate (signal) {
    const socket = tls.connect({ host, port: at.port || 443, servername: isIP(host) ? undefined : host, rejectUnauthorized: false }) // nothing is sent on it
    const certificate = await once(socket, 'secureConnect', { signal }).then(() => socket.getPeerX509Certificate()).finally(() => setImmediate(() => socket.destroy())) // after the handshake's last message
    const hash = await crypto.subtle.digest('SHA-256', certificate.publicKey.export({ type: 'spki', format: 'der' }))
    if (new Uint8Array(hash, 0, 16).toHex() !== pin.toLowerCase()) throw new Refused('AG0802', 'the server has another key than the address says')
    return certificate.toString()
  }

  let agent
  return async (url, { body, ...request }) => {
    agent ??= new https.Agent({ ca: await readCertificate(request.signal), rejectUnauthorized: true, checkServerIdentity () {}, keepAlive: true })
    const data = new Uint8Array(await new Response(body).arrayBuffer())
    const answer = await new Promise((resolve, reject) => https.request(url, { ...request, agent }, resolve).on('error', reject).end(data))
    return new Response(Readable.toWeb(answer), { status: answer.statusCode, headers: answer.headers })
  }
}

/** Splits signed calls into lists that fit a request. */
function * batches (lines) {
  let batch = [], size = 0
  for (const line of lines) {
    if (batch.length === 1000 || batch.length && size + line.length > MAX_BATCH) {
      yield batch
      batch = []
      size = 0
    }
    batch.push(line)
    size += line.length + 1
  }
  if (batch.length) yield batch
}

function unusableKey (cause) {
  return new Refused('AG0102', `this is not an unencrypted Ed25519 private key: it ${cause}`, 'Make a key with: aergo key new NAME')
}

/** Returns the error for a key of another algorithm, by its name in OpenSSH or in a PEM label. */
function keyOfAnotherKind (name) {
  if (name.startsWith('sk-')) return unusableKey('is a hardware key')
  if (/rsa/i.test(name)) return unusableKey('is an RSA key')
  return unusableKey(/^ec/i.test(name) ? 'is an ECDSA key' : 'is a key of another algorithm')
}

/** Returns the 32 secret bytes of a key file, and the public key if the file has it too. */
function readKeyFile (text) {
  const [, label, body] = text.match(/-----BEGIN ([A-Z0-9 ]*)PRIVATE KEY-----(.*?)-----END \1PRIVATE KEY-----/s) ?? []
  if (body === undefined) {
    if (text.includes('PRIVATE KEY')) throw unusableKey(DAMAGED)
    throw unusableKey(/PUBLIC KEY|(^|\s)(ssh|ecdsa|sk)-\S+ AAAA/.test(text) ? 'is a public key' : 'is no key file')
  }
  if (label === 'ENCRYPTED ' || body.includes('Proc-Type: 4,ENCRYPTED')) throw unusableKey(ENCRYPTED)
  if (label !== 'OPENSSH ' && label !== '') throw keyOfAnotherKind(label)
  let data
  try {
    data = Uint8Array.fromBase64(body)
  } catch {
    throw unusableKey(DAMAGED)
  }
  return label ? readOpenSSH(data) : readPKCS8(data)
}

/** Reads the format of ssh-keygen, which OpenSSH describes in PROTOCOL.key. */
function readOpenSSH (data) {
  const file = sshReader(data)
  if (latin1(file.bytes(15)) !== 'openssh-key-v1\0') throw unusableKey(DAMAGED)
  const cipher = latin1(file.string())
  file.string() // how a passphrase becomes the cipher's key
  file.string() // the options of that
  if (file.number() !== 1) throw unusableKey(DAMAGED) // the number of keys

  const open = sshReader(file.string())
  const kind = latin1(open.string())
  if (kind !== 'ssh-ed25519') throw keyOfAnotherKind(kind)
  if (cipher !== 'none') throw unusableKey(ENCRYPTED)
  const publicKey = open.string()

  const secret = sshReader(file.string())
  const check = secret.number()
  if (secret.number() !== check || latin1(secret.string()) !== kind) throw unusableKey(DAMAGED)
  const repeated = secret.string()
  const pair = secret.string() // the secret bytes, and the public key once more
  const isWhole = pair.length === 64 && [repeated, pair.subarray(32)].every(copy => copy.toHex() === publicKey.toHex())
  if (!isWhole) throw unusableKey(DAMAGED)
  return { seed: pair.subarray(0, 32), publicKey }
}

/** Returns functions that read the values of RFC 4251 one after another. */
function sshReader (data) {
  let at = 0
  const bytes = n => {
    if (at + n > data.length) throw unusableKey(DAMAGED)
    at += n
    return data.subarray(at - n, at)
  }
  const number = () => parseInt(bytes(4).toHex(), 16)
  return { bytes, number, string: () => bytes(number()) }
}

/** Reads the format of openssl, RFC 8410. DER gives such a key only one encoding, so its beginning is fixed. */
function readPKCS8 (data) {
  const digits = data.toHex()
  if (digits.startsWith(PKCS8.toHex()) && data.length === PKCS8.length + 32) return { seed: data.subarray(PKCS8.length) }
  const [, algorithm = ''] = digits.match(/^30(?:..|81..|82....)02010030(?:..|81..|82....)06..(2a864886f70d0101|2a8648ce3d0201|2a8648ce380401|2b656e|2b656f|2b6571)/) ?? []
  if (!algorithm) throw unusableKey(DAMAGED)
  throw keyOfAnotherKind({ '2a864886f70d0101': 'RSA', '2a8648ce3d0201': 'EC' }[algorithm] ?? '')
}

/** Reads the public key in a line of OpenSSH. */
function pointOf (line) {
  const [kind, data = ''] = line.trim().split(/\s+/)
  if (kind !== 'ssh-ed25519' || data.length !== 68) throw new Refused('AG0102', 'this is not the line of a key', 'It begins with ssh-ed25519.')
  return Uint8Array.fromBase64(data).slice(19)
}

async function accountOf (key) {
  return bech32m('ag', join([1], await digest(0x60, cbor([1, key]))))
}

/** Returns the extensions of a header with this message, or undefined if there is no message. */
function messageExtension (message) {
  if ((message ?? '') === '') return undefined
  if (typeof message !== 'string' || utf8(message).length > 4096 || message.includes('\0')) throw new RangeError('a message is a text of at most 4096 bytes, without the character NUL')
  return new Map([[9, message]])
}

function accepted (receipt) {
  if (receipt.status === 'ok' || receipt.status === 'waiting') return receipt
  throw new Refused(receipt.code, receipt.reason, receipt.next, receipt)
}

/** Proves to a server who we are. The answer has the token of the session. */
async function greet (key, url, server, path, send = fetch) {
  const greeting = cbor(new Map([[1, 1], [2, url.host], [3, server ? Uint8Array.fromHex(server) : new Uint8Array(16)], [4, Date.now()], [5, random(16)]]))
  const signature = await key.sign('session', new Uint8Array(32), await digest(0x50, greeting))
  const answer = await send(url.origin + path, { method: 'POST', body: cbor(new Map([[1, greeting], [2, signature]])) })
  if (!answer.ok) throw await refusal(answer)
  return answer
}

async function refusal (answer) {
  const said = await answer.json().catch(() => undefined)
  if (said?.what) return new Refused(said.code, said.what, said.next, said.status ? said : undefined)
  if (answer.status !== 403) return new Refused('AG0801', `the server answered ${answer.status}`)
  return new Refused('AG0803', 'the server does not believe who we are', 'Compare the clocks of both machines. A proxy must pass on the header Host.')
}

const PKCS8 = Uint8Array.fromHex('302e020100300506032b657004220420') // what comes before the 32 secret bytes, RFC 8410
const DAMAGED = 'is damaged'
const ENCRYPTED = 'is encrypted with a passphrase'
const MAX_VALUE = 16 << 20 // bytes of a TEXT or BLOB
const MAX_BATCH = 2 << 20 // bytes of the signed calls in one request, unless it has only one
const MAX_VERSION_1 = 2 ** 20 - 106 // bytes of the header and arguments of a transaction of version 1, which has one signature
const sleep = seconds => new Promise(resolve => setTimeout(resolve, seconds * 1000))
const done = request => new Promise((resolve, reject) => { request.onsuccess = () => resolve(request.result); request.onerror = () => reject(request.error) })
const random = n => crypto.getRandomValues(new Uint8Array(n))
const latin1 = bytes => new TextDecoder('latin1').decode(bytes)
const utf8 = s => new TextEncoder().encode(exact('a text', s))

function join (...parts) {
  const all = new Uint8Array(parts.reduce((n, p) => n + p.length, 0))
  parts.reduce((at, p) => { all.set(p, at); return at + p.length }, 0)
  return all
}

/** Reads JSON. A whole number that a number of JavaScript would change becomes a BigInt. */
function parse (json) {
  const mayHaveOne = /\d{16}/.test(json) // otherwise no reviver needs to slow the parser down
  return JSON.parse(json, mayHaveOne ? keepDigits : undefined)
}

function keepDigits (_, v, { source }) {
  const losesDigits = typeof v === 'number' && !Number.isSafeInteger(v) && /^-?\d+$/.test(source)
  return losesDigits ? BigInt(source) : v
}

/** Writes JSON, in which a BigInt keeps its digits, and a Uint8Array is the text of a BLOB. */
function stringify (value) {
  return JSON.stringify(value, function (name, v) {
    const given = this[name] // v is the result of toJSON, which a Buffer has
    if (given instanceof Uint8Array) return '0x' + given.toHex()
    return typeof v === 'bigint' ? JSON.rawJSON(String(v)) : v
  })
}

/** Hashes an object. Its kind comes first, so that no object is taken for one of another kind. */
async function digest (kind, ...parts) {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', join([kind], ...parts)))
}

/** Returns the cell for a parameter of a type such as DECIMAL(12,2). The type is missing if the parameter is unknown. */
function argument (what, v, declared = '') {
  const [kind] = declared.split('(')
  const cell = cellOf(what, v, kind)
  if (typeof cell === 'string' && cell.includes('\0')) throw new Refused('AG0403', `${what} has the character NUL, which no text may have`, 'Use a BLOB.')
  if ((typeof cell === 'string' ? utf8(cell) : cell)?.length > MAX_VALUE) throw new Refused('AG0421', `${what} is larger than 16 MiB`, 'Store it as a FILE.')
  if (cell !== null && !fits(cell, kind, declared.match(/\d+/g)?.map(Number))) throw new RangeError(`${what} does not fit ${declared} exactly: round or shorten it first`)
  return cell
}

function cellOf (what, v, kind) {
  if (kind === 'BLOB' && typeof v === 'string' && v.length % 2 === 0 && v.startsWith('0x') && !/[^0-9a-f]/i.test(v.slice(2))) return Uint8Array.fromHex(v.slice(2))
  if (kind === 'DECIMAL' && typeof v === 'number' && !Number.isSafeInteger(v)) throw new TypeError(`${what} is a DECIMAL, which a number cannot hold exactly: give a string, such as '12.50'`)
  if (!kindsOf(v)?.includes(kind)) return exact(what, v)
  if (kind === 'REAL' && !Number.isFinite(v)) throw new RangeError(`${what} is ${v}, which is not a finite number`)
  return v instanceof Date ? moment(what, v, kind) : v
}

/** Tells whether a type holds a cell without rounding or cutting it. The ledger judges a text that is malformed. */
function fits (cell, kind, [limit, scale = 0] = []) {
  if (kind === 'REAL' && typeof cell === 'bigint') return BigInt(Number(cell)) === cell
  if (kind === 'VARCHAR' && limit) return [...String(cell)].length <= limit
  if (kind.startsWith('TIME')) return (String(cell).match(/:\d+\.(\d*[1-9])/)?.[1].length ?? 0) <= (limit ?? 6)
  if (kind !== 'DECIMAL') return true
  const [, whole = '', fraction = '', exponent = 0] = String(cell).trim().match(/^[+-]?(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i) ?? []
  const digits = (whole + fraction).replace(/^0+/, '')
  if (!digits) return true
  const before = digits.length - fraction.length + Number(exponent) // digits before the point
  const after = digits.match(/^\d*[1-9]/)[0].length - before
  return limit ? before <= limit - scale && after <= scale : Math.max(before, 0) + Math.max(after, 0) <= 38
}

/** Returns the types of the parameters that take a value, or undefined for a value that is sent as it is. */
function kindsOf (v) {
  if (typeof v === 'boolean') return ['BOOLEAN']
  if (typeof v === 'number' && !Number.isSafeInteger(v)) return ['REAL']
  if (v instanceof Date) return ['TIMESTAMPTZ', 'TIMESTAMP', 'DATE']
}

/** Writes a Date in UTC, as a ledger shows a value of the type. */
function moment (what, date, kind) {
  if (isNaN(date)) throw new RangeError(`${what} is an invalid Date`)
  if (date.getUTCFullYear() < 1 || date.getUTCFullYear() > 9999) throw new RangeError(`${what} is not in the years 1 to 9999`)
  const [day, time] = date.toISOString().replace(/\.?0*Z$/, '').split('T')
  if (kind !== 'DATE') return `${day} ${time}${kind === 'TIMESTAMPTZ' ? '+00' : ''}`
  if (time !== '00:00:00') throw new RangeError(`${what} is a DATE, but the Date is not at midnight in UTC: give a string, such as '${day}'`)
  return day
}

/** Returns a value as a ledger stores it, or throws if the ledger would get another value. what names it in the error. */
function exact (what, v) {
  switch (typeof v) {
    case 'boolean':
      return Number(v)
    case 'number':
      if (!Number.isInteger(v)) throw new RangeError(`${what} is ${v}, but only a whole number fits here`)
      if (!Number.isSafeInteger(v)) throw new RangeError(`${what} is beyond 2^53, where a number loses digits: give a BigInt`)
      return v
    case 'bigint':
      if (BigInt.asIntN(64, v) !== v) throw new RangeError(`${what} is ${v}, which does not fit an INTEGER of 64 bits`)
      return v
    case 'string':
      if (!v.isWellFormed()) throw new RangeError(`${what} has half of a surrogate pair, which UTF-8 cannot encode`)
      return v
  }
  if (v === null || v instanceof Uint8Array) return v
  throw new TypeError(`${what} is ${v === undefined ? v : 'of the type ' + (v.constructor?.name ?? typeof v)}: give a whole number, BigInt, boolean, string, Uint8Array or null`)
}

/** Encodes a value in its only form: RFC 8949, section 4.2.1. */
function cbor (v) {
  if (v === null) return Uint8Array.of(0xf6)
  if (typeof v === 'boolean') return Uint8Array.of(v ? 0xf5 : 0xf4)
  if (typeof v === 'number' && !Number.isSafeInteger(v)) {
    const data = new Uint8Array(9).fill(0xfb)
    new DataView(data.buffer).setFloat64(1, v)
    return data
  }
  if (typeof v === 'number' || typeof v === 'bigint') return v < 0 ? head(1, -1n - BigInt(v)) : head(0, v)
  if (v instanceof Uint8Array) return join(head(2, v.length), v)
  if (typeof v === 'string') return join(head(3, utf8(v).length), utf8(v))
  if (Array.isArray(v)) return join(head(4, v.length), ...v.map(cbor))
  if (v instanceof Map) {
    const pairs = Array.from(v, ([k, x]) => [cbor(k), cbor(x)])
    return join(head(5, v.size), ...pairs.sort(([a], [b]) => a.toHex() < b.toHex() ? -1 : 1).flat())
  }
  throw new TypeError(`a ledger has no ${typeof v}: give a whole number, BigInt, boolean, string, Uint8Array or null`)
}

function head (major, n) {
  if (n < 24) return Uint8Array.of(major << 5 | Number(n))
  const size = [0, 1, 2, 3].find(i => BigInt(n) < 1n << (8n << BigInt(i))) // 1, 2, 4 or 8 bytes
  return join([major << 5 | 24 + size], Uint8Array.fromHex(n.toString(16).padStart(2 << size, '0')))
}

/** Reads the CBOR byte string at the beginning of data. */
function byteString (data) {
  const more = [0x58, 0x59, 0x5a].includes(data[0]) ? 1 << data[0] - 0x58 : 0 // bytes of the length
  const length = more ? parseInt(data.slice(1, 1 + more).toHex(), 16) : data[0] & 31
  return data.slice(1 + more, 1 + more + length)
}

/** Writes an account as BIP 350 says: five bits in each letter, and six letters that find typing errors. */
function bech32m (prefix, data) {
  const bits = Array.from(data, b => b.toString(2).padStart(8, '0')).join('')
  const words = bits.match(/.{1,5}/g).map(w => parseInt(w.padEnd(5, '0'), 2))
  const codes = Array.from(prefix, c => c.charCodeAt(0))
  let check = 1
  for (const w of [...codes.map(c => c >> 5), 0, ...codes.map(c => c & 31), ...words, 0, 0, 0, 0, 0, 0]) {
    const top = check >>> 25
    check = (check & 0x1ffffff) << 5 ^ w
    ;[0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3].forEach((g, i) => { if (top >> i & 1) check ^= g })
  }
  check ^= 0x2bc830a3
  for (let i = 5; i >= 0; i--) words.push(check >> 5 * i & 31)
  return prefix + '1' + words.map(w => 'qpzry9x8gf2tvdw0s3jn54khce6mua7l'[w]).join('')
}
