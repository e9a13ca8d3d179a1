// Draws the preview of an import. The Go package webimport defines its fields.
import { element } from './sign.js'

/**
 * @typedef {{ name: string, from: string, type: string, key: boolean, counter: boolean, samples?: string[], sum: string }} Column
 * @typedef {{ name: string, examples: string[] }} Candidate
 * @typedef {{ name: string, label: string, from: string, exists: boolean, effect: string, columns: Column[], candidates?: Candidate[] }} Table
 * @typedef {{ flag: string, text: string, answers: { value: string, meaning: string }[] }} Question
 * @typedef {{ what: string, next?: string }} Problem
 * @typedef {{ contract?: string, tables?: Table[], notes?: string[], change?: string, digest?: string, question?: Question, problem?: Problem }} Preview
 * @typedef {{ types: Record<string, Record<string, string>>, keys: Record<string, string[]> }} ColumnChoices By the `from` of a table.
 */

const typeLabels = new Map([
  ['TEXT', 'Text'], ['INTEGER', 'Whole number'], ['DECIMAL(18,2)', 'Number, 2 decimals'], ['DECIMAL', 'Exact number'], ['REAL', 'Approximate number'],
  ['BOOLEAN', 'Yes or no'], ['DATE', 'Date'], ['TIMESTAMP', 'Date and time'], ['TIMESTAMPTZ', 'Date, time and zone'], ['UUID', 'UUID'], ['JSON', 'JSON']
])

/** @returns {ColumnChoices} */
export function noColumnChoices () {
  return { types: Object.create(null), keys: Object.create(null) } // a file may be called "constructor"
}

/**
 * Draws a table with a line for each column. Its controls write to choices.
 * @param {Table} table
 * @param {ColumnChoices} choices
 */
export function tableCard (table, choices) {
  const headings = ['Column', 'Type', 'Key', 'First values'].map(text => element('th', {}, text))
  const lines = table.columns.map(column => element('tr', {},
    element('th', { scope: 'row' }, column.name, column.from.toLowerCase() === column.name ? '' : element('small', {}, column.from)),
    element('td', {}, column.counter ? element('span', { className: 'sub' }, 'Added to number the rows') : typeSelect(table, column, choices)),
    element('td', {}, keyBox(table, column, choices)),
    element('td', {}, ...(column.samples ?? []).map(value => element('span', { className: 'cell' }, value))),
    element('td', { className: 'number' }, column.sum)))
  return element('section', { className: 'card' },
    element('div', { className: 'card-head' },
      element('h2', {}, `${table.label} `, table.exists ? '' : element('span', { className: 'chip yes' }, 'new')),
      element('span', { className: 'sub' }, table.effect)),
    table.candidates ? keyQuestion(table, table.candidates, choices) : '',
    element('div', { className: 'wide' }, element('table', {},
      element('thead', {}, element('tr', {}, ...headings, element('th', { className: 'number' }, 'Sum'))),
      element('tbody', {}, ...lines))))
}

/**
 * Asks for the key of a new table. The server has chosen the likely answer.
 * @param {Table} table
 * @param {Candidate[]} candidates
 * @param {ColumnChoices} choices
 */
function keyQuestion (table, candidates, { keys }) {
  const present = table.columns.filter(column => column.key && !column.counter).map(column => column.name).join()
  /** @type {(key: string[], label: string, hint: string) => HTMLElement} */
  const answer = (key, label, hint) => {
    const radio = element('input', { type: 'radio', name: `key.${table.name}`, id: `answer.${table.name}.${key.join()}`, checked: key.join() === present })
    radio.addEventListener('change', () => { keys[table.from] = key })
    return element('label', {}, radio, element('b', {}, label), element('span', { className: 'sub' }, hint))
  }
  const header = (/** @type {string} */ name) => table.columns.find(column => column.name === name)?.from || name
  return element('fieldset', { className: 'key-question' },
    element('legend', {}, 'Which column identifies a row? A later file updates the row that has the same key.'),
    ...candidates.map(({ name, examples }) => answer(name.split(','), name.split(',').map(header).join(' and '), examples.join(', '))),
    answer([], 'None', 'Number the rows, as for payments or other events'))
}

/**
 * @param {Table} table
 * @param {Column} column
 * @param {ColumnChoices} choices
 */
function typeSelect (table, column, { types }) {
  const select = element('select', { id: `type.${table.name}.${column.name}`, ariaLabel: `Type of ${column.name}` })
  for (const type of new Set([...typeLabels.keys(), column.type])) {
    const label = typeLabels.get(type) ?? type.replace(/^DECIMAL\(18,(\d+)\)$/, (_, n) => `Number, ${n} ${n === '1' ? 'decimal' : 'decimals'}`)
    select.add(new Option(label, type, false, type === column.type))
  }
  select.addEventListener('change', () => { types[table.from] = { ...types[table.from], [column.name]: select.value } })
  return select
}

/**
 * @param {Table} table
 * @param {Column} column
 * @param {ColumnChoices} choices
 */
function keyBox (table, column, { keys }) {
  const box = element('input', {
    type: 'checkbox', id: `key.${table.name}.${column.name}`, ariaLabel: `${column.name} is part of the key`, checked: column.key, disabled: column.counter
  })
  box.addEventListener('change', () => {
    column.key = box.checked
    keys[table.from] = table.columns.filter(c => c.key && !c.counter).map(c => c.name)
  })
  return box
}

/** @param {string[]} notes */
export function notesBox (notes) {
  return element('div', { className: 'notice' },
    element('b', {}, 'The import changes or leaves out the following'),
    element('ul', {}, ...notes.map(note => element('li', {}, note))))
}

/** @param {Problem} problem */
export function problemBox ({ what, next }) {
  return element('div', { className: 'problem' }, element('p', {}, element('b', {}, what)), next ? element('p', {}, next) : '')
}

/**
 * @param {Question} question
 * @param {(flag: string, value: string) => void} answer
 */
export function questionBox ({ flag, text, answers }, answer) {
  const buttons = answers.map(({ value, meaning }) =>
    element('button', { type: 'button', className: 'quiet', onclick: () => answer(flag, value) }, capitalized(meaning)))
  return element('div', { className: 'notice' },
    element('p', {}, element('b', {}, 'Which is right?')), element('p', {}, capitalized(text) + '.'), element('div', { className: 'toolbar' }, ...buttons))
}

/** @param {string} text */
function capitalized (text) {
  return text[0].toUpperCase() + text.slice(1)
}
