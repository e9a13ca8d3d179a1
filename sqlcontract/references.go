package sqlcontract

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
)

// References finds the rows to which calls refer. It caches what it learns about contracts. The zero value is ready for use
// by one goroutine.
type References struct {
	links   map[*Table][]tableLink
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

// Of gives the state keys of the rows to which a call refers: the rows that it updates or deletes, the rows whose keys it stores in
// other rows, and the rows whose keys it compares with an argument. A key maps to false if the call inserts that row itself.
// written are the rows that the call wrote under the given versions.
func (r *References) Of(versions []ContractVersion, h Header, args map[string]any, written []RowChange) (map[string]bool, error) {
	keys := map[string]bool{}
	add := func(contract, table string, cells ...any) {
		if slices.Contains(cells, nil) {
			return
		}
		if key, err := wire.AppendKey(tablePrefix(contract, table), cells...); err == nil { // no row has a key that cannot be encoded
			keys[string(key)] = true
		}
	}
	if c := contractIn(versions, h.Contract); c != nil {
		for _, l := range r.lookupsOf(c, h.Action) {
			add(c.Name, l.table, args[l.param])
		}
	}
	for _, row := range written {
		contract, table, primary, err := RowKey(row.Key)
		if err != nil {
			return nil, err
		}
		c := contractIn(versions, contract)
		if c == nil || c.Table(table) == nil { // a system table
			continue
		}
		if len(row.Old) > 0 {
			keys[string(row.Key)] = true
		}
		t := c.Table(table)
		links := r.linksOf(c, t)
		if len(links) == 0 || len(row.New) == 0 {
			continue
		}
		before, err := t.cellsOf(primary, row.Old)
		if err != nil {
			return nil, err
		}
		after, err := t.cellsOf(primary, row.New)
		if err != nil {
			return nil, err
		}
		for _, l := range links {
			if len(row.Old) == 0 || slices.ContainsFunc(l.columns, func(i int) bool { return !SameCell(before[i], after[i]) }) {
				add(contract, l.parent, slicesx.Map(l.columns, func(i int) any { return after[i] })...)
			}
		}
	}
	for _, row := range written {
		if len(row.Old) == 0 && keys[string(row.Key)] {
			keys[string(row.Key)] = false
		}
	}
	return keys, nil
}

// cellsOf gives the cells of a row in the order of Columns. Of a missing or erased row it gives only the key.
func (t *Table) cellsOf(primary []any, value []byte) ([]any, error) {
	cells := make([]any, len(t.Columns))
	for i, at := range t.Key[:min(len(t.Key), len(primary))] {
		cells[at] = primary[i]
	}
	if _, erased := wire.ErasedHash(value); erased || len(value) == 0 {
		return cells, nil
	}
	values, err := t.DecodeRow(value)
	for i, v := range values {
		cells[t.Values[i]] = v
	}
	return cells, err
}

// linksOf gives the foreign keys of a table. Many schemas declare none, so it also takes columns that are named like one.
func (r *References) linksOf(c *Contract, t *Table) []tableLink {
	links, known := r.links[t]
	if known {
		return links
	}
	declared := map[string]bool{}
	for _, k := range t.foreign {
		maps.Copy(declared, slicesx.Set(k.from))
		key, to := c.Table(k.parent).KeyNames(), k.to
		if len(to) == 0 {
			to = key
		}
		l := tableLink{parent: k.parent}
		for _, name := range key {
			if i := slices.Index(to, name); i >= 0 && i < len(k.from) {
				l.columns = append(l.columns, t.columnAt(k.from[i]))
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
		for _, parent := range c.parentsByName(t, column.Name) {
			links = append(links, tableLink{parent, []int{i}})
		}
	}
	if r.links == nil {
		r.links = map[*Table][]tableLink{}
	}
	r.links[t] = links
	return links
}

func (t *Table) columnAt(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name })
}

// parentsByName gives the tables to whose keys a column of t may refer, judging by its name. A column such as buyer_id, which is
// named after no table, may refer to any other table.
func (c *Contract) parentsByName(t *Table, column string) (parents []string) {
	var others []string
	for _, p := range c.Tables {
		switch {
		case len(p.Key) != 1 || p == t && column == t.Columns[t.Key[0]].Name:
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
func namedAfter(name string, t *Table) bool {
	if name != "id" && slices.Contains(t.KeyNames(), name) {
		return true
	}
	for _, suffix := range []string{"_id", "id", "_no", "_nr", "_number", "_key", "_ref"} {
		if stem, ok := strings.CutSuffix(name, suffix); ok {
			name = stem
			break
		}
	}
	stem := strings.TrimSuffix(name[strings.LastIndexByte(name, '_')+1:], "y") // category, categories
	return name == t.Name || len(stem) >= 3 && (strings.HasPrefix(t.Name, stem) || strings.HasPrefix(t.Name, name))
}

// lookupsOf gives the parameters that an action or ad-hoc statements compare with keys.
func (r *References) lookupsOf(c *Contract, action string) []argumentLookup {
	key := codeAction{c.Code, action}
	list, known := r.lookups[key]
	if known {
		return list
	}
	if IsTyped(action) {
		list = r.lookupsIn(c, wordsOf(action))
	} else if a := c.Action(action); a != nil {
		list = r.lookupsIn(c, wordsOfBody(a.Body))
	}
	if r.lookups == nil {
		r.lookups = map[codeAction][]argumentLookup{}
	}
	r.lookups[key] = list
	return list
}

// lookupsIn finds column = :param, :param = column and column IN (:param, …) in statements.
func (r *References) lookupsIn(c *Contract, w words) (list []argumentLookup) {
	scopes, aliases := [][]*Table{nil}, map[string]*Table{} // the tables of each open parenthesis
	for i, word := range w {
		switch t, last := c.Table(word), len(scopes)-1; {
		case word == ";":
			scopes = [][]*Table{nil}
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
			for _, table := range r.keysIn(c, t, word) {
				for _, p := range params {
					list = append(list, argumentLookup{p, table})
				}
			}
		}
	}
	return list
}

// comparedWith gives the names of the parameters that are compared with the column at position i.
func (w words) comparedWith(i int) (params []string) {
	add := func(at int) bool {
		name, ok := strings.CutPrefix(w.at(at), ":")
		if ok {
			params = append(params, name)
		}
		return ok
	}
	equals := func(at int) bool { return w.at(at) == "=" || w.at(at) == "==" || w.at(at) == "is" }
	if equals(i + 1) {
		add(i + 2)
	} else if w.at(i+1) == "in" && w.at(i+2) == "(" {
		for at := i + 3; add(at) && w.at(at+1) == ","; {
			at += 2
		}
	}
	if w.at(i-1) == "." {
		i -= 2
	}
	if equals(i - 1) {
		add(i - 2)
	}
	return params
}

func innermostWith(scopes [][]*Table, column string) *Table {
	for _, tables := range slices.Backward(scopes) {
		if t := slicesx.Find(tables, func(t *Table) bool { return t.columnAt(column) >= 0 }); t != nil {
			return t
		}
	}
	return nil
}

// keysIn gives the tables whose whole key a column of t holds. t may be nil.
func (r *References) keysIn(c *Contract, t *Table, column string) (tables []string) {
	if t == nil {
		return nil
	}
	only := []int{t.columnAt(column)}
	if slices.Equal(t.Key, only) {
		tables = append(tables, t.Name)
	}
	for _, l := range r.linksOf(c, t) {
		if slices.Equal(l.columns, only) {
			tables = append(tables, l.parent)
		}
	}
	return tables
}

// GeneratedIn gives the numbers in the key of a row that the call which inserted the row has computed, and not taken from its
// arguments. versions must have the contract of the row.
func GeneratedIn(versions []ContractVersion, key []byte, h Header, args map[string]any) (numbers []int64, err error) {
	contract, table, primary, err := RowKey(key)
	c := contractIn(versions, contract)
	if err != nil || c == nil || c.Table(table) == nil || len(c.Table(table).Key) != len(primary) {
		return nil, err
	}
	t := c.Table(table)
	counts := IsTyped(h.Action) && slices.ContainsFunc(wordsOf(h.Action), func(w string) bool { return w == "max" || w == "count" })
	for i, column := range t.KeyNames() {
		n, ok := primary[i].(int64)
		given := false
		for name, v := range args {
			text, _ := v.(string)
			given = given || strings.HasPrefix(text, "[") || // rows as JSON, which have their keys
				ok && v == any(n) && (IsTyped(h.Action) && !counts || name == column || namedAfter(name, t))
		}
		if ok && !given {
			numbers = append(numbers, n)
		}
	}
	return numbers, nil
}
