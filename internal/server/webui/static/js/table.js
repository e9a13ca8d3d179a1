// Confirms once what grid.js has saved.
const saved = sessionStorage.getItem('saved-rows')
const notice = document.getElementById('saved-rows')
sessionStorage.removeItem('saved-rows')

if (saved && notice) {
  const { text, warning = '', transaction } = JSON.parse(saved)
  const link = Object.assign(document.createElement('a'), { href: notice.dataset.transactions, textContent: 'What it changed' })
  link.pathname += '/' + transaction
  notice.hidden = false
  notice.append(`${text} ${warning} `, link)
}
