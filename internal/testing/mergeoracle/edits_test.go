package mergeoracle

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

const (
	firstRows    = 6
	highestKey   = 14
	counterStart = 10
	centsPerUnit = 100
)

// An author draws one unit. Each intention changes the sheet, and adds the SQL that does the same.
type author struct {
	random *rand.Rand
	ids    identities
	known  knowledge
	before sheet
	sheet  sheet

	unit       *unit
	statements []string
	names      int // how many it has made up
}

func oneOf[T any](random *rand.Rand, list ...T) T {
	return list[random.IntN(len(list))]
}

func (a *author) chance(percent int) bool {
	return a.random.IntN(100) < percent
}

func (a *author) say(format string, args ...any) {
	a.statements = append(a.statements, fmt.Sprintf(format, args...))
}

// unique returns a name that occurs nowhere else in the history.
func (a *author) unique(prefix string) string {
	a.names++
	return fmt.Sprintf("%s-%d-%d", prefix, a.unit.step, a.names)
}

func (a *author) anyLine() line {
	return oneOf(a.random, a.sheet.lines...)
}

// anyHeading returns a column for tokens. There always is one, because nobody drops the column a.
func (a *author) anyHeading() heading {
	others := func(h heading) bool { return h.kind != tokenColumn }
	return oneOf(a.random, slices.DeleteFunc(slices.Clone(a.sheet.headings), others)...)
}

// editRows draws one intention about rows.
func (a *author) editRows() {
	if len(a.sheet.lines) < 3 {
		a.insert()
		return
	}

	intentions := []func(){a.set, a.set, a.set, a.set, a.insert, a.insert, a.delete}
	if a.unit.isSQL() {
		intentions = append(intentions, a.add, a.add, a.save)
	}
	oneOf(a.random, intentions...)()
}

func (a *author) set() {
	a.setCell(a.anyLine(), a.anyHeading())
}

func (a *author) setCell(l line, h heading) {
	token := a.unique(h.stem)
	l.cells[h.column] = token
	a.unit.assigns[slot{l.row, h.column, holds}] = token
	a.say("UPDATE d.t SET %s = '%s' WHERE id = %d", h.name, token, l.key)
}

// save changes one cell as an ORM does, which assigns all columns.
func (a *author) save() {
	l := a.anyLine()
	changed := a.anyHeading()
	l.cells[changed.column] = a.unique(changed.stem)

	var assignments []string
	for _, h := range a.sheet.headings {
		if h.kind != tagColumn {
			a.unit.assigns[slot{l.row, h.column, holds}] = l.cells[h.column]
			assignments = append(assignments, h.name+" = "+h.literal(l.cells[h.column]))
		}
	}
	a.say("UPDATE d.t SET %s WHERE id = %d", strings.Join(assignments, ", "), l.key)
}

// add lowers a counter. It prefers one row and one amount, so that both sides often compute the same value.
func (a *author) add() {
	l := oneOf(a.random, a.sheet.lines[0], a.anyLine())
	amount := oneOf(a.random, 1, 1, 3)
	a.noteAddition(l, -amount)
	a.say("UPDATE d.t SET n = n - %d WHERE id = %d", amount, l.key)
}

// takeSource is an action that somebody wrote for the table which people also edit.
const takeSource = "CREATE ACTION take(:id INTEGER, :amount INTEGER) PUBLIC AS BEGIN UPDATE t SET n = n - :amount WHERE id = :id; END;"

// take lowers a counter with a call.
func (a *author) take() {
	l := oneOf(a.random, a.sheet.lines[0], a.anyLine())
	a.noteAddition(l, -1)
	a.say("CALL d.take(%d, 1)", l.key)
}

func (a *author) noteAddition(l line, amount int) {
	counter := a.ids.columns["n"]
	l.cells[counter] = strconv.Itoa(number(l.cells[counter]) + amount)
	a.write(claim{slot{l.row, counter, isAdded}, strconv.Itoa(amount)})
}

// number returns zero for NULL.
func number(value string) int {
	n, _ := strconv.Atoi(value)
	return n
}

// insert adds a row. Its key may be that of a row which an earlier unit has deleted.
func (a *author) insert() {
	var free []int
	for key := 1; key <= highestKey; key++ {
		_, wasTaken := a.before.lineAt(key)
		_, isTaken := a.sheet.lineAt(key)
		if !wasTaken && !isTaken && !a.unit.namesKey(key) {
			free = append(free, key)
		}
	}

	if len(free) == 0 {
		a.set()
		return
	}
	a.insertAt(oneOf(a.random, free[0], oneOf(a.random, free...), oneOf(a.random, free...)), 20)
}

// insertAt adds a row in which the given percentage of the cells are NULL.
func (a *author) insertAt(key, nulls int) {
	r := &row{key: key, tag: a.unique("row"), price: 1 + a.random.IntN(99)}
	if a.sheet.hasColumn(a.ids.columns["currency"]) {
		r.cents = true
		r.price *= centsPerUnit
	}
	a.ids.rows[r.tag] = r

	l := line{row: r, cells: map[*column]string{}}
	names, values := []string{"id"}, []string{strconv.Itoa(key)}
	for _, h := range a.sheet.headings {
		if value := a.firstValue(r, h, nulls); value != "" {
			l.cells[h.column] = value
			names = append(names, h.name)
			values = append(values, h.literal(value))
		}
	}
	a.sheet.lines = append(a.sheet.lines, l)
	a.say("INSERT INTO d.t (%s) VALUES (%s)", strings.Join(names, ", "), strings.Join(values, ", "))
}

func (a *author) firstValue(r *row, h heading, nulls int) string {
	switch h.kind {
	case tagColumn:
		return r.tag
	case counterColumn:
		return strconv.Itoa(counterStart)
	case priceColumn:
		return strconv.Itoa(r.price)
	case tokenColumn:
		if h.required || !a.chance(nulls) {
			return a.unique(h.stem)
		}
	}
	return ""
}

// delete removes a row that was there before the unit. Some statements name it by a range, which can reach other people's rows.
func (a *author) delete() {
	l := a.anyLine()
	if !a.before.hasRow(l.row) {
		a.set()
		return
	}
	a.sheet.lines = slices.DeleteFunc(a.sheet.lines, func(other line) bool { return other.row == l.row })
	a.unit.clears = append(a.unit.clears, slot{row: l.row})
	if a.unit.form == asTransaction { // Its client has seen how many rows the statement deleted.
		a.unit.reads = append(a.unit.reads, slot{row: l.row})
	}

	isLast := !slices.ContainsFunc(a.sheet.lines, func(other line) bool { return other.key > l.key })
	if isLast && a.unit.form == asStatement && a.chance(60) {
		a.unit.deletesAbove = l.key - 1
		a.say("DELETE FROM d.t WHERE id >= %d", l.key)
		return
	}
	a.say("DELETE FROM d.t WHERE id = %d", l.key)
}

// read looks at a cell, on which the rest of a transaction may then depend.
func (a *author) read() {
	l := a.anyLine()
	h := a.anyHeading()
	a.unit.reads = append(a.unit.reads, slot{l.row, h.column, holds})
	a.say("SELECT %s FROM d.t WHERE id = %d", h.name, l.key)
}

func (a *author) write(c claim) {
	a.unit.writes = append(a.unit.writes, &fact{claim: c, writer: a.unit})
}

// finish gives the unit its facts, which are the differences between the sheet as it was and as the author wants it.
func (a *author) finish() {
	u := a.unit
	u.saw = maps.Clone(a.known.units)
	u.writes = slices.DeleteFunc(u.writes, func(f *fact) bool { return slices.Contains(u.clears, slot{row: f.row}) })

	replaced := slices.Clone(u.clears)
	old := a.before.claims()
	for _, c := range a.sheet.claims() {
		if slices.Contains(old, c) {
			continue
		}
		a.write(c)
		if c.aspect != exists {
			replaced = append(replaced, c.slot)
		}
	}

	for _, f := range a.known.facts() {
		if slices.ContainsFunc(replaced, func(s slot) bool { return s.contains(f.slot) }) {
			u.removes = append(u.removes, f)
		}
	}
}

// script returns the statements as the author sends them.
func (a *author) script() []string {
	if a.unit.form == asTransaction {
		return []string{"BEGIN; " + strings.Join(a.statements, "; ") + "; COMMIT"}
	}
	return a.statements
}
