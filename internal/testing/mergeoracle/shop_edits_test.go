package mergeoracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

type editKind string

const (
	addTrigger editKind = "trigger"
	addRule    editKind = "rule" // the greater city wins
	insertRow  editKind = "insert"
	reuseKey   editKind = "reuse" // inserts a customer under the key that another one has given up
	setCell    editKind = "set"
	saveRow    editKind = "save" // also writes back an unchanged cell, as an ORM does
	addCredit  editKind = "add"
	takeMail   editKind = "mail"
	deleteRow  editKind = "delete"
	changeKey  editKind = "key"
	swapKeys   editKind = "swap"
	moveChild  editKind = "move"
	revertUnit editKind = "revert"
	renameCity editKind = "town"
	convertFee editKind = "cents"
	addRemark  editKind = "remark"
)

var shopMigrations = map[editKind]string{
	renameCity: "ALTER TABLE customer RENAME COLUMN city TO town",
	convertFee: "ALTER TABLE customer ALTER COLUMN fee TYPE INTEGER USING CAST(fee * 100 AS INTEGER)",
	addRemark:  "ALTER TABLE customer ADD COLUMN remark TEXT",
}

// A shopEdit is what a person wants to do. Its SQL depends on the keys and names that the branch has then.
type shopEdit struct {
	branch   string
	unit     int // edits with the same unit are one transaction
	kind     editKind
	number   int // the new value or key, which no other edit has; or the unit to revert
	row      tag
	other    tag // the parent, or the row whose key is taken
	column   string
	isUpsert bool
}

// follow makes the edits that a story has for the branch.
func (b *shopBranch) follow(s shopStory) {
	u := &shopUnit{}
	for _, e := range s {
		if e.branch != b.name {
			continue
		}
		if e.unit != u.number {
			u = &shopUnit{number: e.unit}
		}
		c := clerk{shopBranch: b, unit: u}
		if !c.canMake(e) {
			continue
		}

		c.make(e)
		b.versions = append(b.versions, maps.Clone(b.now))
		if e.kind != addTrigger && e.kind != addRule && !slices.Contains(b.units, u) {
			b.units = append(b.units, u)
		}
	}
}

// A clerk adds edits to a unit, both as SQL and as writes of the model.
type clerk struct {
	*shopBranch
	unit *shopUnit
}

func (c clerk) canMake(e shopEdit) bool {
	isCustomer := e.row.table() == "customer"
	hasBoth := c.now.has(e.row) && c.now.has(e.other)
	switch e.kind {
	case addTrigger, addRule, renameCity, convertFee, addRemark:
		return true
	case revertUnit:
		return c.revertible(e.number) != nil
	case insertRow:
		return isCustomer || c.now.has(e.other)
	case reuseKey:
		return c.canReuseKeyOf(e.other)
	case takeMail:
		return c.now.has(e.row) && !c.hasTakenMail()
	case deleteRow:
		return c.now.has(e.row) && !slices.ContainsFunc(c.now.childrenOf(e.row), func(child tag) bool { return child.table() == "loan" })
	case swapKeys:
		return hasBoth && e.row != e.other
	case moveChild:
		return hasBoth && !isCustomer && c.now.parentOf(e.row) != e.other
	}
	return c.now.has(e.row)
}

// canReuseKeyOf avoids the two cases in which rows with one key count as one row: both branches insert it, or one transaction deletes
// and inserts it, as REPLACE does.
func (c clerk) canReuseKeyOf(former tag) bool {
	base := c.versions[0]
	hasKey := func(row tag) bool { return slices.Equal(c.now.keyOf(row), base.keyOf(former)) }
	isTaken := slices.ContainsFunc(c.now.rowsOf("customer"), hasKey)
	wouldReplace := slices.ContainsFunc(c.unit.writes, func(w write) bool { return w.column == "tag" && hasKey(w.row) })
	return c.name == "a" && base.has(former) && !isTaken && !wouldReplace
}

func (b *shopBranch) hasTakenMail() bool {
	return slices.ContainsFunc(b.versions, func(s shop) bool { return slices.Contains(slices.Collect(maps.Values(s)), sharedMail) })
}

// revertible returns the transaction with a number, or nil if a later unit may depend on it.
func (c clerk) revertible(number int) *shopUnit {
	var used []tag
	for _, u := range slices.Backward(c.units) {
		if u.reverts != nil || u.writes[0].row == schemaTag {
			return nil
		}
		if u.number == number && !overlap(used, u.uses) && work(u.writes).hasEffect() {
			return u
		}
		used = append(used, u.uses...)
	}
	return nil
}

func overlap(a, b []tag) bool {
	return slices.ContainsFunc(a, func(row tag) bool { return slices.Contains(b, row) })
}

func (c clerk) make(e shopEdit) {
	value := text(e.number)
	switch e.kind {
	case addTrigger:
		c.triggers = append(c.triggers, e.column)
	case addRule:
		c.hasRule = true
	case insertRow:
		c.insert(e, value)
	case reuseKey:
		c.unit.uses = append(c.unit.uses, c.versions[0].rowsOf("customer")...)
		c.insert(e, c.versions[0][field{e.other, "id"}])
	case setCell, saveRow:
		c.set(e, field{e.row, e.column}, value)
	case takeMail:
		c.set(e, field{e.row, "mail"}, sharedMail)
	case addCredit:
		credit := field{e.row, "credit"}
		c.update(e, "credit = credit + "+value)
		c.write(credit, byAdding, text(number(c.now[credit])+e.number))
	case moveChild:
		c.set(e, field{e.row, "customer"}, string(e.other))
	case changeKey:
		c.setKey(e.row, value)
	case swapKeys:
		first, second := c.now[field{e.row, "id"}], c.now[field{e.other, "id"}]
		c.setKey(e.row, value)
		c.setKey(e.other, first)
		c.setKey(e.row, second)
	case deleteRow:
		c.delete(e.row)
	case revertUnit:
		c.unit.reverts = c.revertible(e.number)
		for _, w := range slices.Backward(c.unit.reverts.writes) {
			c.now[w.field] = w.before
		}
	default:
		c.say("%s", shopMigrations[e.kind])
		c.write(field{schemaTag, string(e.kind)}, bySetting, "yes")
	}
}

func (c clerk) say(format string, args ...any) {
	c.unit.statements = append(c.unit.statements, fmt.Sprintf(format, args...))
}

func (c clerk) write(f field, how manner, value string) {
	c.unit.writes = append(c.unit.writes, write{field: f, manner: how, before: c.now[f], after: value})
	c.now[f] = value
	c.unit.uses = append(c.unit.uses, familyIn(f.row, append(slices.Clone(c.versions), c.now))...)
}

// familyIn returns a row, and each parent that it has in some version.
func familyIn(row tag, versions []shop) []tag {
	family := []tag{row}
	for _, s := range versions {
		if parent := s.parentOf(row); parent != "" {
			family = append(family, parent)
		}
	}
	return family
}

func (c clerk) insert(e shopEdit, key string) {
	value := text(e.number)
	cells := map[string]string{"note": value, "customer": string(e.other)}
	switch e.row.table() {
	case "customer":
		cells = map[string]string{"mail": value, "city": value, "credit": "100", "fee": value}
	case "sale":
		cells["qty"] = value
	}
	cells["id"], cells["tag"] = key, string(e.row)
	if e.column == "fee" && !c.now.hasRun(convertFee) {
		delete(cells, "fee")
		c.write(field{e.row, "fee"}, bySetting, defaultFee)
	}

	var names, literals []string
	for _, column := range slices.Sorted(maps.Keys(cells)) {
		names = append(names, c.nameOf(column))
		literals = append(literals, c.literal(column, cells[column]))
		c.write(field{e.row, column}, bySetting, cells[column])
	}
	c.say("INSERT INTO %s (%s) VALUES (%s)", e.row.table(), strings.Join(names, ", "), strings.Join(literals, ", "))
	if e.row.table() == "sale" && slices.Contains(c.triggers, "latest") {
		c.write(field{e.other, "latest"}, indirectly, value)
	}
}

func (c clerk) set(e shopEdit, f field, value string) {
	assignments := c.nameOf(f.column) + " = " + c.literal(f.column, value)
	for _, column := range []string{"city", "note", "qty"} {
		if unchanged := c.now[field{f.row, column}]; e.kind == saveRow && column != f.column && unchanged != "" {
			assignments += ", " + c.nameOf(column) + " = " + c.literal(column, unchanged)
		}
	}
	c.update(e, assignments)
	c.write(f, bySetting, value)
}

func (c clerk) setKey(row tag, key string) {
	c.set(shopEdit{row: row}, field{row, "id"}, key)
}

func (c clerk) update(e shopEdit, assignments string) {
	if e.isUpsert && e.row.table() == "customer" {
		c.say("INSERT INTO customer (id, tag) VALUES (%s, '%s') ON CONFLICT (id) DO UPDATE SET %s", c.now.keyOf(e.row)[0], e.row, assignments)
		return
	}
	c.say("UPDATE %s SET %s WHERE %s", e.row.table(), assignments, c.condition(e.row))
}

func (c clerk) delete(row tag) {
	c.say("DELETE FROM %s WHERE %s", row.table(), c.condition(row))
	c.write(field{row, "tag"}, bySetting, "")
	for _, child := range c.now.childrenOf(row) {
		isNew := slices.ContainsFunc(c.unit.writes, func(w write) bool { return w.field == field{child, "tag"} })
		if child.goesWithParent() && isNew { // no block has ever had the row, so no choice keeps it
			c.write(field{child, "tag"}, bySetting, "")
		} else if child.goesWithParent() {
			c.write(field{child, "tag"}, indirectly, "")
		} else {
			c.write(field{child, "customer"}, indirectly, "")
		}
	}
}

func (c clerk) condition(row tag) string {
	key := c.now.keyOf(row)
	if len(key) == 2 {
		return fmt.Sprintf("customer = %s AND id = %s", key[0], key[1])
	}
	return "id = " + key[0]
}

func (c clerk) nameOf(column string) string {
	if column == "city" && c.now.hasRun(renameCity) {
		return "town"
	}
	return column
}

func (c clerk) literal(column, value string) string {
	switch {
	case column == "customer":
		return c.now.keyOf(tag(value))[0]
	case column == "fee" && c.now.hasRun(convertFee):
		return value + "00"
	case slices.Contains([]string{"tag", "mail", "city", "note"}, column):
		return "'" + value + "'"
	}
	return value
}
