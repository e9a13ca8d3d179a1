package sqlcontract

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MeaningChanged compares what a call does under the versions was with what it would do in this block. It names the first
// difference, or returns "" if the call depends on nothing that differs. was are versions of the state with the root state. If
// state is zero, they come from a Basis, and must be earlier versions of this block's state.
//
// A changed REQUIRE, CHECK or INVARIANT is no difference: it can refuse the call, but cannot give it another effect.
func (s *Session) MeaningChanged(t VerifiedTransaction, was []ContractVersion, state objectstore.Hash) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e, from := s.tree.engine, get(s.get)
	if !state.IsZero() {
		from = prolly.Load(e.nodes, state).Get
	}
	now, err := usedVersions(t.header.Contract, s.find)
	if err != nil {
		return "", err
	}
	was = slices.Clone(was)
	histories := make([][]version, len(was))
	for i, v := range was {
		if histories[i], err = historyOf(from, v); err != nil {
			return "", err
		}
		if n := len(histories[i]); n == 0 {
			return fmt.Sprintf("it was made for a version of contract %s that this branch does not have", v.Name), nil
		} else if was[i].contract, err = e.contract(v.Name, histories[i][n-1].source, false); err != nil {
			return "", err
		}
	}
	before, after := dependenciesOf(t, was, was), dependenciesOf(t, now, was)
	for i, v := range was {
		present, err := versionsIn(s.get, v.Name)
		if err != nil {
			return "", err
		}
		if cause, err := e.migratedBetween(v.Name, histories[i], present, before); cause != "" || err != nil {
			return cause, err
		}
	}
	return before.difference(after), nil
}

// historyOf gives the versions of a contract up to v, oldest first, or none if the state does not have v. If the numbers differ,
// because branches deployed in another order, the first version with the same source counts.
func historyOf(from get, v ContractVersion) ([]version, error) {
	all, err := versionsIn(from, v.Name)
	if v.Number > 0 && v.Number <= int64(len(all)) && all[v.Number-1].code == v.Code {
		return all[:v.Number], err
	}
	return all[:1+slices.IndexFunc(all, func(x version) bool { return x.code == v.Code })], err
}

// migratedBetween names a MIGRATION that has changed a table of a call in only one of two histories of a contract.
func (e *Engine) migratedBetween(name string, was, now []version, call *dependencies) (string, error) {
	common := 0
	for common < min(len(was), len(now)) && was[common].code == now[common].code {
		common++
	}
	type migration struct {
		from        int
		table, text string
	}
	var ran [2][]migration
	for side, history := range [][]version{was, now} {
		for from := max(common, 1); from < len(history); from++ {
			c, err := e.contract(name, history[from].source, false)
			if err != nil {
				return "", err
			}
			if c.Migration(from) == nil {
				continue
			}
			body := c.Migration(from).Body
			text := bodyText(body)
			for _, w := range writesIn(wordsOfBody(slices.DeleteFunc(slices.Clone(body), copiesRows))) {
				if call.tables[[2]string{name, w.table}] {
					ran[side] = append(ran[side], migration{from, w.table, text})
					break
				}
			}
		}
	}
	for len(ran[0]) > 0 && len(ran[1]) > 0 && ran[0][0].text == ran[1][0].text {
		ran[0], ran[1] = ran[0][1:], ran[1][1:]
	}
	switch {
	case len(ran[1]) > 0:
		return fmt.Sprintf("it was made before MIGRATION FROM %d changed table %s.%s", ran[1][0].from, name, ran[1][0].table), nil
	case len(ran[0]) > 0:
		return fmt.Sprintf("it was made after MIGRATION FROM %d changed table %s.%s, and that MIGRATION has not run here", ran[0][0].from, name, ran[0][0].table), nil
	}
	return "", nil
}

// copiesRows tells whether a statement of a MIGRATION only carries rows over to a new layout: INSERT INTO t (a, b) SELECT a, b FROM old.t.
func copiesRows(st Statement) bool {
	if st.Query == nil {
		return false
	}
	w := wordsOf(st.Query.SQL)
	columns, _ := w.list(3)
	list := strings.Join(columns, " , ")
	return columns != nil && strings.Join(w, " ") == fmt.Sprintf("insert into %[1]s ( %[2]s ) select %[2]s from old . %[1]s", w.at(2), list)
}

// dependencies has the parts of contracts that decide the effect of a call. It finds them by their names in the SQL text, so it
// may have more parts than one execution uses.
type dependencies struct {
	versions []ContractVersion
	made     []ContractVersion  // the versions for which the call was made
	parts    map[string]part    // by name for people, such as "trigger shop.restock"
	tables   map[[2]string]bool // contract and table
	written  map[[3]string]bool // contract, table and event

	positional map[string]bool // tables that a statement may use without a list of columns
}

// part is the definition of an action, a view, a function, a column, or of something that is attached to a table.
type part struct {
	text            string
	contract, table string // for a trigger, an index or a foreign key, which takes effect although no statement names it
}

func dependenciesOf(t VerifiedTransaction, versions, made []ContractVersion) *dependencies {
	d := &dependencies{versions: versions, made: made, parts: map[string]part{}, tables: map[[2]string]bool{}, written: map[[3]string]bool{}, positional: map[string]bool{}}
	c := contractIn(versions, t.header.Contract)
	if c == nil {
		return d
	}
	if IsTyped(t.header.Action) {
		d.typed(c, t.header.Action)
	} else if a := c.Action(t.header.Action); a != nil {
		for _, p := range a.Params {
			if _, given := t.args[p.Name]; !given {
				d.add(fmt.Sprintf("the default of :%s in action %s.%s", p.Name, c.Name, a.Name), part{text: fmt.Sprintf("%#v", p.Default)})
			}
		}
		d.action(c, a)
	}
	return d
}

// add adds a part, and tells whether it is new.
func (d *dependencies) add(name string, p part) bool {
	_, known := d.parts[name]
	d.parts[name] = p
	return !known
}

// typed adds the dependencies of ad-hoc statements, which may CALL actions.
func (d *dependencies) typed(c *Contract, text string) {
	words := wordsOf(text)
	d.sql(c, words)
	for i, w := range words {
		if w != "call" {
			continue
		}
		if words.at(i+2) != "." {
			d.call(c, nil, words.at(i+1))
		} else {
			d.call(c, c.use(words.at(i+1)), words.at(i+3))
		}
	}
}

func (d *dependencies) action(c *Contract, a *Action) {
	name := "action " + c.Name + "." + a.Name
	text := strings.Join(d.withoutNewColumns(c, wordsOfBody(withoutRequires(a.Body))), " ")
	for st := range a.Statements() {
		if st.Call != nil && st.Call.Use != nil {
			text += st.Call.Use.Contract + "\n" // the alias may stand for another contract
		}
	}
	if !d.add(name, part{text: text}) {
		return
	}
	d.sql(c, wordsOfBody(a.Body))
	for st := range a.Statements() {
		if st.Call != nil {
			d.call(c, st.Call.Use, st.Call.Action)
		} else if st.EVM != nil && c.EVM != nil {
			d.add("the EVM code of contract "+c.Name, part{text: c.EVM.Module + c.EVM.Declarations})
		}
	}
}

// withoutNewColumns rewrites each INSERT … VALUES of one row with a list of columns, and leaves out the columns that the table got
// after the call was made. So an action that only fills a new column counts as unchanged.
func (d *dependencies) withoutNewColumns(c *Contract, w words) (out words) {
	made := contractIn(d.made, c.Name)
	for i := 0; i < len(w); i++ {
		out = append(out, w[i])
		if w.at(i-1) != "into" || c.Table(w[i]) == nil || made == nil || made.Table(w[i]) == nil {
			continue
		}
		columns, next := w.list(i + 1)
		if columns == nil {
			for _, column := range c.Table(w[i]).Columns {
				if !column.Generated {
					columns = append(columns, column.Name)
				}
			}
		}
		values, end := w.list(next + 1)
		if w.at(next) != "values" || len(values) != len(columns) || w.at(end) == "," {
			continue
		}
		for j, column := range columns {
			if made.Table(w[i]).columnAt(column) >= 0 {
				out = append(out, column, "(", values[j], ")")
			}
		}
		i = end - 1
	}
	return out
}

// call adds an action that is run by CALL. Its arguments may be positional, so the order of its parameters matters.
func (d *dependencies) call(c *Contract, use *Use, action string) {
	if use != nil {
		c = contractIn(d.versions, use.Contract)
	}
	if c == nil || c.Action(action) == nil {
		return
	}
	a := c.Action(action)
	for i, p := range a.Params {
		d.add(fmt.Sprintf("parameter %d of action %s.%s", i+1, c.Name, a.Name), part{text: fmt.Sprintf("%s %#v", p.Name, p.Default)})
	}
	d.action(c, a)
}

// sql adds everything that statements name or fire.
func (d *dependencies) sql(c *Contract, words words) {
	named := map[string]bool{}
	for i, w := range words {
		if w != "*" || slices.Contains([]string{"select", "distinct", "returning", ",", "."}, words.at(i-1)) { // not a product or count(*)
			named[w] = true
		}
		if w == "into" && words.at(i+2) != "(" {
			d.positional[words.at(i+1)] = true
		}
	}
	for _, f := range c.Functions {
		if named[f.Name] {
			d.add("function "+c.Name+"."+f.Name, part{text: fmt.Sprint(f.Module, f.Script, f.Returns, f.signature.Params)})
		}
	}
	for _, o := range c.Schema {
		switch name := o.Type + " " + c.Name + "." + o.Name; {
		case o.Type == "table" && named[o.Name]:
			d.table(c, o, named)
		case o.Type == "view" && named[o.Name]:
			if d.add(name, part{text: canonical(o.SQL)}) {
				d.sql(c, wordsOf(o.SQL))
			}
		case named[o.Table] && isUnique(o) && (named["replace"] || named["ignore"] || named["conflict"]): // it decides which rows collide
			d.add(name, part{canonical(o.SQL), c.Name, o.Table})
		}
	}
	for _, w := range writesIn(words) {
		d.write(c, w.table, w.event)
	}
}

// table adds a table with the definitions of its generated columns that a statement may read.
func (d *dependencies) table(c *Contract, o Object, named map[string]bool) {
	d.tables[[2]string{c.Name, o.Name}] = true
	d.positional[o.Name] = d.positional[o.Name] || named["*"]
	for i, column := range c.Table(o.Name).Columns {
		if column.Generated && (named[column.Name] || named["*"]) {
			m := statementOf(c.Name, o.SQL)
			d.add("column "+c.Name+"."+o.Name+"."+column.Name, part{text: canonical(m.columnTexts(0, len(m.Tokens))[i])})
		}
	}
}

// write adds the triggers and the actions of foreign keys that an event on a table fires.
func (d *dependencies) write(c *Contract, table, event string) {
	key := [3]string{c.Name, table, event}
	if d.written[key] {
		return
	}
	d.written[key] = true
	for _, o := range c.Schema {
		if o.Type != "trigger" || o.Table != table {
			continue
		}
		words := wordsOf(o.SQL)
		fires := slices.IndexFunc(words, func(w string) bool { return w == "insert" || w == "update" || w == "delete" })
		if words.at(fires) == event && d.add("trigger "+c.Name+"."+o.Name, part{canonical(o.SQL), c.Name, table}) {
			d.sql(c, words)
		}
	}
	for _, child := range c.Tables {
		for _, k := range child.foreign {
			if k.parent != table || event != "delete" || k.onGone == "RESTRICT" || k.onGone == "NO ACTION" {
				continue
			}
			d.add(fmt.Sprintf("the foreign key (%s) of table %s.%s", strings.Join(k.from, ", "), c.Name, child.Name), part{k.onGone, c.Name, child.Name})
			if k.onGone == "CASCADE" {
				d.write(c, child.Name, "delete")
			} else {
				d.write(c, child.Name, "update")
			}
		}
	}
}

// difference names the first part that differs in a later version, or returns "". A part that only one version has is a
// difference if it is attached to a table of both versions. Otherwise the part that names it differs, or the call fails.
func (d *dependencies) difference(now *dependencies) string {
	all := maps.Clone(d.parts)
	maps.Copy(all, now.parts)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		was, before := d.parts[name]
		is, after := now.parts[name]
		p := all[name]
		switch {
		case before && after && was.text != is.text:
			return name + " has changed"
		case before == after || !d.has(p.contract, p.table) || !now.has(p.contract, p.table):
		case after:
			return name + " did not exist when the call was made"
		default:
			return name + " does not exist here"
		}
	}
	for _, v := range d.versions {
		c := contractIn(now.versions, v.Name)
		for _, t := range v.contract.Tables {
			if d.tables[[2]string{v.Name, t.Name}] && c != nil && c.Table(t.Name) != nil && d.relaid(t, c.Table(t.Name)) {
				return "table " + v.Name + "." + t.Name + " has other columns"
			}
		}
	}
	return ""
}

// relaid tells whether two versions of a table differ in their keys, in a column that both have, or in the order of columns on
// which a statement relies.
func (d *dependencies) relaid(was, is *Table) bool {
	if !slices.Equal(was.KeyNames(), is.KeyNames()) {
		return true
	}
	for i, old := range was.Columns {
		if d.positional[was.Name] && i < len(is.Columns) && is.Columns[i].Name != old.Name {
			return true
		}
		at := slices.IndexFunc(is.Columns, func(c Column) bool { return c.Name == old.Name })
		if at >= 0 && (is.Columns[at].Type != old.Type || is.Columns[at].Generated != old.Generated || !SameCell(is.Columns[at].Default, old.Default)) {
			return true
		}
	}
	return false
}

// has tells whether a contract has a table or view.
func (d *dependencies) has(contract, table string) bool {
	c := contractIn(d.versions, contract)
	return c != nil && (c.Table(table) != nil || c.object("view", table) != nil)
}

func bodyText(body []Statement) string {
	var b strings.Builder
	writeBody(&b, body)
	return b.String()
}

func withoutRequires(body []Statement) (rest []Statement) {
	for _, st := range body {
		switch {
		case st.Require != nil:
			continue
		case st.If != nil:
			st.If = &If{Cond: st.If.Cond, Then: withoutRequires(st.If.Then), Else: withoutRequires(st.If.Else)}
		case st.For != nil:
			st.For = &For{Row: st.For.Row, Rows: st.For.Rows, Body: withoutRequires(st.For.Body)}
		}
		rest = append(rest, st)
	}
	return rest
}
