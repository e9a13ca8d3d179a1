/** The version of the package. It is empty in a copied file. */
export const version: string

/** A value in a result. An INTEGER beyond 2^53 is a bigint. A DECIMAL, a DATE and the like are strings. */
export type Value = null | boolean | number | bigint | string | Uint8Array
export type Argument = Value | Date
export type Row = Record<string, Value>

export interface ConnectOptions {
  /** The default is main. */
  branch?: string
  /** 'NAME:SECRET' of aergo token new, in place of a key: the server then signs the calls. */
  token?: string
  /** Limits each request with its retries, in milliseconds. After an error with the name TimeoutError, a call may still run. */
  timeout?: number
  /** If true, call returns the receipt of a call that has not run yet. By default it throws Waiting. */
  allowWaiting?: boolean
}

export interface CallOptions {
  /** A second call with this key gets the first receipt, and changes nothing. With a token it must be a string. */
  idempotencyKey?: string | number | bigint | Uint8Array | null
  gasLimit?: number | bigint
  /** Explains the call, and is signed with it. */
  message?: string
}

export interface QueryOptions {
  /** A revision: 'main~3', '#12', '@2026-11-01', a tag or block. */
  at?: string
  /** Returns a BLOB as a Uint8Array, and not as a text such as '0x00ff'. */
  binary?: boolean
}

export interface MergeOptions {
  kind?: 'automatic' | 'consistent'
  /** Treats an edit that would overwrite a value, or would not arrive, as a conflict. */
  careful?: boolean
  choices?: Array<{ path: string, take: 'ours' | 'theirs' | 'both' | 'both-with-references' | 'both-without-references' | 'set', value?: string }>
  disclose?: boolean
  message?: string
}

export interface Event {
  contract: string
  name: string
  fields: Row
}

export interface BlockEvent extends Event {
  id: string
  transaction: string
}

export interface Change {
  contract: string
  table: string
  key: Row
  old: Row | null
  new: Row | null
}

export interface Block {
  block: string
  number: number
  time: string
  events: BlockEvent[]
  rows?: Change[]
  /** Reasons why events may be missing. */
  missing?: string[]
}

export interface Receipt {
  status: 'ok' | 'failed' | 'excluded' | 'waiting' | 'not admitted'
  gas: number
  changes: Change[]
  transaction?: string
  block?: string
  branch?: string
  stage?: 'promised' | 'sealed' | 'final'
  columns?: string[]
  rows?: Row[]
  events?: Event[]
  code?: string
  reason?: string
  next?: string
  repeated?: boolean
  waiting?: boolean
  proposed?: boolean
  fee?: number | bigint
  payer?: string
  promise?: string
}

/** Connects to the ledger at the address that aergo serve prints. A string in place of the options names the branch. */
export function connect (address: string, key?: Key | null, options?: string | ConnectOptions): Promise<Ledger>
/** Lets this browser read the pages of the server. */
export function enter (key: Key, server?: string): Promise<void>
/** For the pages of a server: returns the bearer token of a new session there. */
export function sessionToken (key: Key, server?: string): Promise<string>
/** For the pages of a host: signs an action that the host prepares. */
export function askHost (key: Key, other: Key, server: string | undefined, action: object): Promise<unknown>

/** The ledger said no. */
export class Refused extends Error {
  constructor (code: string, what: string, next?: string, receipt?: Receipt)
  code: string
  what: string
  next: string
  receipt?: Receipt
}

/** A call is stored for the branch's producer, and may still succeed or fail. */
export class Waiting extends Error {
  constructor (receipt: Receipt)
  code: string
  receipt: Receipt
}

/** A private key. Whoever has it can sign as its account. */
export class Key {
  constructor (privateKey: object, publicKey: Uint8Array, account: string)
  static new (): Promise<Key>
  static load (file: string | URL): Promise<Key>
  static parse (pem: string): Promise<Key>
  static ofSeed (seed: string): Promise<Key>
  static ofBrowser (name?: string): Promise<Key>
  readonly public: Uint8Array
  readonly account: string
  get line (): string
  save (file: string | URL): Promise<void>
  sign (purpose: string, ledger: Uint8Array, id: Uint8Array): Promise<[number, Uint8Array, Uint8Array]>
  signBytes (message: Uint8Array): Promise<Uint8Array>
}

/** One branch of a ledger. */
export interface Ledger {
  readonly id: string
  readonly key?: Key | null
  readonly account?: string
  readonly by?: string
  readonly branch: string
  readonly branchID: string
  /** The most that calls pay for a million gas, in billionths of a coin. */
  price?: number | bigint
  /** Whether the account has no role, so that its calls must expire within a day. */
  readonly stranger?: boolean
  /** Runs 'contract.action', and returns when the block is on the server's disk. Throws Refused or Waiting. */
  call<A extends { [name in keyof A]: Argument }> (action: string, args?: A & object, options?: CallOptions): Promise<Receipt>
  /** Signs a call for submit. */
  sign<A extends { [name in keyof A]: Argument }> (name: string, args?: A & object, options?: CallOptions): Promise<string>
  /** Sends signed calls. It throws for none of them: check the status of each receipt. */
  submit (lines: readonly string[], until?: 'ordered' | 'sealed' | 'final'): Promise<Receipt[]>
  /** Returns the rows of a SELECT. Of columns with one name, all but the last are 'name:1', 'name:2' and so on. */
  query<R = Row> (sql: string, params?: readonly Argument[], options?: QueryOptions): Promise<R[]>
  /** Yields each block after since, for ever. It connects again by itself. */
  follow (since?: string | null, options?: { rows?: boolean }): AsyncGenerator<Block, void>
  /** Stores a file, and returns the argument for a parameter of the type FILE. */
  store (file: Blob | Uint8Array, type?: string): Promise<string>
  /** Reads any other route of the API. */
  get<T = any> (path: string, params?: Record<string, string | number | boolean>): Promise<T>
  /** Asks for a merge into the branch. The status is 'waiting' while approvals or the producer are missing. */
  merge (source: string, options?: MergeOptions): Promise<Receipt>
  approve (source: string, options?: { target?: string, request?: string, effect?: string }): Promise<Receipt>
  /** Lets another device sign for this account. */
  accept (line: string, keys: readonly string[], directory: string): Promise<Receipt>
  /** Gives a key a name and a role. */
  admit (name: string, line: string, role: string, pattern: string, directory: string): Promise<Receipt>
}
