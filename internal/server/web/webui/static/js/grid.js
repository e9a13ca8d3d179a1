// The page that edits rows: its buttons, the clipboard, and saving.
import { Refused } from '../aergo.js'
import { formatCells, parseCells } from './grid-clipboard.js'
import { Draft, stateOf } from './grid-draft.js'
import { GridView } from './grid-view.js'
import { confirmOnNextPage } from './saved.js'
import { Cancelled, change, element } from './sign.js'

/** @param {string} selector */
const find = selector => /** @type {HTMLElement} */ (document.querySelector(selector))

const form = /** @type {HTMLFormElement} */ (find('#save-rows'))
const draft = new Draft(JSON.parse(find('.sheet').dataset.sheet ?? ''))
const view = new GridView(find('.sheet'), draft, (cell, value) => apply(() => draft.fill(cell, () => value)), showProblem)

/** @param {unknown} [error] */
function showProblem (error) {
  const box = find('#sheet-problem')
  box.replaceChildren()
  if (!(error instanceof Error) || error instanceof Cancelled) return
  const text = error instanceof Refused ? `${error.what}. ${error.next ?? ''}` : error.message
  box.append(element('div', { className: 'problem' }, element('p', {}, text)))
}

/**
 * Changes the draft, and shows the result.
 * @param {() => void} step
 */
async function apply (step) {
  try {
    step()
  } catch (error) {
    return showProblem(error)
  }
  showProblem()
  const states = draft.unsaved.map(row => stateOf(row))
  const counts = [...new Set(states)].map(state => {
    const rows = states.filter(other => other === state).length
    return `${rows} ${rows === 1 ? 'row' : 'rows'} ${state}`
  })
  find('#save-rows output').textContent = counts.join(', ') || 'No changes yet'
  find('#save-rows button').toggleAttribute('disabled', !states.length)
  find('#undo').toggleAttribute('disabled', !draft.history.length)
  await view.refresh()
}

/** @type {Record<string, () => Promise<void>>} By the id of their button. */
const commands = {
  'add-row': () => apply(() => draft.addRow()).then(() => view.select(draft.rows.length - 1, 0)),
  'delete-rows': () => apply(() => draft.resetRows(view.selection, { deleted: true })),
  'revert-rows': () => apply(() => draft.resetRows(view.selection, { deleted: false })),
  'clear-cells': () => apply(() => draft.fill(view.selection, () => null)),
  undo: () => apply(() => draft.undo())
}
for (const [id, run] of Object.entries(commands)) {
  find('#' + id).addEventListener('click', () => run().then(() => view.body.focus()))
}

view.host.addEventListener('keydown', event => {
  if (event.key === 'Delete' || event.key === 'Backspace') commands['clear-cells']()
  else if (event.key === 'z' && (event.ctrlKey || event.metaKey)) commands.undo()
  else return
  event.preventDefault()
})

const isEditingCell = () => !!view.host.querySelector('input, select, textarea')
const ownsClipboard = () => view.host.contains(document.activeElement) && !isEditingCell()

document.addEventListener('paste', event => {
  const text = event.clipboardData?.getData('text/plain')
  if (!text || !ownsClipboard()) return
  event.preventDefault()
  apply(() => draft.paste(view.selection, parseCells(text)))
})

document.addEventListener('copy', event => {
  if (!ownsClipboard()) return
  event.preventDefault()
  const { top, bottom, left, right } = view.selection
  const lines = draft.rows.slice(top, bottom + 1).map(row => draft.sheet.columns.map((_, x) => row.values[x] ?? '').slice(left, right + 1))
  event.clipboardData?.setData('text/plain', formatCells(lines))
})

/** @param {BeforeUnloadEvent} event */
function warnOfUnsaved (event) {
  if (draft.unsaved.length || isEditingCell()) event.preventDefault()
}
addEventListener('beforeunload', warnOfUnsaved)

/** @param {unknown} error */
async function showRefusal (error) {
  const refusals = error instanceof Refused && 'details' in error && Array.isArray(error.details) ? error.details : []
  await apply(() => draft.setRefusals(refusals))
  showProblem(error)
  const y = draft.rows.findIndex(row => row.refusals?.length)
  if (y < 0) find('#save-rows button').focus()
  else await view.select(y, draft.rows[y].refusals?.findIndex(Boolean) ?? 0)
}

form.addEventListener('submit', async event => {
  event.preventDefault()
  const { branch, contract, table } = draft.sheet
  find('#editor').inert = true // an edit made now would not be saved
  find('#save-rows output').textContent = 'Saving …'
  try {
    const result = await change('save-rows', { branch, contract, table, message: new FormData(form).get('message'), edits: draft.edits() })
    removeEventListener('beforeunload', warnOfUnsaved)
    confirmOnNextPage(`${result.text} ${result.warning ?? ''}`, `${form.dataset.transactions}${result.transaction}?at=${encodeURIComponent(branch)}`)
    location.replace(form.dataset.table ?? '')
  } catch (error) {
    find('#editor').inert = false
    await showRefusal(error)
  }
})
