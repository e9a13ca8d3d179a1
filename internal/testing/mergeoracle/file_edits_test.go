package mergeoracle

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// currencyName is the column of the migration that several branches may run.
const currencyName = "currency"

// An editor writes the SQL of one commit, and notes what it means.
type editor struct {
	*fileHistory
	*intention
	random *rand.Rand

	file     fileContent // with the spots that this commit has written so far
	known    intentions
	standing map[spot][]*assertion
	sql      []string
	drawn    int // the number of its tokens
}

func (h *fileHistory) newEditor(s step) *editor {
	b := h.state[s.branch]
	file := fileContent{values: map[spot]string{}, numbers: map[string]string{}}
	maps.Copy(file.values, b.file.values)
	maps.Copy(file.numbers, b.file.numbers)
	return &editor{
		fileHistory: h, intention: &intention{saw: b.known, step: s.number, branch: s.branch}, random: h.randomFor(s),
		file: file, known: b.known, standing: b.known.standing(),
	}
}

func (e *editor) exec(format string, args ...any) {
	e.sql = append(e.sql, fmt.Sprintf(format, args...))
}

// uniqueNumber returns a number that no other step draws, and that no conversion of a price gives.
func (e *editor) uniqueNumber() int {
	e.drawn++
	return 1000*e.step + 2*e.drawn + 1
}

func (e *editor) token() string { return fmt.Sprintf("t%d", e.uniqueNumber()) }

func (e *editor) assert(s spot, value string) *assertion {
	e.retract(func(other spot) bool { return other == s })
	a := &assertion{spot: s, value: value}
	e.asserts = append(e.asserts, a)
	e.file.values[s] = value
	return a
}

func (e *editor) retract(selects func(spot) bool) {
	for s, list := range e.standing {
		if !selects(s) {
			continue
		}
		for _, a := range list {
			e.retracts = append(e.retracts, &retraction{a})
		}
	}
}

// createTables makes the first version of the file.
func (e *editor) createTables() {
	for _, table := range e.app.tables {
		e.assert(spot{table: table}, table)
		columns := []string{tagName, "a", "b", priceName}
		if table == billTable {
			columns = append(columns, parentName)
		}
		for _, column := range columns {
			e.assert(spot{table, "", column}, column)
		}

		e.exec("CREATE TABLE %s (%s);", table, e.declaration(table, columns))
		if e.app.isIndexed(table) {
			e.exec("%s", virtualTables[table])
		}
		e.exec("%s", e.app.dependentsOf(table, table))
		for range 2 + e.random.IntN(3) {
			e.insert(table)
		}
	}
}

func (e *editor) declaration(table string, columns []string) string {
	var items []string
	if key := e.app.keyOf(table); key != "" {
		items = append(items, key)
	}
	for _, column := range columns {
		item := e.file.values[spot{table, "", column}]
		if column == parentName && !e.hasRules {
			item += " REFERENCES " + e.file.nameOf(customerTable)
		}
		items = append(items, item)
	}
	return strings.Join(items, ", ")
}

// drawEdit draws one edit. It writes no SQL if the file has nothing to which the edit applies.
func (e *editor) drawEdit() {
	table := oneOf(e.random, e.app.tables...)
	if e.migrates && e.random.IntN(3) == 0 {
		oneOf(e.random, e.addColumn, e.addColumn, e.renameColumn, e.dropColumn, e.renameTable, e.rebuild, e.convertPrices, e.convertPrices)(table)
		return
	}

	edits := []func(string){e.insert, e.insert, e.insert, e.update, e.update, e.update, e.update, e.delete, e.delete}
	if e.churns {
		edits = []func(string){e.insert, e.insert, e.update, e.delete, e.delete}
	}
	oneOf(e.random, edits...)(table)
	if table == logTable && e.random.IntN(3) == 0 {
		e.exec("VACUUM;")
	}
}

func (e *editor) insert(table string) {
	row := fmt.Sprintf("r%d", e.uniqueNumber())
	if shared := (spot{noteTable, "shared", tagName}); table == noteTable && e.step > 1 && e.random.IntN(5) == 0 && !e.hasKnown(shared) {
		row = shared.row // people choose a text key, so it means the same row on all branches
	}
	customers := e.file.rows(customerTable)
	if table == billTable && (len(customers) == 0 || e.random.IntN(4) == 0) {
		e.insert(customerTable)
		customers = e.file.rows(customerTable)
	}

	var names, values []string
	if table == noteTable {
		names, values = []string{"id"}, []string{"'" + row + "'"}
	}
	for _, column := range e.file.columns(table) {
		value := e.token()
		switch column {
		case tagName:
			value = row
		case priceName:
			value = fmt.Sprint(e.uniqueNumber())
		case parentName:
			value = oneOf(e.random, customers[len(customers)-1], oneOf(e.random, customers...))
		}
		e.assert(spot{table, row, column}, value)
		names = append(names, e.file.values[spot{table, "", column}])
		values = append(values, e.literal(column, value))
	}
	e.file.numbers[row] = ""
	e.exec("INSERT INTO %s (%s) VALUES (%s);", e.file.nameOf(table), strings.Join(names, ", "), strings.Join(values, ", "))
}

func (e *editor) hasKnown(s spot) bool {
	return slices.ContainsFunc(e.known, func(i *intention) bool { return i.valueOf(s) != "" })
}

func (e *editor) literal(column, value string) string {
	switch column {
	case priceName:
		return value
	case parentName:
		return fmt.Sprintf("(SELECT id FROM %s WHERE tag = '%s')", e.file.nameOf(customerTable), value)
	}
	return "'" + value + "'"
}

func (e *editor) update(table string) {
	rows := e.file.rows(table)
	if len(rows) == 0 {
		return
	}
	columns := slices.DeleteFunc(e.file.columns(table), func(column string) bool { return column == tagName })
	at := spot{table, oneOf(e.random, rows...), oneOf(e.random, columns...)}

	value := e.token()
	switch at.column {
	case priceName:
		value = fmt.Sprint(e.uniqueNumber())
	case parentName:
		value = oneOf(e.random, e.file.rows(customerTable)...)
	}
	if !e.wasWritten(at, value) { // a bill does not return to an earlier customer, because a value occurs only once
		e.set(at, value)
	}
}

func (e *editor) set(at spot, value string) {
	e.assert(at, value)
	e.exec("UPDATE %s SET %s = %s WHERE tag = '%s';", e.file.nameOf(at.table), e.file.values[at.heading()], e.literal(at.column, value), at.row)
}

// delete prefers the row whose rowid SQLite gives out again.
func (e *editor) delete(table string) {
	rows := e.file.rows(table)
	if len(rows) == 0 {
		return
	}
	last := slices.MaxFunc(rows, func(a, b string) int { return number(e.file.numbers[a]) - number(e.file.numbers[b]) })
	if e.app.autoincrement { // its ranges are random
		last = rows[0]
	}
	row := oneOf(e.random, last, oneOf(e.random, rows...))

	for _, bill := range e.file.rows(billTable) {
		if e.file.values[spot{billTable, bill, parentName}] == row {
			e.deleteRow(billTable, bill)
		}
	}
	e.deleteRow(table, row)
}

func (e *editor) deleteRow(table, row string) {
	e.retract(func(s spot) bool { return s.row == row })
	for _, a := range e.known.assertionsAbout(row) {
		if !e.file.has(a.heading()) { // another branch may still have the column
			e.retracts = append(e.retracts, &retraction{a})
		}
	}
	e.exec("DELETE FROM %s WHERE tag = '%s';", e.file.nameOf(table), row)
}

// addColumn leaves the new column empty, or fills it in one row or in all.
func (e *editor) addColumn(table string) {
	column := fmt.Sprintf("c%d", e.step)
	e.addColumnNamed(table, column)

	rows := e.file.rows(table)
	switch kind := e.random.IntN(3); {
	case kind == 0 && len(rows) > 0:
		e.set(spot{table, oneOf(e.random, rows...), column}, e.token())
	case kind == 1:
		e.backfill(table, column)
	}
}

func (e *editor) addColumnNamed(table, column string) {
	e.assert(spot{table, "", column}, column)
	e.exec("ALTER TABLE %s ADD %s;", e.file.nameOf(table), column)
}

func (e *editor) backfill(table, column string) {
	for _, row := range e.file.rows(table) {
		e.assert(spot{table, row, column}, column+row).isBackfill = true
	}
	e.exec("UPDATE %s SET %s = '%[2]s' || tag;", e.file.nameOf(table), column)
}

// convertPrices is the migration that several branches may run.
func (e *editor) convertPrices(string) {
	table := e.app.tables[0]
	if e.hasKnown(spot{table, "", currencyName}) {
		return
	}
	e.addColumnNamed(table, currencyName)
	e.backfill(table, currencyName)

	for _, row := range e.file.rows(table) {
		at := spot{table, row, priceName}
		e.assert(at, e.file.values[at]+"00")
	}
	e.exec("UPDATE %s SET price = price * 100;", e.file.nameOf(table))

	for i, a := range e.asserts { // whoever sees the result on one branch has seen that of the others
		if at := slices.IndexFunc(e.written, func(earlier *assertion) bool { return *earlier == *a }); at >= 0 {
			e.asserts[i], e.hasCopied = e.written[at], true
		}
	}
}

// drawSpareColumn returns the heading of a column that no index and no check needs.
func (e *editor) drawSpareColumn(table string) (heading spot, ok bool) {
	needed := []string{tagName, "a", priceName, parentName, currencyName}
	spare := slices.DeleteFunc(e.file.columns(table), func(column string) bool { return slices.Contains(needed, column) })
	if len(spare) == 0 {
		return heading, false
	}
	return spot{table, "", oneOf(e.random, spare...)}, true
}

func (e *editor) renameColumn(table string) {
	heading, ok := e.drawSpareColumn(table)
	if !ok {
		return
	}
	name := fmt.Sprintf("%s_%d", heading.column, e.step)
	e.exec("ALTER TABLE %s RENAME %s TO %s;", e.file.nameOf(table), e.file.values[heading], name)
	e.assert(heading, name)
}

func (e *editor) dropColumn(table string) {
	heading, ok := e.drawSpareColumn(table)
	if !ok {
		return
	}
	e.exec("ALTER TABLE %s DROP %s;", e.file.nameOf(table), e.file.values[heading])
	e.retract(func(s spot) bool { return s.heading() == heading })
}

func (e *editor) renameTable(table string) {
	if table == customerTable && e.app.hasIndexes { // SQLite does not tell an index the new name of its content
		return
	}
	if e.hasRules { // they would have to be set again
		return
	}
	name := fmt.Sprintf("%s_%d", table, e.step)
	e.exec("ALTER TABLE %s RENAME TO %s;", e.file.nameOf(table), name)
	e.assert(spot{table: table}, name)
}

// rebuild copies a table into one with another order of the columns. That renumbers the rows whose rowid is neither a key nor indexed.
func (e *editor) rebuild(table string) {
	columns := e.file.columns(table)
	e.random.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })

	var copied []string
	if e.app.keyOf(table) != "" {
		copied = append(copied, "id")
	}
	if table == noteTable && e.app.hasIndexes {
		copied = append(copied, "rowid")
	}
	for _, column := range columns {
		copied = append(copied, e.file.values[spot{table, "", column}])
	}

	name := e.file.nameOf(table)
	e.exec("CREATE TABLE rebuilt (%s);", e.declaration(table, columns))
	e.exec("INSERT INTO rebuilt (%s) SELECT %[1]s FROM %s;", strings.Join(copied, ", "), name)
	e.exec("DROP TABLE %s; ALTER TABLE rebuilt RENAME TO %[1]s; %s", name, e.app.dependentsOf(table, name))
}
