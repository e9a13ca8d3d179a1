package analysis

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A KeyFinder finds the columns and parameters that hold keys of rows. It caches its results. The zero value is ready for use by one
// goroutine.
type KeyFinder struct {
	links   map[*ir.Table][]tableLink
	lookups map[codeAction][]argumentLookup
}

type codeAction struct {
	code   objectstore.Hash
	action string
}

// tableLink says that some columns of a table hold the key of a row of parent.
type tableLink struct {
	parent  string
	columns []int // indices into Table.Columns, in the order of the parent's key
}

// argumentLookup says that a statement compares a parameter with the key of a table, or with a column that holds this key.
type argumentLookup struct{ param, table string }

// linksOf gives the foreign keys of a table. Many schemas declare none, so it also takes columns that are named like one.
func (f *KeyFinder) linksOf(c *ir.Contract, t *ir.Table) []tableLink {
	links, known := f.links[t]
	if known {
		return links
	}
	declared := map[string]bool{}
	for _, k := range ir.ForeignKeys(t) {
		maps.Copy(declared, slicesx.Set(k.From))
		key, to := c.Table(k.Parent).KeyNames(), k.To
		if len(to) == 0 {
			to = key
		}
		l := tableLink{parent: k.Parent}
		for _, name := range key {
			if i := slices.Index(to, name); i >= 0 && i < len(k.From) {
				l.columns = append(l.columns, ir.ColumnIndex(t, k.From[i]))
			}
		}
		if len(l.columns) == len(key) && !slices.Contains(l.columns, -1) {
			links = append(links, l)
		}
	}
	for i, column := range t.Columns {
		if declared[column.Name] {
			continue
		}
		for _, parent := range parentsByName(c, t, aergosql.Fold(column.Name)) {
			links = append(links, tableLink{parent, []int{i}})
		}
	}
	if f.links == nil {
		f.links = map[*ir.Table][]tableLink{}
	}
	f.links[t] = links
	return links
}

// parentsByName gives the tables to whose keys a column of t may refer, judging by its name. A column such as buyer_id, which is
// named after no table, may refer to any other table.
func parentsByName(c *ir.Contract, t *ir.Table, column string) (parents []string) {
	var others []string
	for _, p := range c.Tables {
		switch {
		case len(p.Key) != 1 || p == t && column == aergosql.Fold(t.Columns[t.Key[0]].Name):
		case namedAfter(column, p) || p == t && strings.HasPrefix(column, "parent"):
			parents = append(parents, p.Name)
		case p != t:
			others = append(others, p.Name)
		}
	}
	if len(parents) == 0 && strings.HasSuffix(column, "_id") && !slices.Equal(t.KeyNames(), []string{column}) {
		return others
	}
	return parents
}

// namedAfter tells whether a name suggests the key of a table: customer, customer_id, cust or billed_customer for customers.
func namedAfter(name string, t *ir.Table) bool {
	table := aergosql.Fold(t.Name)
	if name != "id" && slices.Contains(slicesx.Map(t.KeyNames(), aergosql.Fold), name) {
		return true
	}
	for _, suffix := range []string{"_id", "id", "_no", "_nr", "_number", "_key", "_ref"} {
		if stem, ok := strings.CutSuffix(name, suffix); ok {
			name = stem
			break
		}
	}
	stem := strings.TrimSuffix(name[strings.LastIndexByte(name, '_')+1:], "y") // category, categories
	return name == table || len(stem) >= 3 && (strings.HasPrefix(table, stem) || strings.HasPrefix(table, name))
}

// lookupsOf gives the parameters that an action or ad-hoc statements compare with keys.
func (f *KeyFinder) lookupsOf(c *ir.Contract, action string) []argumentLookup {
	key := codeAction{c.Code, action}
	list, known := f.lookups[key]
	if known {
		return list
	}
	if ir.IsAdhoc(action) {
		list = f.lookupsIn(c, wordsOf(action))
	} else if a := c.Action(action); a != nil {
		list = f.lookupsIn(c, wordsOfBody(a.Body))
	}
	if f.lookups == nil {
		f.lookups = map[codeAction][]argumentLookup{}
	}
	f.lookups[key] = list
	return list
}

// lookupsIn finds column = :param, :param = column and column IN (:param, …) in statements.
func (f *KeyFinder) lookupsIn(c *ir.Contract, w words) (list []argumentLookup) {
	scopes, aliases := [][]*ir.Table{nil}, map[string]*ir.Table{} // the tables of each open parenthesis
	for i, word := range w {
		switch t, last := c.Table(word), len(scopes)-1; {
		case word == ";":
			scopes = [][]*ir.Table{nil}
		case word == "(":
			scopes = append(scopes, nil)
		case word == ")" && last > 0:
			scopes = scopes[:last]
		case t != nil && (w.at(i-1) == "from" || w.at(i-1) == "join" || w.at(i-1) == "update"):
			scopes[last], aliases[word] = append(scopes[last], t), t
			if alias := w.at(i + 1); alias == "as" {
				aliases[w.at(i+2)] = t
			} else if !aergosql.ReservedWord(alias) {
				aliases[alias] = t
			}
		case w.at(i+1) != ".":
			params := w.comparedWith(i)
			if len(params) == 0 {
				continue
			}
			t = aliases[w.at(i-2)]
			if w.at(i-1) != "." {
				t = innermostWith(scopes, word)
			}
			for _, table := range f.keysIn(c, t, word) {
				for _, p := range params {
					list = append(list, argumentLookup{p, table})
				}
			}
		}
	}
	return list
}

func innermostWith(scopes [][]*ir.Table, column string) *ir.Table {
	for _, tables := range slices.Backward(scopes) {
		if t := slicesx.Find(tables, func(t *ir.Table) bool { return ir.ColumnIndex(t, column) >= 0 }); t != nil {
			return t
		}
	}
	return nil
}

// keysIn gives the tables whose whole key a column of t holds. t may be nil.
func (f *KeyFinder) keysIn(c *ir.Contract, t *ir.Table, column string) (tables []string) {
	if t == nil {
		return nil
	}
	only := []int{ir.ColumnIndex(t, column)}
	if slices.Equal(t.Key, only) {
		tables = append(tables, t.Name)
	}
	for _, l := range f.linksOf(c, t) {
		if slices.Equal(l.columns, only) {
			tables = append(tables, l.parent)
		}
	}
	return tables
}

// GeneratedNumbers returns the numbers in the primary key of an inserted row that the call has computed, and not taken from its
// arguments.
func GeneratedNumbers(call Call, t *ir.Table, primary []any) (numbers []int64) {
	counts := ir.IsAdhoc(call.Action) && slices.ContainsFunc(wordsOf(call.Action), func(w string) bool { return w == "max" || w == "count" })
	for i, column := range t.KeyNames() {
		n, ok := primary[i].(int64)
		given := false
		for name, v := range call.Args {
			text, _ := v.(string)
			given = given || strings.HasPrefix(text, "[") || // rows as JSON, which have their keys
				ok && v == any(n) && (ir.IsAdhoc(call.Action) && !counts || name == column || namedAfter(name, t))
		}
		if ok && !given {
			numbers = append(numbers, n)
		}
	}
	return numbers
}
