// Shows a draft with Tabulator, which lays out, scrolls, selects and navigates. Its rows hold only their index in the draft.
import * as lib from '../lib/tabulator.js'
import { stateOf } from './grid-draft.js'
import { element } from './sign.js'

/**
 * @import { CellComponent, ColumnDefinition } from 'tabulator-tables'
 * @import { Area, Column, Draft, Value } from './grid-draft.js'
 */

const { Tabulator, ...modules } = lib
Tabulator.registerModule(Object.values(modules))

/** @param {Column} column */
const isNumeric = column => ['INTEGER', 'DECIMAL', 'REAL'].includes(column.kind)

/** @param {Column} column */
const detailsOf = column => (column.header === column.name ? '' : column.name + ': ') + column.type.toLowerCase() + (column.key ? ', key' : '')

/**
 * Estimates the pixels that a column needs. Long texts are cut, but numbers never.
 * @param {Draft} draft
 * @param {number} x
 */
function widthOf ({ sheet, rows }, x) {
  const column = sheet.columns[x]
  const longest = Math.max(0, ...rows.map(row => row.values[x]?.length ?? 0))
  const share = Math.max(26, innerWidth / sheet.columns.length / 8)
  const characters = isNumeric(column) ? longest : Math.min(Math.max(longest, 15), share)
  const refusal = rows.some(row => row.refusals?.[x]) ? 26 : 0
  return Math.ceil(24 + 8 * Math.max(7, characters, refusal, Math.min(column.header.length, 40), 0.8 * detailsOf(column).length))
}

/** @param {CellComponent} cell */
const placeOf = cell => ({ y: Number(cell.getData().id), x: Number(cell.getField()) })

/** @param {Value} value */
function labelOf (value, nullText = 'no value') {
  if (value === undefined) return 'default'
  if (value === null) return nullText
  return value.replace(/\r?\n/g, ' ↵ ') || 'empty text'
}

/**
 * Returns the field for a value. A number gets a text field, which keeps all digits.
 * @param {Column} column
 * @param {string} value
 * @param {boolean} typing the person has begun to type, so a list or a calendar would be in the way
 */
function fieldFor (column, value, typing) {
  if (column.kind === 'BOOLEAN' && !typing) {
    const choices = [...new Set(['', 'true', 'false', value])]
    return element('select', {}, ...choices.map(choice => new Option(choice || 'no value', choice, false, choice === value)))
  }
  if (column.kind === 'DATE' && !typing) {
    const picker = element('input', { type: 'date', value })
    if (picker.value === value) return picker
  }
  const field = element(isNumeric(column) ? 'input' : 'textarea', { value, spellcheck: false })
  field.setSelectionRange(value.length, value.length)
  return field
}

export class GridView {
  /** Whether a character opens the editor. The browser then types it into the empty field. */
  #typing = false

  /**
   * @param {HTMLElement} host
   * @param {Draft} draft
   * @param {(cell: Area, value: Value) => void} onEdit
   * @param {(error: Error) => void} onProblem
   */
  constructor (host, draft, onEdit, onProblem) {
    this.host = host
    this.draft = draft
    this.onEdit = onEdit
    this.onProblem = onProblem
    this.shown = draft.rows
    this.table = new Tabulator(host, {
      data: draft.rows.map((_, id) => ({ id })),
      columns: draft.sheet.columns.map((column, x) => this.#define(column, x)),
      layout: 'fitDataFill',
      maxHeight: 'max(280px, 100vh - 370px)',
      selectableRange: 1,
      editTriggerEvent: 'dblclick',
      keybindings: { navNext: false, navPrev: false }, // Tab leaves the grid
      rowFormatter: row => { row.getElement().ariaRowIndex = String(row.getData().id + 2) }
    })
    this.table.on('tableBuilt', () => this.#enableKeyboard())
    this.table.on('rangeAdded', () => this.#announce())
    this.table.on('rangeChanged', () => this.#announce())
  }

  /** The element that has the focus, unless a cell is being edited. */
  get body () {
    return /** @type {HTMLElement} */ (this.host.querySelector('.tabulator-tableholder'))
  }

  /** @returns {Area} */
  get selection () {
    const [range] = this.table.getRanges()
    if (!range || !this.shown.length) return { top: 0, bottom: 0, left: 0, right: 0 }
    return { top: range.getTopEdge(), bottom: range.getBottomEdge(), left: range.getLeftEdge(), right: range.getRightEdge() }
  }

  /**
   * @param {number} y
   * @param {number} x
   */
  async select (y, x) {
    const row = this.table.getRows()[y]
    if (row && !row.getElement().isConnected) await row.scrollTo('center', true) // Tabulator renders only rows near the visible ones
    const cell = this.#cellAt(y, x)
    if (!cell) return
    cell.getElement().scrollIntoView({ block: 'nearest', inline: 'nearest' })
    this.table.getRanges()[0].setBounds(cell, cell)
    this.#announce()
    this.body.focus()
  }

  /** Shows what has changed in the draft. */
  async refresh () {
    const { top, left } = this.selection
    const before = this.shown
    const rows = this.shown = this.draft.rows
    this.body.ariaRowCount = String(rows.length + 1)
    for (const [x, column] of this.table.getColumns().entries()) {
      const width = widthOf(this.draft, x)
      if (column.getWidth() < width) column.setWidth(width)
    }
    if (rows.length !== before.length) {
      await this.table.replaceData(rows.map((_, id) => ({ id })))
      return this.select(Math.min(top, rows.length - 1), left)
    }
    for (const row of this.table.getRows().filter((_, y) => rows[y] !== before[y])) {
      if (row.getElement().isConnected) { // its cells stay, because the mouse may be on one
        for (const cell of row.getCells()) cell.getElement().replaceChildren(this.#format(cell))
        row.normalizeHeight()
      } else {
        row.reformat()
      }
    }
  }

  /**
   * @param {number} y
   * @param {number} x
   * @returns {CellComponent | undefined}
   */
  #cellAt (y, x) {
    return this.table.getRows()[y]?.getCells()[x]
  }

  /**
   * @param {Column} column
   * @param {number} x
   * @returns {ColumnDefinition}
   */
  #define (column, x) {
    return {
      field: String(x),
      title: '', // Tabulator takes a title for HTML
      titleFormatter: () => element('span', { title: column.header }, column.header, element('small', {}, detailsOf(column))),
      cssClass: isNumeric(column) ? 'number' : undefined,
      headerHozAlign: isNumeric(column) ? 'right' : 'left',
      width: widthOf(this.draft, x),
      resizable: 'header',
      formatter: cell => this.#format(cell),
      editable: cell => !this.draft.whyLocked(this.draft.rows[placeOf(cell).y], x),
      editor: (cell, onRendered, _success, cancel) => this.#edit(cell, onRendered, () => cancel(undefined))
    }
  }

  /** @param {CellComponent} cell */
  #format (cell) {
    const { y, x } = placeOf(cell)
    const row = this.draft.rows[y] ?? { values: [] }
    const refusal = row.refusals?.[x]
    const box = cell.getElement()
    box.id = `cell-${y}-${x}`
    box.dataset.state = stateOf(row, x)
    box.title = box.dataset.state === 'changed' ? 'Was: ' + labelOf(row.old?.[x]) : box.dataset.state
    box.ariaInvalid = String(!!refusal)
    box.ariaReadOnly = String(!!this.draft.whyLocked(row, x))
    box.classList.toggle('absent', !row.values[x])
    queueMicrotask(() => { box.tabIndex = -1 }) // after Tabulator has made it a tab stop
    const content = document.createDocumentFragment()
    const label = labelOf(row.values[x], this.draft.sheet.columns[x].nullText)
    content.append(element('span', {}, label), refusal ? element('small', { className: 'refusal' }, refusal) : '')
    return /** @type {HTMLElement} */ (/** @type {Node} */ (content)) // Tabulator takes any node
  }

  /**
   * Returns the editor of a cell. Enter and Tab keep its value, Escape drops it, and Shift+Enter begins a new line.
   * @param {CellComponent} cell
   * @param {(callback: () => void) => void} onRendered
   * @param {() => void} close
   */
  #edit (cell, onRendered, close) {
    const { y, x } = placeOf(cell)
    const column = this.draft.sheet.columns[x]
    const field = fieldFor(column, this.#typing ? '' : this.draft.rows[y].values[x] ?? '', this.#typing)
    let changed = false
    const finish = () => {
      field.onblur = null
      const value = field.value || (column.kind === 'TEXT' ? '' : null)
      const complete = field.validity.valid
      close()
      if (changed && complete) this.onEdit({ top: y, bottom: y, left: x, right: x }, value)
    }
    field.ariaLabel = column.header
    field.oninput = () => { changed = true }
    field.onblur = ({ relatedTarget }) => {
      if (!field.validity.valid) this.onProblem(new Error(`The date in ${column.header} was incomplete, so the cell keeps its value.`))
      finish()
      if (relatedTarget instanceof HTMLElement && !this.host.contains(relatedTarget)) relatedTarget.focus() // Tabulator has taken it back
    }
    field.onkeydown = event => {
      event.stopImmediatePropagation() // arrows move the caret
      if (event.isComposing || !['Enter', 'Tab', 'Escape'].includes(event.key) || (event.key === 'Enter' && event.shiftKey)) return
      event.preventDefault()
      if (event.key === 'Escape') changed = false
      else if (!field.reportValidity()) return
      finish()
      if (event.key === 'Enter') this.select(y + 1, x)
      if (event.key === 'Tab') this.select(y, event.shiftKey ? x - 1 : x + 1)
    }
    onRendered(() => {
      if (field.scrollHeight > field.clientHeight + 4) cell.getElement().style.height = Math.min(field.scrollHeight, 160) + 'px'
      field.focus()
    })
    return field
  }

  /** Makes the grid one tab stop. Tabulator focuses its body, so that needs the role grid for screen readers to follow the selection. */
  #enableKeyboard () {
    const { body, host } = this
    const [head, rows] = host.querySelectorAll('[role=rowgroup]')
    head.id = 'sheet-head'
    head.closest('[tabindex]')?.removeAttribute('tabindex')
    host.removeAttribute('role')
    host.removeAttribute('aria-owns')
    body.role = 'grid'
    body.ariaLabel = 'Rows of ' + this.draft.sheet.table
    body.ariaRowCount = String(this.shown.length + 1)
    body.setAttribute('aria-owns', `${head.id} ${rows.id}`)
    body.setAttribute('aria-describedby', 'sheet-keys')
    body.addEventListener('keydown', event => {
      const shortcut = event.metaKey || (event.ctrlKey && !event.altKey) // both are AltGr
      if (shortcut || (event.key.length > 1 && !['F2', 'Dead', 'Process'].includes(event.key))) return
      this.#typing = event.key !== 'F2'
      this.#cellAt(this.selection.top, this.selection.left)?.edit()
      this.#typing = false
    })
    this.#announce()
    body.focus()
  }

  #announce () {
    const { top, left } = this.selection
    if (this.shown.length) this.body.setAttribute('aria-activedescendant', `cell-${top}-${left}`)
    else this.body.removeAttribute('aria-activedescendant')
  }
}
