package mergeoracle

import (
	"fmt"
	"slices"
	"strings"
)

// copyPrefix begins each value that a backfill computes.
const copyPrefix = "copy of "

// createTable draws the table with which all branches begin.
func (a *author) createTable() {
	for _, stem := range []string{"a", "b", "c"} {
		a.ids.addColumn(stem, tokenColumn)
	}
	for _, stem := range []string{"tag", "a", "b", "c", "n", "price"} {
		a.sheet.headings = append(a.sheet.headings, heading{column: a.ids.columns[stem], name: stem})
	}

	a.say("CREATE TABLE d.t (%s)", a.sheet.definition())
	for key := 1; key <= firstRows; key++ {
		a.insertAt(key, 0)
	}
}

// migrate draws one intention about the schema, and the form of the unit.
func (a *author) migrate() {
	intentions := []func(){a.addColumn, a.addColumn, a.rename, a.backfill, a.convertToCents, a.convertToCents}
	if !a.sheet.hasLoad {
		intentions = append(intentions, a.drop, a.drop, a.move, a.move)
	}
	if !a.sheet.hasLoad && !a.sheet.hasTake {
		intentions = append(intentions, a.rebuild, a.rebuild)
	}

	a.unit.form = asTransaction
	oneOf(a.random, intentions...)()
	if len(a.statements) == 1 {
		a.unit.form = asStatement
	}
}

// addColumn adds a column, and may fill one cell. Another branch may add the same column.
func (a *author) addColumn() {
	c := a.ids.columns["note"]
	isKnown := slices.ContainsFunc(a.known.facts(), func(f *fact) bool { return f.column == c })
	if isKnown || a.chance(70) {
		c = a.ids.addColumn(fmt.Sprint("x", a.unit.step), tokenColumn)
	}

	h := a.appendColumn(c)
	if a.unit.form == asImport || a.chance(70) {
		a.setCell(a.anyLine(), h)
	}
}

func (a *author) appendColumn(c *column) heading {
	h := heading{column: c, name: c.stem}
	a.sheet.headings = append(a.sheet.headings, h)
	a.say("ALTER TABLE d.t ADD %s", h.definition())
	return h
}

// ownHeading returns a column for tokens that people may rename.
func (a *author) ownHeading() *heading {
	var candidates []*heading
	for i, h := range a.sheet.headings {
		if h.kind == tokenColumn && !h.shared {
			candidates = append(candidates, &a.sheet.headings[i])
		}
	}
	return oneOf(a.random, candidates...)
}

func (a *author) nextName(h *heading) string {
	return fmt.Sprintf("%s_%d", h.stem, a.unit.step)
}

func (a *author) rename() {
	h := a.ownHeading()
	a.say("ALTER TABLE d.t RENAME %s TO %s", h.name, a.nextName(h))
	h.name = a.nextName(h)
}

func (a *author) drop() {
	dropped := *a.ownHeading()
	if dropped.stem == "a" {
		a.rename()
		return
	}

	a.sheet.headings = slices.DeleteFunc(a.sheet.headings, func(h heading) bool { return h == dropped })
	a.unit.clears = append(a.unit.clears, slot{column: dropped.column})
	a.say("ALTER TABLE d.t DROP %s", dropped.name)
}

// move copies a column to a new one, and drops the old one.
func (a *author) move() {
	h := a.ownHeading()
	a.unit.moves = h.column
	oldName := h.name
	h.name = a.nextName(h)
	a.mayRequire(h)

	a.say("ALTER TABLE d.t ADD %s", h.definition())
	a.say("UPDATE d.t SET %s = %s", h.name, oldName)
	a.say("ALTER TABLE d.t DROP %s", oldName)
	if a.chance(30) {
		a.unit.form = asSteps
	}
}

// rebuild replaces the table by a copy, as migration tools for SQLite do.
func (a *author) rebuild() {
	a.unit.rebuilds = true
	a.mayRequire(a.ownHeading())

	names := strings.Join(a.sheet.names(), ", ")
	a.say("CREATE TABLE d.t_new (%s)", a.sheet.definition())
	a.say("INSERT INTO d.t_new (%s) SELECT %s FROM d.t", names, names)
	a.say("DROP TABLE d.t")
	a.say("ALTER TABLE d.t_new RENAME TO t")
}

// mayRequire often makes a full column NOT NULL. The conversion then fails for a row of another branch that has NULL there.
func (a *author) mayRequire(h *heading) {
	hasNull := slices.ContainsFunc(a.sheet.lines, func(l line) bool { return l.cells[h.column] == "" })
	if !hasNull && a.chance(60) {
		h.required = true
	}
}

// backfill adds a column that it computes from another one.
func (a *author) backfill() {
	from := a.anyHeading()
	to := a.appendColumn(a.ids.addColumn(fmt.Sprint("copy", a.unit.step), copyColumn))
	a.say("UPDATE d.t SET %s = '%s' || %s", to.name, copyPrefix, from.name)

	a.unit.fills, a.unit.fillsFrom = to.column, from.column
	for _, l := range a.sheet.lines {
		if l.cells[from.column] != "" {
			a.unit.filled = append(a.unit.filled, l.row)
		}
	}
}

// convertToCents is a migration that several branches may run, and that must not convert a price twice.
func (a *author) convertToCents() {
	price := a.ids.columns["price"]
	if slices.ContainsFunc(a.known.list(), func(u *unit) bool { return u.fills == price }) {
		a.backfill()
		return
	}

	a.appendColumn(a.ids.columns["currency"])
	a.say("UPDATE d.t SET price = price * %d", centsPerUnit)

	a.unit.fills = price
	for _, l := range a.sheet.lines {
		a.unit.filled = append(a.unit.filled, l.row)
	}
}
