// Lets a person choose files, or drop them anywhere on the page, and sends them to the server.
import { Key, Refused, sessionToken } from '../aergo.js'

const { address = '', server } = document.documentElement.dataset

/** The path of the ledger on its server. */
export const place = new URL(address).pathname

/**
 * Enables the drop area of the page. Its input states the limits, which are checked before a byte is sent.
 * @param {(files: File[]) => Promise<void>} receive The area takes no other files until it has ended.
 * @param {(error: unknown) => void} fail
 */
export function acceptFiles (receive, fail) {
  const area = /** @type {HTMLElement} */ (document.querySelector('.drop'))
  const input = /** @type {HTMLInputElement} */ (area.querySelector('input'))
  let busy = false

  /** @param {File[]} files */
  async function take (files) {
    input.value = '' // or choosing a corrected file again would be no change
    if (files.length === 0) return
    if (busy || area.inert) return fail(new Error('Wait until the last upload has ended.'))
    busy = true
    try {
      checkLimits(files, Number(input.dataset.maxFiles), Number(input.dataset.maxBytes))
      await receive(files)
    } catch (error) {
      fail(error)
    }
    busy = false
  }

  input.disabled = false
  input.addEventListener('change', () => take(Array.from(input.files ?? [])))
  document.addEventListener('dragleave', () => area.classList.remove('over'))
  document.addEventListener('dragover', event => {
    if (!event.dataTransfer?.types.includes('Files')) return
    event.preventDefault()
    area.classList.add('over')
  })
  document.addEventListener('drop', event => {
    if (!event.dataTransfer?.types.includes('Files')) return
    event.preventDefault()
    area.classList.remove('over')
    const hasFolder = Array.from(event.dataTransfer.items).some(item => item.webkitGetAsEntry()?.isDirectory)
    if (hasFolder) fail(new Error('A folder cannot be uploaded. Open it, and drop its files.'))
    else take(Array.from(event.dataTransfer.files))
  })
  if (input.files?.length) take(Array.from(input.files)) // a browser may restore the choice when it reloads the page
}

/**
 * @param {File[]} files
 * @param {number} maxFiles
 * @param {number} maxBytes
 */
function checkLimits (files, maxFiles, maxBytes) {
  if (files.length > maxFiles) throw new Error(`These are ${files.length} files. Choose at most ${maxFiles} at a time.`)
  const large = files.find(file => file.size > maxBytes)
  if (large) throw new Error(`The file ${large.name} is larger than ${maxBytes / 2 ** 20} MB. The aergo command takes larger files.`)
}

/**
 * Posts with the key of this browser, and returns the JSON of the response. Throws Refused.
 * @param {string} path
 * @param {Blob | string} body
 * @param {AbortSignal} [signal]
 */
export async function post (path, body, signal) {
  const headers = { Authorization: 'Bearer ' + await sessionToken(await Key.ofBrowser(), server), 'Content-Type': 'application/octet-stream' }
  const response = await fetch(path, { method: 'POST', headers, body, signal })
  if (response.ok) return response.json()
  if (!response.headers.get('Content-Type')?.includes('json')) {
    throw new Error(response.status === 413 ? 'The proxy of this server refuses a file of this size.' : `The server answered ${response.status}. Try again later.`)
  }
  const { code, what, next } = await response.json()
  throw new Refused(code, what, next)
}

/**
 * Returns the cause of a failure, and the next step if there is one.
 * @param {unknown} error
 * @returns {{ what: string, next?: string }}
 */
export function problemOf (error) {
  if (error instanceof Refused) return { what: error.what + '.', next: error.next }
  return { what: error instanceof Error ? error.message : String(error) }
}
