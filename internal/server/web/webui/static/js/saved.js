// Carries the confirmation of a change to the page that shows the new rows.

/**
 * @param {string} text
 * @param {string} href the page of the transaction
 */
export function confirmOnNextPage (text, href) {
  sessionStorage.setItem('saved', JSON.stringify({ text, href }))
}

const saved = sessionStorage.getItem('saved')
const notice = document.getElementById('saved')
sessionStorage.removeItem('saved')
if (saved && notice) {
  const { text, href } = JSON.parse(saved)
  notice.hidden = false
  notice.append(text, ' ', Object.assign(document.createElement('a'), { href, textContent: 'What it changed' }))
}

// page.js resets the form of an action that has succeeded. The row on this page is out of date then.
for (const form of document.querySelectorAll('form[data-action]')) {
  form.addEventListener('reset', () => {
    const output = form.querySelector('output')
    const link = output?.querySelector('a')
    if (!link) return
    confirmOnNextPage(output?.firstChild?.textContent ?? '', link.href)
    history.scrollRestoration = 'manual'
    location.reload()
  })
}
