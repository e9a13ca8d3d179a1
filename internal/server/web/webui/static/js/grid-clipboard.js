// The text that spreadsheets copy: tabs between cells, and quotes around a cell that needs them. Other quotes are part of the value.

const special = /[\t\r\n"]/

/** @param {string} text */
export function parseCells (text) {
  const lines = []
  let line = []
  const terminated = /[\r\n]$/.test(text) ? text : text + '\n'
  for (const [, cell, quoted, end] of terminated.matchAll(/("([^"]*(?:""[^"]*)*)"|[^\t\r\n]*)(\t|\r\n?|\n)/gy)) {
    line.push(quoted && special.test(quoted) ? quoted.replaceAll('""', '"') : cell)
    if (end !== '\t') {
      lines.push(line)
      line = []
    }
  }
  return lines
}

/** @param {string[][]} lines */
export function formatCells (lines) {
  return lines.map(line => line.map(cell => special.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell).join('\t') + '\n').join('')
}
