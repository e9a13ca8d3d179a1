// The key of this browser. Pages read without it; it signs what the visitor sends.
import { Key, connect, enter } from './aergo.js'

const server = document.documentElement.dataset.server
const address = document.documentElement.dataset.address
const key = await Key.ofBrowser()

for (const e of document.querySelectorAll('[data-key]')) e.textContent = key.line
for (const e of document.querySelectorAll('[data-device]')) e.hidden = e.dataset.device === key.account || e.dataset.keys?.includes(key.line + ';')

// told says what went wrong, such as clocks that differ.
function told (e) { return e.what ? `${e.what}. ${e.next ?? ''}` : e.message }

// At the door: a browser whose key somebody has accepted goes in.
async function goIn () {
  try {
    await enter(key, server)
    if ((await fetch(location, { method: 'HEAD' })).ok) location.reload()
  } catch (e) {
    document.querySelector('#refused').textContent = '✗ ' + told(e)
  }
}

// Who has an account of the company logs in there. That gives the key of this browser its rights.
async function loginStep (step, what) {
  const answer = await fetch('/-/login/' + step, { method: 'POST', body: JSON.stringify(what) })
  const is = await answer.json()
  if (!answer.ok) throw is
  return is
}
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
  const said = new URLSearchParams(location.search)
  const to = document.querySelector('#to').href = sessionStorage.getItem('login') ?? '/'
  history.replaceState(null, '', location.pathname)
  try {
    if (!said.get('code')) throw new Error('The company did not let you in.')
    await enter(key, server)
    await loginStep('end', { state: said.get('state'), code: said.get('code') })
    location.replace(to)
  } catch (e) {
    document.querySelector('#refused').textContent = '✗ ' + told(e)
  }
}

if (document.body.id === 'door') {
  document.querySelector('#again').addEventListener('click', goIn)
  if (!('invited' in document.body.dataset)) await goIn() // it would end the session of a link, which is valid once
}

// Each form signs something, and sends it to a branch.
function signs (selector, send) {
  for (const form of document.querySelectorAll(selector)) {
    const button = form.querySelector('button')
    if (!button) continue // it is signed
    button.disabled = false
    form.addEventListener('submit', async event => {
      event.preventDefault()
      const answer = form.querySelector('output')
      const say = (kind, text) => { answer.className = kind; answer.textContent = text }
      button.disabled = true
      say('', 'Signing and sending …')
      try {
        await send(form, await connect(address, key, form.dataset.into), text => say('yes', text), answer)
      } catch (e) {
        const unknown = e.code === 'AG0501' && document.querySelector('[data-device]:not([hidden])')
        say('no', '✗ ' + (unknown ? 'This ledger does not know the key of your browser yet. Further down is how to change that.' : told(e)))
      }
      button.disabled = false
    })
  }
}

signs('form[data-action]', async (form, ledger, say, answer) => {
  const args = {}
  for (const input of form.querySelectorAll('input, select')) {
    if (input.value === '' && input.dataset.default !== undefined) continue
    const read = { INTEGER: BigInt, REAL: Number, BOOLEAN: text => text === 'true' }[input.dataset.type] ?? String // the ledger reads the other types
    args[input.name] = input.type === 'file' ? await ledger.store(input.files[0]) : read(input.value)
  }
  const receipt = await ledger.call(form.dataset.action, args)
  say(receipt.status === 'waiting' ? '✓ Signed. The branch’s producer runs it soon.' : '✓ Done. ' + rows(receipt.rows))
  const link = document.createElement('a')
  link.href = form.dataset.transactions + receipt.transaction
  link.textContent = 'What it changed'
  answer.append(' ', link)
  form.reset()
})

// After a merge or an approval, the page says what has come of it. A public ledger has not asked yet who this is.
async function again () {
  if (!document.querySelector('[data-device]').dataset.device) await enter(key, server)
  location.reload()
}
signs('form[data-merge]', async (form, ledger) => {
  const choices = Array.from(form.querySelectorAll('[data-path]'), conflict => {
    const take = conflict.querySelector(':checked').value
    return { path: conflict.dataset.path, take: take === 'null' ? 'set' : take, value: take === 'set' ? conflict.querySelector('[data-value]').value : undefined }
  })
  await ledger.merge(form.dataset.merge, { kind: form.dataset.kind, choices, disclose: !!form.elements.disclose?.checked })
  await again()
})
signs('form[data-approve]', async (form, ledger) => {
  await ledger.approve(form.dataset.approve, { target: form.dataset.target, request: form.dataset.request })
  await again()
})

// A person's first device accepts the next one.
signs('form[data-accept]', async (form, ledger, say) => {
  await ledger.accept(form.elements.key.value, form.dataset.accept.split(';').filter(Boolean), form.dataset.directory)
  say('✓ The other device is you from now on.')
})

// An admin lets in who has only a browser.
signs('form[data-admit]', async (form, ledger, say) => {
  const { person, key, role, branches } = Object.fromEntries(new FormData(form))
  const { status } = await ledger.admit(person, key, role, branches, form.dataset.admit)
  say(status === 'waiting' ? '✓ Signed. The page Requests says for whom it waits.' : `✓ ${person} is in. She presses Try again in her browser.`)
  form.reset()
})

function rows (list = []) {
  return list.map(row => Object.entries(row).map(([name, value]) => `${name}: ${value}`).join(', ')).join('; ')
}
