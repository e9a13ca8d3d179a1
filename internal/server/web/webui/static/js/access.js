// Invitations, new ledgers, devices and recovery files. The server's side is page.go of the Go package hostapi.
import { Key, askHost, enter } from '../aergo.js'
import { UnusedFile, askToKeepKey, readRecoveryFile, saveRecoveryFile } from './recovery.js'
import { Cancelled, confirmSigning, element } from './sign.js'

/**
 * @typedef {{ id: string, this: boolean, ledgers: string[] }} Device
 * @typedef {{ text?: string, link?: string, go?: string, warning?: string, devices?: Device[], needsRecovery?: boolean, adminOf?: string[] }} Answer
 * @typedef {Record<string, string>} Action
 * @typedef {{ title: string, fields: string[][], warning?: string }} Summary
 */

const { address, server } = document.documentElement.dataset
const browser = await Key.ofBrowser()

/**
 * Runs an action as the holder of key. Both keys sign what the action needs.
 * @param {Action} action
 */
function ask (action, key = browser, other = browser) {
  return /** @type {Promise<Answer>} */ (askHost(key, other, server, action))
}

function randomSecret () {
  return Array.from(crypto.getRandomValues(new Uint8Array(32)), b => b.toString(16).padStart(2, '0')).join('')
}

/** Returns the one-time key in the address of an invitation. */
function invitationKey () {
  const [secret] = location.hash.slice(1).split('.')
  if (!/^[0-9a-f]{64}$/.test(secret)) throw new Error('The link is incomplete. Paste all of it, with the 64 digits after #.')
  return Key.ofSeed(secret)
}

/**
 * Uses the invitation of the page. The key of an admin then also joins those that sign for the team.
 * @param {Action} action
 */
async function join (action) {
  const answer = await ask(action, await invitationKey())
  askToKeepKey()
  try {
    for (const place of answer.adminOf ?? []) await ask({ action: 'follow-admins', place })
  } catch (error) {
    throw new Error(`You have joined, but this browser cannot sign for the team yet: ${messageOf(error)} Go on at ${location.origin}${answer.go}`, { cause: error })
  }
  return { ...answer, warning: await offerRecoveryFile() }
}

/** Offers a recovery file if some ledger has no other key of the person. Returns what they must read before they go on, if anything. */
async function offerRecoveryFile () {
  const later = '“Devices and recovery”, in the menu under your name, makes one later.'
  try {
    const { devices = [] } = await ask({ action: 'devices' })
    if (!hasSecondKeyEverywhere(devices)) await addRecoveryFile('Not now')
  } catch (error) {
    if (error instanceof UnusedFile) return `You have joined without a recovery file, and the downloaded file opens nothing. ${later}`
    if (!(error instanceof Cancelled)) return `You have joined, but have no working recovery file: ${messageOf(error)} ${later}`
  }
}

/**
 * The first admin of a host has no ledger yet, and so no list of devices.
 * @param {Device[]} devices
 */
function hasSecondKeyEverywhere (devices) {
  const own = devices.find(device => device.this)
  const covered = devices.filter(device => device !== own).flatMap(device => device.ledgers)
  return own?.ledgers.every(place => covered.includes(place)) ?? false
}

/**
 * Invites a person.
 * @param {Action} action
 * @param {Summary} summary
 */
async function invite (action, summary) {
  const edits = action.role === 'editor' || action.role === 'admin'
  const fields = edits ? [...summary.fields, ['Also edits', "The team's tables and files"]] : summary.fields
  const warning = action.same && `The link gives back the account of ${action.name}, with its rows and roles. Its present devices stop signing at once.`
  return confirmAndAsk(action, { ...summary, fields, warning })
}

/** @param {unknown} error */
function messageOf (error) {
  return error instanceof Error ? error.message : String(error)
}

/**
 * Creates a ledger. A person who has only this browser saves a recovery file first.
 * @param {Action} action
 * @param {Summary} summary
 */
async function createLedger (action, { title, fields }) {
  const { needsRecovery } = await ask({ ...action, action: 'plan' })
  await confirmSigning({ title, fields: needsRecovery ? [...fields, ['Second key', 'A recovery file, which you save next']] : fields })
  if (needsRecovery) await addRecoveryFile()
  return ask(action)
}

async function addRecoveryFile (decline = 'Cancel') {
  await ask({ action: 'add-device' }, browser, await saveRecoveryFile(randomSecret(), decline))
}

/**
 * Lets the key of a recovery file add this browser to its account.
 * @param {File} file
 */
async function recover (file) {
  const key = await readRecoveryFile(file)
  const { devices } = await ask({ action: 'devices' }, key)
  const own = devices?.find(device => device.this)
  if (!own) throw new Error('This file opens no ledger here. It belongs to another server, or its key was removed.')
  await confirmSigning({ title: 'Add this browser to your account', fields: [['Recovery file', file.name], ['Opens', places(own)]] })
  return ask({ action: 'add-device' }, key)
}

/**
 * @param {HTMLFormElement} form
 * @param {Summary} summary
 * @returns {Promise<Answer>}
 */
async function run (form, summary) {
  const data = new FormData(form)
  const action = { action: form.dataset.host ?? '', place: form.dataset.place ?? '', ...Object.fromEntries(data) }
  switch (action.action) {
    case 'join': // its page is the summary
      return join(action)
    case 'invite':
      return invite(action, summary)
    case 'create':
      return createLedger(action, summary)
    case 'recover':
      return recover(/** @type {File} */ (data.get('file')))
    case 'recovery-file':
      await confirmSigning({ ...summary, warning: 'Whoever has the file can act as you.' })
      await addRecoveryFile()
      return { go: location.pathname }
    case 'remove-device':
      await confirmSigning({ ...summary, warning: 'This key can then neither read nor sign for you.' })
      await ask(action)
      return { go: location.pathname }
  }
  return confirmAndAsk(action, summary)
}

/**
 * Runs an action that may answer with a link.
 * @param {Action} action
 * @param {Summary} summary
 */
async function confirmAndAsk (action, summary) {
  await confirmSigning(summary)
  const secret = randomSecret() // of a one-time key, which only the fragment of the link will have
  const answer = await ask(action, browser, await Key.ofSeed(secret))
  return { ...answer, link: answer.link && `${location.origin}${answer.link}#${secret}${server && '.' + server}` }
}

/**
 * Sends a form that has the attribute data-host, and shows its result.
 * @param {HTMLFormElement} form
 * @param {string[][]} fields the labels and values that the person has filled in
 * @param {HTMLOutputElement} output
 */
export async function sendAccessForm (form, fields, output) {
  const { place, title } = form.dataset
  const { text, link, go, warning } = await run(form, {
    title: title ?? form.querySelector('legend, button')?.textContent ?? '',
    fields: place && !address ? [['Ledger', place], ...fields] : fields
  })
  if (go) {
    await enter(browser, server)
    localStorage.removeItem('logged-out')
    if (!warning) return location.replace(go)
    return output.replaceChildren(warning, ' ', element('a', { href: go }, 'Continue'))
  }
  Object.assign(output, { className: 'yes', textContent: '✓ ' + text })
  if (link) output.append(element('code', {}, link), copyButton(link))
}

/** @param {string} link */
function copyButton (link) {
  const button = element('button', { type: 'button', className: 'quiet small' }, 'Copy link')
  button.addEventListener('click', async () => {
    button.textContent = await navigator.clipboard.writeText(link).then(() => 'Copied', () => 'Select the link to copy it')
  })
  return button
}

/** @param {Device} device */
function places ({ ledgers }) {
  return ledgers.map(place => place.replace(/(.*)\/_org$/, 'the organisation $1')).join(', ')
}

/** Fills in what only the keys of this browser can ask for: the text of an invitation, or the list of devices. */
export async function loadAccessPage () {
  const { id, dataset } = document.body
  if (id === 'join') {
    addEventListener('hashchange', () => location.reload())
    const { text = '' } = await ask({ action: 'look', place: dataset.place ?? '' }, await invitationKey())
    document.querySelector('#invitation')?.append(text)
  } else if (id === 'devices') {
    await listDevices()
  }
  document.querySelector('[data-loaded]')?.removeAttribute('hidden')
}

async function listDevices () {
  const { devices, go = '/' } = await ask({ action: 'devices' })
  if (!devices) throw new Error('This browser belongs to no ledger here yet.')
  document.querySelector('#home')?.setAttribute('href', go)
  document.querySelector('#keys')?.append(...devices.map(device => element('li', {},
    element('div', { className: 'grow' }, element('b', {}, 'Key ' + device.id), element('div', { className: 'sub' }, 'For ' + places(device))),
    device.this ? element('span', { className: 'chip yes' }, 'this browser') : removalForm(device))))
}

/** @param {Device} device */
function removalForm ({ id }) {
  const title = 'Remove the key ' + id
  const form = element('form', {},
    element('input', { type: 'hidden', name: 'name', value: id }),
    element('button', { className: 'danger small', ariaLabel: title }, 'Remove'), ' ', element('output', {}))
  Object.assign(form.dataset, { host: 'remove-device', title })
  return form
}
