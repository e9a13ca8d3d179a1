// What all pages share: menus, logging in and out, and buttons that copy text.

/** @returns {NodeListOf<HTMLDetailsElement>} */
const openMenus = () => document.querySelectorAll('details.menu[open]')

document.addEventListener('click', event => {
  if (document.querySelector('dialog[open]')) return // a form in the menu has yet to show its result
  for (const menu of openMenus()) menu.open = event.composedPath().includes(menu)
})

document.addEventListener('keydown', event => {
  if (event.key !== 'Escape' || document.querySelector('dialog[open]')) return
  for (const menu of openMenus()) {
    menu.open = false
    menu.querySelector('summary')?.focus()
  }
})

/**
 * Shows a button that needs scripts. If its work fails, the top of the page says why.
 * @param {Element | null} button
 * @param {() => Promise<void>} work
 */
function enable (button, work) {
  button?.removeAttribute('hidden')
  button?.addEventListener('click', () => work().catch(error => {
    const problem = Object.assign(document.createElement('p'), { className: 'problem', role: 'alert', textContent: error.message })
    document.querySelector('main')?.prepend(problem)
  }))
}

// Without this mark, page.js would log in again at once with the browser's key.
document.querySelector('#log-out')?.addEventListener('submit', () => localStorage.setItem('logged-out', 'yes'))

enable(document.querySelector('#log-in'), async () => {
  const { Key, enter } = await import('../aergo.js')
  await enter(await Key.ofBrowser(), document.documentElement.dataset.server ?? '')
  localStorage.removeItem('logged-out')
  location.reload()
})

for (const button of document.querySelectorAll('[data-copy]')) {
  const label = button.textContent
  enable(button, async () => {
    await navigator.clipboard.writeText(button.getAttribute('data-copy') ?? '')
    button.textContent = 'Copied'
    setTimeout(() => { button.textContent = label }, 2000)
  })
}
