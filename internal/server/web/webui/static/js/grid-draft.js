// The unsaved changes of a grid. The Go package webui/rowedit defines edits and refusals.

/**
 * @typedef {string | null | undefined} Value Undefined leaves a cell of a new row to its default.
 * @typedef {{ name: string, header: string, type: string, kind: string, nullText?: string, key: boolean, notNull: boolean, readOnly: boolean }} Column
 * @typedef {{ branch: string, contract: string, table: string, appendOnly: boolean, maxEdits: number, columns: Column[], rows: Value[][] }} Sheet
 * @typedef {{ edit: number, column: string, text: string, stale: boolean, current: string | null }} Refusal
 * @typedef {{ old?: Value[], values: Value[], deleted?: boolean, refusals?: string[] }} Row A new row has no old values. All lists are by column.
 * @typedef {{ top: number, bottom: number, left: number, right: number }} Area It includes its edges.
 */

/**
 * Tells what saving would do to a row, or to one of its cells.
 * @param {Row} row
 * @param {number} [x]
 */
export function stateOf ({ old, values, deleted }, x) {
  if (!old) return 'added'
  if (deleted) return 'deleted'
  const changed = x === undefined ? values.some((value, i) => value !== old[i]) : values[x] !== old[x]
  return changed ? 'changed' : ''
}

/** Each change replaces the list of rows and the changed rows, so earlier lists serve for undo. A change that throws has no effect. */
export class Draft {
  /** @type {Row[][]} */
  history = []

  /** @param {Sheet} sheet */
  constructor (sheet) {
    this.sheet = sheet
    /** @type {Row[]} */
    this.rows = sheet.rows.map(old => ({ old, values: old }))
  }

  get unsaved () {
    return this.rows.filter(row => stateOf(row))
  }

  /**
   * Says why a cell cannot be edited, or returns ''.
   * @param {Row} row
   * @param {number} x
   */
  whyLocked (row, x) {
    const column = this.sheet.columns[x]
    if (column.readOnly) return `The column ${column.header} cannot be edited here.`
    if (column.nullText && column.notNull && row.old?.[x] === null) return 'Read rules hide this cell from you.'
    if (row.deleted) return 'Revert a deleted row before you edit it.'
    return row.old && this.sheet.appendOnly ? 'This table only takes new rows.' : ''
  }

  /**
   * Sets the cells of an area, and adds the rows that it needs.
   * @param {Area} area
   * @param {(y: number, x: number) => Value} valueAt
   */
  fill ({ top, bottom, left, right }, valueAt) {
    if (right >= this.sheet.columns.length) throw new Error(`These ${right - left + 1} columns do not fit. Select a cell further left, or copy fewer.`)
    this.#checkSize(bottom - top + 1)
    const rows = [...this.rows]
    for (let y = top; y <= bottom; y++) {
      const row = rows[y] ?? { values: [] }
      const values = [...row.values]
      for (let x = left; x <= right; x++) {
        values[x] = valueAt(y, x)
        if (values[x] !== row.values[x] && this.whyLocked(row, x)) throw new Error(this.whyLocked(row, x))
      }
      rows[y] = { ...row, values, refusals: row.refusals?.map((text, x) => values[x] === row.values[x] ? text : '') }
    }
    this.#replace(rows)
  }

  /**
   * Pastes lines of cells at the corner of an area. A single cell fills the whole area.
   * @param {Area} area
   * @param {string[][]} lines
   */
  paste (area, lines) {
    const { top, left } = area
    const width = lines[0].length
    if (lines.some(line => line.length !== width)) throw new Error('The pasted lines have different numbers of cells.')
    const single = lines.length === 1 && width === 1
    this.fill(single ? area : { top, left, bottom: top + lines.length - 1, right: left + width - 1 }, (y, x) => {
      const text = single ? lines[0][0] : lines[y - top][x - left]
      const { kind, notNull } = this.sheet.columns[x]
      if (text || this.rows[y]?.values[x] === '') return text
      if (!this.rows[y]?.old) return undefined
      return kind === 'TEXT' && notNull ? '' : null
    })
  }

  addRow () {
    this.#replace([...this.rows, { values: [] }])
  }

  /**
   * Drops the edits in some rows, and with them the new rows. The others are marked as deleted or not.
   * @param {Area} area
   * @param {{ deleted: boolean }} mark
   */
  resetRows ({ top, bottom }, { deleted }) {
    const stored = this.rows.slice(top, bottom + 1).flatMap(({ old }) => old ? [{ old, values: old, deleted }] : [])
    this.#replace(this.rows.toSpliced(top, bottom - top + 1, ...stored))
  }

  undo () {
    this.rows = this.history.pop() ?? this.rows
  }

  /** Returns an edit for each unsaved row. */
  edits () {
    const { columns } = this.sheet
    /** @type {(values: Value[], wanted: (x: number) => boolean) => Record<string, Value>} */
    const cells = (values, wanted) => Object.fromEntries(columns.flatMap(({ name }, x) => wanted(x) ? [[name, values[x]]] : []))
    return this.unsaved.map(({ old, values, deleted }) => ({
      old: old && cells(old, x => deleted || columns[x].key || values[x] !== old[x]),
      new: deleted ? undefined : cells(values, x => values[x] !== old?.[x])
    }))
  }

  /**
   * Attaches the server's answer to the cells; that for a whole row goes to the first. The person has then seen what others have changed.
   * @param {Refusal[]} list
   */
  setRefusals (list) {
    this.rows = this.rows.map(row => stateOf(row) || row.refusals ? { ...row, refusals: [] } : row)
    const unsaved = this.unsaved
    for (const { edit, column, text, stale, current } of list) {
      const row = unsaved[edit]
      const x = Math.max(0, this.sheet.columns.findIndex(({ name }) => name === column))
      row.refusals ??= []
      row.refusals[x] = text
      if (stale) row.old = row.old?.with(x, current)
    }
  }

  /** @param {Row[]} rows */
  #replace (rows) {
    this.#checkSize(rows.filter(row => stateOf(row)).length)
    this.history.push(this.rows)
    this.rows = rows
  }

  /** @param {number} rows */
  #checkSize (rows) {
    if (rows > this.sheet.maxEdits) throw new Error(`At most ${this.sheet.maxEdits} rows can be saved at once. Import a file for more.`)
  }
}
