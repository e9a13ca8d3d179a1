// Single sign-on. A login at the identity provider gives the key of this browser its rights. The server's side is login.go.
import { Key, Refused, enter } from '../aergo.js'
import { element } from './sign.js'

/** @typedef {{ url?: string, password?: boolean, name?: string, until?: string }} Answer the next step, or who has logged in */

/** Begins the parameter state of a login that aergo login has started. */
const terminalPrefix = 'terminal.'

/**
 * @param {'begin' | 'end'} step
 * @param {object} input
 * @returns {Promise<Answer>}
 */
export async function loginStep (step, input) {
  const response = await fetch('/-/login/' + step, { method: 'POST', body: JSON.stringify(input) })
  const answer = await response.json()
  if (!response.ok) throw new Refused(answer.code, answer.what, answer.next)
  return answer
}

/**
 * Completes a login on the page to which the identity provider has sent the browser back.
 * @param {HTMLOutputElement} output
 * @param {string} destination where the login began
 */
export async function finishLogin (output, destination) {
  const { code, state = '', error = '' } = Object.fromEntries(new URLSearchParams(location.search))
  history.replaceState(null, '', location.pathname)
  if (!code) throw new Error('The company did not let you in' + (/^\w{1,60}$/.test(error) ? `: ${error}.` : '.')) // anybody can write this address
  if (state.startsWith(terminalPrefix)) return showCode(output, code)

  await enter(await Key.ofBrowser(), document.documentElement.dataset.server)
  const { url, until } = await loginStep('end', { state, code })
  if (until) {
    const time = new Date(until).toLocaleTimeString([], { timeStyle: 'short' })
    output.textContent = `✓ You are logged in until ${time}. The identity provider gives no refresh token, so you have to log in again then.`
  } else {
    location.replace(url ?? destination)
  }
}

/**
 * @param {HTMLOutputElement} output
 * @param {string} code
 */
function showCode (output, code) {
  output.replaceChildren(
    'Paste this code into the terminal where you have started aergo login. Give it to nobody else: their device would get your access. ',
    element('code', {}, code))
}
