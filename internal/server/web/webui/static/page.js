// The key of this browser. Pages read without it; it signs what the visitor sends.
import { Key, connect, enter } from './aergo.js'
import { loadAccessPage, sendAccessForm } from './js/access.js'
import { finishLogin, loginStep } from './js/login.js'
import { askToKeepKey } from './js/recovery.js'
import { Cancelled, change, confirmSigning, element } from './js/sign.js'

const server = document.documentElement.dataset.server
const address = document.documentElement.dataset.address
const key = await Key.ofBrowser()

for (const e of document.querySelectorAll('[data-key]')) e.textContent = key.line
for (const e of document.querySelectorAll('[data-device]')) e.hidden = e.dataset.device === key.account || e.dataset.keys?.includes(key.line + ';')
const isKnownDevice = !document.querySelector('[data-device]:not([hidden])')
for (const e of document.querySelectorAll('[data-team-keys]')) e.hidden = !isKnownDevice || e.dataset.teamKeys.includes(key.line + ';')
if (isKnownDevice && document.querySelector('#account')) askToKeepKey()

// told says what went wrong, such as clocks that differ.
function told (e) { return e.what ? `${e.what}. ${e.next ?? ''}` : e.message }

// At the door: a browser whose key somebody has accepted goes in.
async function goIn (refusal = '') {
  try {
    await enter(key, server)
    if ((await fetch(location, { method: 'HEAD' })).ok) location.reload()
    else document.querySelector('#refused').textContent = refusal
  } catch (e) {
    document.querySelector('#refused').textContent = '✗ ' + told(e)
  }
}

// Who has an account of the company logs in there. That gives the key of this browser its rights.
for (const door of document.querySelectorAll('[data-login]')) {
  const [button, form, output] = ['button', 'form', 'output'].map(e => door.querySelector(e))
  const tries = what => async event => {
    event.preventDefault()
    output.textContent = ''
    try { await what() } catch (e) { output.textContent = '✗ ' + told(e) }
  }
  button.disabled = false
  button.addEventListener('click', tries(async () => {
    await enter(key, server)
    const { url, password } = await loginStep('begin', {})
    if (password) {
      form.hidden = false
      form.elements.user.focus()
      return
    }
    sessionStorage.setItem('login', location.href)
    location.assign(url)
  }))
  form.addEventListener('submit', tries(async () => {
    await loginStep('end', Object.fromEntries(new FormData(form)))
    location.reload()
  }))
}

// The company has sent the browser back.
if (document.body.id === 'back') {
  const to = document.querySelector('#to').href = sessionStorage.getItem('login') ?? '/'
  try {
    await finishLogin(document.querySelector('#refused'), to)
  } catch (e) {
    document.querySelector('#refused').textContent = '✗ ' + told(e)
  }
}

if (document.body.id === 'door') {
  document.querySelector('#again').addEventListener('click', () => {
    localStorage.removeItem('logged-out')
    goIn('No ledger at this address knows this browser.')
  })
  if (!('invited' in document.body.dataset) && !localStorage.getItem('logged-out')) await goIn() // it would end the session of a link, which is valid once
}

// Each form signs something, and sends it to a branch.
function signs (selector, send) {
  submits(selector, async (form, say, answer) => send(form, await connect(address, key, { branch: form.dataset.into, allowWaiting: true }), say, answer))
}

function submits (selector, send) {
  for (const form of document.querySelectorAll(selector)) {
    const button = form.querySelector('button')
    if (!button) continue // it is signed
    button.disabled = false
    form.addEventListener('submit', async event => {
      event.preventDefault()
      const answer = form.querySelector('output')
      const say = (kind, text) => { answer.className = kind; answer.textContent = text }
      button.disabled = true
      say('', 'Working …')
      try {
        await send(form, text => say('yes', text), answer)
      } catch (e) {
        const unknown = e.code === 'AG0501' && document.querySelector('[data-device]:not([hidden])')
        if (e instanceof Cancelled) say('', e.message)
        else say('no', '✗ ' + (unknown ? 'This ledger does not know the key of your browser yet. Further down is how to change that.' : told(e)))
      }
      button.disabled = false
      if (document.activeElement === document.body) button.focus()
    })
  }
}

/**
 * Returns the labels and values of the fields that a person has filled in.
 * @param {HTMLFormElement} form
 */
function filledIn (form) {
  return Array.from(form.querySelectorAll('input:not([type=hidden], [type=checkbox]), select, textarea'))
    .filter(input => input.value !== '')
    .map(input => [input.labels[0]?.firstChild.textContent.trim() || input.name, input.value])
}

/**
 * Leads to the page that shows the result of a change, unless there is a warning to read.
 * @param {import('./js/sign.js').Result} result
 * @param {(text: string) => void} say
 * @param {string} [next]
 */
async function showResult ({ warning, branch, page }, say, next) {
  if (warning) say(warning)
  else if (branch) location.search = onBranch(branch)
  else if (page) location.assign(`${new URL(address).pathname}/${page}`)
  else if (next) location.assign(next)
  else await again()
}

/**
 * Returns the parameters of this page for another branch.
 * @param {string} branch
 */
function onBranch (branch) {
  const parameters = new URLSearchParams(location.search)
  parameters.set('at', branch)
  return parameters.toString()
}

/**
 * Returns the values of a form. Fields whose name ends with [] form a list.
 * @param {HTMLFormElement} form
 */
function valuesOf (form) {
  const data = new FormData(form)
  return Object.fromEntries(Array.from(data.keys(), name => name.endsWith('[]') ? [name.slice(0, -2), data.getAll(name)] : [name, data.get(name)]))
}

submits('form[data-change]', async (form, say) => {
  await showResult(await change(form.dataset.change, valuesOf(form)), say, form.dataset.next)
})

submits('form[data-update-team]', async (form, say) => {
  const { text, warning } = await change('update-team', {})
  say(`✓ ${text || 'There is nothing that this browser can update.'} ${warning ?? ''}`)
})

submits('form[data-action]', async (form, say, answer) => {
  const args = {}
  for (const input of form.querySelectorAll('input, select')) {
    if (input.value === '' && input.dataset.default !== undefined) continue
    args[input.name] = input.type === 'file' ? await (await connect(address, key, form.dataset.into)).store(input.files[0]) : input.value
  }
  const receipt = await change('call', { branch: form.dataset.into, action: form.dataset.action, args })
  say(`✓ ${receipt.text} ${receipt.warning ?? ''}`)
  if (receipt.transaction) {
    const link = document.createElement('a')
    link.href = form.dataset.transactions + receipt.transaction + location.search // it stays on the branch
    link.textContent = 'What it changed'
    answer.append(' ', link)
  }
  form.reset()
})

// After a merge or an approval, the page says what has come of it. A public ledger has not asked yet who this is.
async function again () {
  if (!document.querySelector('[data-device]').dataset.device) await enter(key, server)
  location.reload()
}

// Sends a merge with the choices for its conflicts. Those can cause further conflicts, which the page then shows too.
async function changeWithChoices (name, input) {
  const shown = document.querySelector('#conflicts')
  const choices = Array.from(shown.querySelectorAll('[data-path]:enabled'), conflict => {
    const take = conflict.querySelector(':checked').value
    return { path: conflict.dataset.path, take: take === 'null' ? 'set' : take, value: take === 'set' ? conflict.querySelector('[data-value]').value : undefined }
  })
  try {
    return await change(name, { ...input, choices })
  } catch (error) {
    const further = (error.details ?? []).filter(conflict => !choices.some(choice => choice.path === conflict.path))
    shown.append(...further.map(conflictFields))
    throw error
  }
}

function conflictFields ({ path, text, options }) {
  const labels = options.map(([value, label]) => {
    const radio = element('input', { type: 'radio', name: path, value, required: true })
    radio.setAttribute('form', 'decision')
    return element('label', {}, radio, ' ', label)
  })
  const fields = element('fieldset', { className: 'conflict' },
    element('legend', {}, 'A further conflict'), element('p', {}, text), element('p', { className: 'others' }, ...labels))
  fields.dataset.path = path
  return fields
}

// A change may have a conflict only because it needs one of two rows. If both are kept, the page asks about it only if that conflict remains.
function hideConflictsThatMayEnd () {
  const keepsBoth = document.querySelector('#conflicts [value^=both]:checked') !== null
  for (const conflict of document.querySelectorAll('[data-may-end]')) {
    conflict.toggleAttribute('disabled', keepsBoth)
    conflict.toggleAttribute('hidden', keepsBoth)
  }
}
document.querySelector('#conflicts')?.addEventListener('change', hideConflictsThatMayEnd)
hideConflictsThatMayEnd() // Somebody may have chosen while this script was waiting for the key.

for (const button of document.querySelectorAll('[data-take-all]')) {
  button.disabled = false
  button.addEventListener('click', () => {
    for (const radio of document.querySelectorAll(`[data-row] [type=radio][value=${button.dataset.takeAll}]`)) radio.checked = true
    hideConflictsThatMayEnd()
  })
}

// A value that somebody types must not be ignored for a side that was chosen before.
for (const field of document.querySelectorAll('[data-value]')) {
  field.addEventListener('input', () => { field.closest('label').querySelector('[type=radio]').checked = true })
}

submits('form[data-merge]', async (form, say) => {
  const { merge: source, from, into, target, kind, number } = form.dataset
  const input = { source, from, into, target, number, byCell: kind === 'consistent', disclose: form.elements.disclose?.checked }
  await showResult(await changeWithChoices('merge', input), say)
})
submits('form[data-approve]', async (form, say) => {
  const { approve: source, ...reviewed } = form.dataset
  await showResult(await change(reviewed.number ? 'approve-request' : 'approve', { source, ...reviewed }), say)
})

// A person's first device accepts the next one.
signs('form[data-accept]', async (form, ledger, say) => {
  await confirmSigning({ title: 'Accept a device', fields: filledIn(form), warning: 'Whoever has this key can act as you.' })
  await ledger.accept(form.elements.key.value, form.dataset.accept.split(';').filter(Boolean), form.dataset.directory)
  say('✓ The other device is you from now on.')
})

// An admin lets in who has only a browser.
signs('form[data-admit]', async (form, ledger, say) => {
  const { person, key, role, branches } = Object.fromEntries(new FormData(form))
  await confirmSigning({ title: 'Add a person', fields: filledIn(form) })
  const { status } = await ledger.admit(person, key, role, branches, form.dataset.admit)
  say(status === 'waiting' ? '✓ Signed. The page Requests says for whom it waits.' : `✓ ${person} is in, and can press Log in now.`)
  form.reset()
})

// A step of a merge request. A decision names the preview that the page shows.
submits('form[data-step]', async (form, say) => {
  const { step, ...about } = form.dataset
  const input = { ...about, ...form.closest('#review')?.dataset, disclose: form.elements.disclose?.checked }
  if (step === 'finish') await showResult(await changeWithChoices('finish-request', input), say)
  else await showResult(await change(step + '-request', { ...Object.fromEntries(new FormData(form)), ...input }), say)
})

try {
  await loadAccessPage()
} catch (e) {
  Object.assign(document.querySelector('[data-loading]'), { className: 'problem', textContent: told(e) })
}
submits('form[data-host]', (form, say, answer) => sendAccessForm(form, filledIn(form), answer))

// The front page lists private ledgers only in a session. A browser that keeps no cookies must not load it for ever.
if (document.body.id === 'front') {
  const tried = sessionStorage.getItem('entered')
  sessionStorage.removeItem('entered')
  if (!tried && !('known' in document.body.dataset) && !localStorage.getItem('logged-out')) {
    sessionStorage.setItem('entered', 'yes')
    await goIn()
  }
}

function rows (list = []) {
  return list.map(row => Object.entries(row).map(([name, value]) => `${name}: ${value}`).join(', ')).join('; ')
}
