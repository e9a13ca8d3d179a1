// Shows what the key of this browser is about to sign, and signs it. The Go package webui/signing describes the protocol.
import { Key, Refused, sessionToken } from '../aergo.js'

/**
 * @typedef {{ title: string, fields?: string[][], warning?: string }} Summary Each field is a label and a value.
 * @typedef {{ text: string, transaction?: string, branch?: string, page?: string, warning?: string }} Result
 */

const { address, server } = document.documentElement.dataset
const place = address ? new URL(address).pathname : ''

document.head.append(element('link', { rel: 'stylesheet', href: '/-/static/css/sign.css' }))

/** The person has closed the dialog without signing. */
export class Cancelled extends Error {}

/**
 * Asks the person to sign, and throws Cancelled unless they agree.
 * @param {Summary} summary
 */
export async function confirmSigning ({ title, fields = [], warning }) {
  const all = place ? [['Ledger', decodeURIComponent(place.slice(1))], ...fields] : fields
  const dialog = element('dialog', { className: 'sign', ariaLabel: title },
    element('h2', {}, title),
    all.length ? element('dl', {}, ...all.flatMap(([label, value]) => [element('dt', {}, label), element('dd', {}, value)])) : '',
    warning ? element('p', { className: 'notice' }, warning) : '',
    element('p', { className: 'sub' }, 'The key of this browser signs this in your name.'),
    element('form', { method: 'dialog', className: 'actions' },
      element('button', { className: 'quiet', value: 'cancel' }, 'Cancel'), // it gets the focus, so that a second Enter signs nothing
      element('button', { value: 'sign' }, 'Sign')))
  document.body.append(dialog)
  dialog.showModal()
  await new Promise(resolve => dialog.addEventListener('close', resolve))
  dialog.remove()
  if (dialog.returnValue !== 'sign') throw new Cancelled('Nothing was signed.')
}

/**
 * Makes a change of the Go package webui/edit, after the person has confirmed it. Throws Refused or Cancelled.
 * @param {string} name
 * @param {object} input
 * @param {(summary: Summary) => Promise<void>} confirm replaces the dialog for a step of something that the person has confirmed already
 * @returns {Promise<Result>}
 */
export async function change (name, input, confirm = confirmSigning) {
  const key = await Key.ofBrowser()
  const { summary, digest } = await exchange(key, name, { input })
  await confirm(summary)
  const { result } = await exchange(key, name, { input, confirmed: digest })
  return result
}

/**
 * Posts a form, signs what a confirmed one needs, and returns the last event of the response.
 * @param {Key} key
 * @param {string} name
 * @param {{ input: object, confirmed?: string }} form
 */
async function exchange (key, name, form) {
  const headers = { Authorization: 'Bearer ' + await sessionToken(key, server) }
  const response = await fetch(`/-/change${place}/${name}`, { method: 'POST', headers, body: JSON.stringify(form) })
  if (!response.ok || !response.body) throw new Refused('AG0801', `the server answered ${response.status}`, 'Try again later.')
  let cause
  try {
    for await (const event of jsonLines(response.body)) {
      if (event.error) throw Object.assign(new Refused(event.error.code, event.error.what, event.error.next), { details: event.details })
      if (!event.sign || !form.confirmed) return event
      const signature = await key.signBytes(Uint8Array.from(atob(event.sign.message), c => c.charCodeAt(0)))
      await fetch('/-/signature/' + event.sign.id, { method: 'POST', body: new Uint8Array(signature) }) // the next event reports a failure
    }
  } catch (error) {
    if (error instanceof Refused) throw error
    cause = error
  }
  throw new Error('The connection was lost. Load the page again to see whether the change was made.', { cause })
}

/** @param {NonNullable<Response['body']>} body */
async function * jsonLines (body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split('\n')
    rest = lines.pop() ?? ''
    yield * lines.map(line => JSON.parse(line))
  }
}

/**
 * Creates an element. Its children stay text.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {(Node | string)[]} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element (tag, properties, ...children) {
  const made = document.createElement(tag)
  Object.assign(made, properties)
  made.append(...children)
  return made
}
