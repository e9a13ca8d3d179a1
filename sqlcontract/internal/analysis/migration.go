package analysis

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Rewrite is something that a deploy has done to the stored values of a table or column. Values may mean something else
// after it, although the schema does not show that.
type Rewrite struct {
	From int    // the version that the deploy replaced
	What string // such as "table shop.item (column price)"
	Drop bool   // the table or column was dropped; otherwise a MIGRATION block wrote it

	contract, table, column string // storage names; column is "" for the whole table
	text                    string // the statement or expression that wrote the values; in a History, the deploy that created what was dropped
}

// place identifies a table or column in a contract.
type place struct{ table, column string }

func (r Rewrite) place() place { return place{r.table, r.column} }

// RewritesOf lists what the deploy of next has done to the values of old, which was the version from.
func RewritesOf(old, next *ir.Contract, from int) (list []Rewrite) {
	add := func(t *ir.Table, column *ir.Column, text string) {
		r := Rewrite{From: from, What: "table " + next.Name + "." + t.Name, Drop: text == "", contract: next.Name, table: t.StoredAs(), text: text}
		if column != nil {
			r.What, r.column = r.What+" (column "+column.Name+")", column.StoredAs()
		}
		list = append(list, r)
	}
	tables := tablesOf(next)
	for _, t := range old.Tables {
		now := tables[t.StoredAs()]
		if now == nil {
			add(t, nil, "")
			continue
		}
		for _, was := range t.Columns {
			if !was.Generated && storedAt(now, was) < 0 {
				add(t, &was, "")
			}
		}
	}
	m := next.Migration(from)
	if m == nil {
		return list
	}
	had := func(t *ir.Table, column ir.Column) bool {
		was := old.TableStoredAs(t.StoredAs())
		return was != nil && storedAt(was, column) >= 0
	}
	copies := make([]sqltext.Copy, len(m.Body)) // zero for other statements
	for i := range m.Body {
		if c, ok := sqltext.ReadCopy(sqltext.NewEditor("", ir.BodyText(m.Body[i:i+1])+";"), 0); ok {
			copies[i] = c
		}
	}
	for i, st := range m.Body {
		text, w := ir.BodyText(m.Body[i:i+1]), wordsOfBody(m.Body[i:i+1])
		if len(w) == 4 && w[0] == "delete" && slices.ContainsFunc(copies[i:], func(c sqltext.Copy) bool { return c.Table == w[2] }) {
			continue // it makes room for a copy of all rows
		}
		for _, write := range writesIn(w) {
			t := next.Table(write.table)
			if t == nil {
				continue
			}
			values, known := writtenValues(t, copies[i], text, w)
			if !known || st.Query == nil {
				add(t, nil, text)
				continue
			}
			for _, column := range t.Columns {
				if value, ok := values[aergosql.Fold(column.Name)]; ok && (value != reset || had(t, column)) {
					add(t, &column, value)
				}
			}
		}
	}
	return list
}

// reset is the text of a Rewrite for a column that a copy of all rows leaves out.
const reset = "DEFAULT"

// writtenValues returns the columns of a table that one statement of a MIGRATION changes or computes other columns from, each with
// the text that does so. known is false if the statement may also add or remove rows.
func writtenValues(t *ir.Table, c sqltext.Copy, text string, w words) (values map[string]string, known bool) {
	values = map[string]string{}
	involve := func(w words, text string) {
		named := w.names()
		for i, column := range t.Columns {
			if name := aergosql.Fold(column.Name); named[name] && !slices.Contains(t.Key, i) {
				values[name] += text
			}
		}
	}
	if c.Table != "" {
		listed := slicesx.Set(slicesx.Map(c.Columns, aergosql.NameOf))
		for _, column := range t.Columns {
			if name := aergosql.Fold(column.Name); !listed[name] && !column.Generated {
				values[name] = reset
			}
		}
		c.Remove(func(string) bool { return true })
		for i, column := range c.Columns {
			values[aergosql.NameOf(column)] += "= " + c.Values[i]
			involve(wordsOf(c.Values[i]), "for "+column)
		}
		return values, true
	}
	set := slices.Index(w, "set")
	if w.at(0) != "update" || w.at(1) == "or" || set < 0 {
		return nil, false
	}
	end := len(w)
	for i, depth := set, 0; i < end; i++ {
		switch {
		case w[i] == "(":
			depth++
		case w[i] == ")":
			depth--
		case depth == 0 && w[i] == "where":
			end = i
		case (w[i] == "set" || w[i] == ",") && slices.ContainsFunc(t.KeyNames(), func(key string) bool { return unicode15.EqualFold(key, w.at(i+1)) }):
			return nil, false
		}
	}
	involve(w[set:end], text)
	return values, true
}

// A History has the rewrites of a contract on one branch, since the last version that it shares with another branch. The zero value
// is empty.
type History struct {
	rewrites []Rewrite
	creators map[place]string // for each table and column that is newer than the shared version, the deploy that created it
}

// Add adds the deploy of next, which replaced the version from. deploy identifies the transaction on all branches. old is empty
// for a first deploy.
func (h *History) Add(old, next *ir.Contract, from int, deploy string) {
	for _, r := range RewritesOf(old, next, from) {
		if r.Drop {
			r.text = h.creators[r.place()]
			h.rewrites = slices.DeleteFunc(h.rewrites, func(x Rewrite) bool {
				return !x.Drop && x.table == r.table && (r.column == "" || x.column == r.column)
			})
		}
		h.rewrites = append(h.rewrites, r)
	}
	if h.creators == nil {
		h.creators = map[place]string{}
	}
	tables := tablesOf(old)
	for _, t := range next.Tables {
		was := tables[t.StoredAs()]
		if was == nil {
			h.creators[place{t.StoredAs(), ""}] = deploy
		}
		for _, column := range t.Columns {
			if was == nil || storedAt(was, column) < 0 {
				h.creators[place{t.StoredAs(), column.StoredAs()}] = deploy
			}
		}
	}
}

// Without returns the rewrites of h that the other history lacks, and that concern tables and columns which it may have.
func (h *History) Without(other *History) []Rewrite {
	rest := map[place][]string{}
	for _, r := range other.rewrites {
		if !r.Drop {
			rest[r.place()] = append(rest[r.place()], r.text)
		}
	}
	return slices.DeleteFunc(slices.Clone(h.rewrites), func(r Rewrite) bool {
		if r.Drop {
			return r.text != other.creators[r.place()]
		}
		if texts := rest[r.place()]; len(texts) > 0 && texts[0] == r.text { // the order of rewrites matters
			rest[r.place()] = texts[1:]
			return true
		}
		delete(rest, r.place())
		return false
	})
}

// tablesOf maps storage names to the tables of a contract.
func tablesOf(c *ir.Contract) map[string]*ir.Table {
	tables := make(map[string]*ir.Table, len(c.Tables))
	for _, t := range c.Tables {
		tables[t.StoredAs()] = t
	}
	return tables
}

// Touched returns the first rewrite of a table or column that the call uses.
func (d *Dependencies) Touched(list []Rewrite) (Rewrite, bool) { return touched(d.tables, list) }

// Touched returns the first rewrite of a table or column whose values the text may depend on.
func (x Text) Touched(list []Rewrite) (Rewrite, bool) {
	if x.index {
		return Rewrite{}, false
	}
	return touched(x.tables, list)
}

func touched(tables []*tableUse, list []Rewrite) (Rewrite, bool) {
	for _, r := range list {
		for _, use := range tables {
			if use.contract == r.contract && use.StoredAs() == r.table && (r.column == "" || use.columns[r.column]) {
				return r, true
			}
		}
	}
	return Rewrite{}, false
}
