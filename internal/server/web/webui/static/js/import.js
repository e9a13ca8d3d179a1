// The import page: sends a file, shows a new preview after each choice, and signs the import. The Go package webimport is its server.
import { Refused } from '../aergo.js'
import { acceptFiles, place, post, problemOf } from './drop.js'
import { noColumnChoices, notesBox, problemBox, questionBox, tableCard } from './import-preview.js'
import { Cancelled, change, element } from './sign.js'

/** @import { Preview } from './import-preview.js' */

/** @param {string} selector */
const part = selector => /** @type {HTMLElement} */ (document.querySelector(selector))
/** @param {string} name */
const field = name => /** @type {HTMLInputElement} */ (form.elements.namedItem(name))

const form = /** @type {HTMLFormElement} */ (part('#import'))
const button = /** @type {HTMLButtonElement} */ (part('#confirm button'))
const format = /** @type {HTMLDetailsElement} */ (part('#format'))
const formatFields = /** @type {HTMLInputElement[]} */ (Array.from(format.querySelectorAll('[name]')))
const branch = form.dataset.branch ?? ''
const uploadExpired = 'AG0227'

/** @type {File} */
let file
let upload = ''
let columns = noColumnChoices()
/** @type {Preview} */
let preview = {}
let loading = new AbortController()
let loaded = Promise.resolve()

function choices () {
  return {
    upload,
    branch,
    ...columns,
    likelyKeys: true,
    ...Object.fromEntries(['contract', 'table', 'mode', 'message'].map(name => [name, field(name).value.trim()])),
    format: Object.fromEntries(formatFields.filter(input => input.value).map(input => [input.name, input.value]))
  }
}

/**
 * Makes a request about the file. Sends the file first if the server does not have it.
 * @template T
 * @param {() => Promise<T>} request
 */
async function withUpload (request) {
  try {
    if (upload) return await request()
  } catch (error) {
    if (!(error instanceof Refused && error.code === uploadExpired)) throw error
  }
  upload = await post(`/-/import${place}/upload?${new URLSearchParams({ branch, name: file.name })}`, file, loading.signal)
  return request()
}

/** @param {string} text what the page waits for, or '' */
function showProgress (text) {
  form.ariaBusy = String(text !== '')
  part('#progress').textContent = text
}

/** Shows how far a long import has come. */
async function pollProgress () {
  if (document.querySelector('dialog[open]')) return
  const percent = await post(`/-/import${place}/progress?upload=${upload}`, '').catch(() => 0) // the import itself reports a failure
  if (percent > 0 && form.inert) showProgress(`${percent} % imported. Keep this page open …`)
}

/** @param {HTMLElement} box */
function drawAttention (box) {
  part('#attention').replaceChildren(box)
  box.scrollIntoView({ block: 'nearest' })
}

/** @param {unknown} error */
function showError (error) {
  drawAttention(problemBox(problemOf(error)))
}

function reset () {
  loading.abort()
  form.reset()
  upload = ''
  columns = noColumnChoices()
  for (const id of ['#done', '#file-name', '#destination', '#mode', '#confirm']) part(id).hidden = true
  for (const id of ['#attention', '#change', '#preview']) part(id).replaceChildren()
}

/** Asks for a preview of the present choices, and abandons an earlier request. */
function refresh () {
  loading.abort()
  loading = new AbortController()
  const { signal } = loading
  showProgress('Reading the file …')
  loaded = withUpload(() => post(`/-/import${place}/preview`, JSON.stringify(choices()), signal))
    .catch(error => ({ problem: problemOf(error) }))
    .then(response => { if (!signal.aborted) show(response) })
  return loaded
}

/** @param {Preview} response */
function show (response) {
  preview = response
  const { tables, question, problem } = preview
  showProgress('')
  part('#destination').hidden = false
  part('#attention').replaceChildren()
  part('#change').innerHTML = preview.change ?? '' // the server has rendered it, and has escaped the values
  button.disabled = Boolean(question ?? problem)
  field('into').value = `${field('contract').value}.${field('table').value}`
  field('into').value ||= '' // no option has matched
  if (tables) showTables(preview) // otherwise the last ones stay, so that a choice can be taken back
  else if (problem && !part('#preview').hasChildNodes()) format.open = true
  showNameFields(!field('into').value || Boolean(problem)) // the advice for a problem may refer to them
  if (question) drawAttention(questionBox(question, answer))
  if (problem) drawAttention(problemBox(problem))
}

/** @param {boolean} shown whether the page has the fields that name the contract and the table, which "Import into" otherwise sets */
function showNameFields (shown) {
  if (document.activeElement?.closest('.naming')) return
  for (const each of document.querySelectorAll('.naming')) each.toggleAttribute('hidden', !shown)
}

/** @param {Preview} preview */
function showTables ({ contract = '', tables = [], notes }) {
  const focused = document.activeElement?.id
  part('#preview').replaceChildren(notes ? notesBox(notes) : '', ...tables.map(table => tableCard(table, columns)))
  if (focused) document.getElementById(focused)?.focus()

  const only = tables.length === 1 ? tables[0] : undefined
  if (document.activeElement !== field('contract')) field('contract').value ||= contract
  if (document.activeElement !== field('table')) field('table').value ||= only?.name ?? ''
  field('table').placeholder = only ? field('contract').placeholder : 'One for each sheet'
  field('into').value = only?.exists ? `${contract}.${only.name}` : ''
  part('#mode').hidden = !tables.some(table => table.exists)
  part('#confirm').hidden = false
}

/**
 * @param {string} flag
 * @param {string} value
 */
async function answer (flag, value) {
  field(flag).value = value
  await refresh()
  part('#attention button, #preview :is(:checked[type=radio], select)')?.focus()
}

/** Fills in the names for the choice under "Import into". A new table gets the name of the file, with a number if that is taken. */
function chooseDestination () {
  if (field('into').value) {
    [field('contract').value, field('table').value] = field('into').value.split('.')
    return
  }
  const taken = Array.from(field('into').children, option => option.getAttribute('value'))
  const stem = file.name.replace(/\.[^.]*$/, '').toLowerCase().replace(/[\s.-]+/g, '_')
  let name = stem
  for (let n = 2; taken.includes(`${preview.contract}.${name}`); n++) name = `${stem}_${n}`
  field('table').value = name
}

/** @param {import('./sign.js').Result} result */
function showResult ({ text, warning }) {
  const { contract = '', tables = [] } = preview
  const links = tables.map(table => {
    const url = new URL(form.dataset.tables ?? '', location.href)
    url.pathname += `/${contract}/${encodeURIComponent(table.name)}`
    return element('a', { className: 'button', href: url.href }, `Open ${table.label}`)
  })
  field('into').append(...tables.filter(table => !table.exists).map(table => new Option(table.label, `${contract}.${table.name}`)))
  field('into').closest('label')?.removeAttribute('hidden')
  reset()
  const done = part('#done')
  done.replaceChildren(element('p', {}, element('b', {}, text), ' ', warning ?? ''), element('p', { className: 'toolbar' }, ...links))
  done.hidden = false
  done.focus()
}

/** @param {Event} event */
function warnBeforeLeaving (event) {
  event.preventDefault()
}

form.addEventListener('change', event => {
  const { name } = /** @type {HTMLInputElement} */ (event.target)
  if (name === 'message') return
  if (name === 'into') chooseDestination()
  if (name === 'sheet' && !field('into').value) field('table').value = ''
  if (['into', 'sheet', 'header-row', 'separator', 'encoding'].includes(name)) { // the columns may be others now
    columns = noColumnChoices()
    for (const id of ['#change', '#preview']) part(id).replaceChildren()
  }
  refresh()
})

form.addEventListener('submit', async event => {
  event.preventDefault()
  form.inert = part('.drop').inert = true
  addEventListener('beforeunload', warnBeforeLeaving)
  const polling = setInterval(pollProgress, 2000)
  try {
    await loaded // leaving a field for the button has asked for a new preview
    if (button.disabled) return
    showProgress('Working. Keep this page open …')
    showResult(await withUpload(() => change('import', { ...choices(), reviewed: preview.digest })))
  } catch (error) {
    if (error instanceof Cancelled) return
    await refresh() // the stored rows may be others now
    showError(error)
  } finally {
    clearInterval(polling)
    removeEventListener('beforeunload', warnBeforeLeaving)
    form.inert = part('.drop').inert = false
    showProgress('')
    if (!part('#confirm').hidden) button.focus({ preventScroll: true })
  }
})

acceptFiles(async ([chosen]) => {
  reset()
  file = chosen
  part('#file-name').textContent = file.name
  part('#file-name').hidden = false
  field('message').placeholder = `Import ${file.name}`
  await refresh()
}, showError)
