// A recovery file is a second private key of a person, in the PEM format that the command and the clients read too. It never reaches the server.
import { Key, Refused } from '../aergo.js'
import { Cancelled, element } from './sign.js'

/** What precedes the 32 secret bytes of an Ed25519 key in PKCS #8 (RFC 8410). */
const pkcs8Prefix = '302e020100300506032b657004220420'
const maxFileSize = 16 << 10 // room for an RSA key, whose refusal names its kind

/** The person has downloaded a recovery file, and then cancelled. */
export class UnusedFile extends Cancelled {}

/**
 * Asks the browser, once in a tab, not to evict its key. Nobody waits for the answer: a browser may ask the person, and may refuse.
 * Even persistent storage can be cleared, so only a second key is safe.
 */
export function askToKeepKey () {
  if (sessionStorage.getItem('asked-to-persist')) return
  sessionStorage.setItem('asked-to-persist', 'yes')
  navigator.storage?.persist?.().catch(console.warn)
}

/**
 * Has the person download a key, and returns it. Throws Cancelled unless they say that they have saved it.
 * @param {string} secret 64 hexadecimal digits
 * @param {string} decline the label of the button that cancels
 */
export async function saveRecoveryFile (secret, decline) {
  const key = await Key.ofSeed(secret)
  const id = new DataView(key.public.buffer).getUint32(0).toString(16).padStart(8, '0') // as in the list of devices
  const binary = (pkcs8Prefix + secret).replace(/../g, digits => String.fromCharCode(parseInt(digits, 16)))
  const href = URL.createObjectURL(new Blob([`-----BEGIN PRIVATE KEY-----\n${btoa(binary)}\n-----END PRIVATE KEY-----\n`]))

  const download = element('a', { className: 'button', href, download: `aergo-recovery-${location.hostname}-${id}.pem` }, 'Download recovery file')
  const saved = element('button', { value: 'saved', disabled: true }, 'I have saved it')
  download.addEventListener('click', () => {
    saved.disabled = false
    download.classList.add('quiet')
  })
  const title = 'Save your recovery file'
  const dialog = element('dialog', { id: 'recovery', ariaLabel: title },
    element('h2', {}, title),
    element('p', {}, 'There is no password to reset. A browser can delete its key, even by itself after a week without a visit. The file then lets you back in.'),
    element('p', {}, 'Keep it in a safe place, such as a password manager. Whoever has it can act as you.'),
    download,
    element('form', { method: 'dialog', className: 'actions' }, element('button', { className: 'quiet' }, decline), saved))
  document.body.append(dialog)
  dialog.showModal()
  await new Promise(resolve => dialog.addEventListener('close', resolve))
  dialog.remove()
  URL.revokeObjectURL(href)
  if (dialog.returnValue === 'saved') return key
  throw saved.disabled ? new Cancelled('Nothing was signed.') : new UnusedFile('Nothing was signed. The downloaded file opens nothing.')
}

/** @param {File} file */
export async function readRecoveryFile (file) {
  try {
    return await Key.parse(file.size <= maxFileSize ? await file.text() : '')
  } catch (cause) {
    if (!(cause instanceof Refused)) throw cause
    throw new Error(`${file.name} is not a recovery file, because ${cause.what}. Look for one whose name begins with aergo-recovery.`, { cause })
  }
}
