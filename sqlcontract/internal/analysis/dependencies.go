package analysis

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Dependencies has the parts of contracts that decide the effect of a call. It finds them by their names in the SQL text, so it
// may have more parts than one execution uses.
type Dependencies struct {
	contracts []*ir.Contract
	signedFor []*ir.Contract  // the versions for which the call was signed
	parts     map[string]part // by name for people, such as "trigger shop.restock"
	entry     string          // the name of the called action among the parts
	tables    []*tableUse
	written   map[[3]string]bool // contract, table and event
}

// part is the definition of an action, a view, a function, a column, or of something that is attached to a table.
type part struct {
	text            string
	contract, table string // for a trigger, an index or a foreign key, which takes effect although no statement names it
}

// DependenciesOf collects the dependencies of a call under some versions of the called contract and of those that it USEs.
// signedFor has the versions for which the call was signed.
func DependenciesOf(call Call, contracts, signedFor []*ir.Contract) *Dependencies {
	d := &Dependencies{contracts: contracts, signedFor: signedFor, parts: map[string]part{}, written: map[[3]string]bool{}}
	c := contractNamed(contracts, call.Contract)
	if c == nil {
		return d
	}
	if ir.IsAdhoc(call.Action) {
		d.adhoc(c, call.Action)
	} else if a := c.Action(call.Action); a != nil {
		for _, p := range a.Params {
			if _, given := call.Args[p.Name]; !given {
				d.add(fmt.Sprintf("the default of :%s in action %s.%s", p.Name, c.Name, a.Name), part{text: fmt.Sprintf("%#v", p.Default)})
			}
			d.add(fmt.Sprintf("the type of :%s in action %s.%s", p.Name, c.Name, a.Name), part{text: p.Type})
		}
		d.entry = "action " + c.Name + "." + a.Name
		d.action(c, a)
	}
	return d
}

// add adds a part, and tells whether it is new.
func (d *Dependencies) add(name string, p part) bool {
	_, known := d.parts[name]
	d.parts[name] = p
	return !known
}

// adhoc adds the dependencies of ad-hoc statements, which may CALL actions.
func (d *Dependencies) adhoc(c *ir.Contract, text string) {
	words := wordsOf(text)
	for _, statement := range words.statements() {
		d.sql(c, statement, nil)
	}
	for i, w := range words {
		if w != "call" {
			continue
		}
		if words.at(i+2) != "." {
			d.call(c, nil, words.at(i+1))
		} else {
			d.call(c, ir.FindUse(c, words.at(i+1)), words.at(i+3))
		}
	}
}

func (d *Dependencies) action(c *ir.Contract, a *ir.Action) {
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
	for st := range a.Statements() {
		for _, q := range queriesOf(st) {
			d.sql(c, wordsOf(ir.Written(q)), ir.UsesOf(q))
		}
		if st.Call != nil {
			d.call(c, st.Call.Use, st.Call.Action)
		} else if st.EVM != nil && c.EVM != nil {
			d.solidity(c)
		}
	}
}

// solidity adds the code of a Solidity contract, and every action that it may call: only running the bytecode would show which it does.
func (d *Dependencies) solidity(c *ir.Contract) {
	if !d.add("the EVM code of contract "+c.Name, part{text: c.EVM.Module + c.EVM.Declarations}) {
		return
	}
	for _, target := range evm.Targets(c.EVM.Declarations) {
		if contract, action, other := strings.Cut(target, "."); other {
			d.call(c, &ir.Use{Contract: contract}, action)
		} else {
			d.call(c, nil, target)
		}
	}
}

// withoutNewColumns rewrites each INSERT … VALUES of one row with a list of columns, and leaves out the columns that the table got
// after the call was made. So an action that only fills a new column counts as unchanged.
func (d *Dependencies) withoutNewColumns(c *ir.Contract, w words) (out words) {
	made := contractNamed(d.signedFor, c.Name)
	for i := 0; i < len(w); i++ {
		out = append(out, w[i])
		if w.at(i-1) != "into" || c.Table(w[i]) == nil || made == nil || made.Table(w[i]) == nil {
			continue
		}
		columns, next := w.list(i + 1)
		if columns == nil {
			for _, column := range c.Table(w[i]).Columns {
				if !column.Generated {
					columns = append(columns, aergosql.Fold(column.Name))
				}
			}
		}
		values, end := w.list(next + 1)
		if w.at(next) != "values" || len(values) != len(columns) || w.at(end) == "," {
			continue
		}
		for j, column := range columns {
			if ir.ColumnIndex(made.Table(w[i]), column) >= 0 {
				out = append(out, column, "(", values[j], ")")
			}
		}
		i = end - 1
	}
	return out
}

// call adds an action that is run by CALL. Its arguments may be positional, so the order of its parameters matters.
func (d *Dependencies) call(c *ir.Contract, use *ir.Use, action string) {
	if use != nil {
		c = contractNamed(d.contracts, use.Contract)
	}
	if c == nil || c.Action(action) == nil {
		return
	}
	a := c.Action(action)
	for i, p := range a.Params {
		d.add(fmt.Sprintf("parameter %d of action %s.%s", i+1, c.Name, a.Name), part{text: fmt.Sprintf("%s %s %#v", p.Name, p.Type, p.Default)})
	}
	d.action(c, a)
}

// queriesOf returns the SQL of a statement, without that of inner statements.
func queriesOf(st *ir.Statement) []*ir.Query {
	list := []*ir.Query{st.Query}
	switch {
	case st.Require != nil:
		list = []*ir.Query{st.Require.Cond, st.Require.Else}
	case st.Let != nil:
		list[0] = st.Let.Value
	case st.If != nil:
		list[0] = st.If.Cond
	case st.For != nil:
		list[0] = st.For.Rows
	case st.Return != nil:
		list[0] = st.Return.Value
	case st.Emit != nil:
		list[0] = st.Emit.Values
	case st.Call != nil:
		list[0] = st.Call.Values
	case st.EVM != nil:
		list[0] = st.EVM.Values
	}
	return slices.DeleteFunc(list, func(q *ir.Query) bool { return q == nil })
}

// sql adds everything that statements name or fire. bound has the names that the binder has found in them, if it has seen them.
func (d *Dependencies) sql(c *ir.Contract, words words, bound []sqltype.Use) {
	named := words.names()
	for _, f := range c.Functions {
		if named[f.Name] {
			d.add("function "+c.Name+"."+f.Name, part{text: fmt.Sprint(f.Module, f.Script, f.Returns, ir.LinkageOf(f).Signature.Params)})
		}
	}
	for _, o := range c.Schema {
		switch name := o.Type + " " + c.Name + "." + o.Name; {
		case o.Type == "table" && named[aergosql.Fold(o.Name)]:
			if columns := boundColumns(bound, o.Name); columns != nil && !named["using"] && !named["natural"] {
				columns["*"], columns["into"] = named["*"], named["into"]
				d.table(c, o, words, columns)
			} else {
				d.table(c, o, words, named)
			}
		case o.Type == "view" && named[aergosql.Fold(o.Name)]:
			if d.add(name, part{text: sqltext.Canonical(ir.Declared(&o))}) {
				d.sql(c, wordsOf(ir.Declared(&o)), nil)
			}
		case named[aergosql.Fold(o.Table)] && ir.IsUnique(o) && (named["replace"] || named["ignore"] || named["conflict"]): // it decides which rows collide
			d.add(name, part{sqltext.Canonical(ir.Declared(&o)), c.Name, o.Table})
		}
	}
	for _, w := range writesIn(words) {
		d.write(c, w.table, w.event)
	}
}

// boundColumns returns the names of the columns of a table that the binder has found, or nil if it has not found the table.
func boundColumns(bound []sqltype.Use, table string) (named map[string]bool) {
	for _, u := range bound {
		if u.Table != nil && u.Table.Name == table {
			if named == nil {
				named = map[string]bool{}
			}
			named[aergosql.Fold(u.Column)] = true
		}
	}
	return named
}

// table adds the use of a table, with the definitions of its generated columns that the statements may read.
func (d *Dependencies) table(c *ir.Contract, o ir.Object, words words, named map[string]bool) {
	use := useOf(c, c.Table(o.Name), words, named)
	d.tables = append(d.tables, use)
	for i, column := range use.Columns {
		if column.Generated && use.columns[column.StoredAs()] {
			m := sqltext.NewEditor(c.Name, ir.Declared(&o))
			text := m.ColumnTexts(0, len(m.Tokens))[i]
			if d.add("column "+c.Name+"."+o.Name+"."+column.Name, part{text: sqltext.Canonical(text)}) {
				d.table(c, o, nil, wordsOf(text).names())
			}
		}
	}
}

// write adds the triggers and the actions of foreign keys that an event on a table fires.
func (d *Dependencies) write(c *ir.Contract, table, event string) {
	key := [3]string{c.Name, table, event}
	if d.written[key] {
		return
	}
	d.written[key] = true
	for _, o := range c.Schema {
		if o.Type != "trigger" || aergosql.Fold(o.Table) != table {
			continue
		}
		words := wordsOf(ir.Declared(&o))
		fires := slices.IndexFunc(words, func(w string) bool { return w == "insert" || w == "update" || w == "delete" })
		if words.at(fires) == event && d.add("trigger "+c.Name+"."+o.Name, part{sqltext.Canonical(ir.Declared(&o)), c.Name, o.Table}) {
			d.sql(c, words, nil)
		}
	}
	for _, child := range c.Tables {
		for _, k := range ir.ForeignKeys(child) {
			if aergosql.Fold(k.Parent) != table || event != "delete" || k.OnDelete == "RESTRICT" || k.OnDelete == "NO ACTION" {
				continue
			}
			d.add(fmt.Sprintf("the foreign key (%s) of table %s.%s", strings.Join(k.From, ", "), c.Name, child.Name), part{k.OnDelete, c.Name, child.Name})
			if k.OnDelete == "CASCADE" {
				d.write(c, aergosql.Fold(child.Name), "delete")
			} else {
				d.write(c, aergosql.Fold(child.Name), "update")
			}
		}
	}
}

// Difference names the first part that differs in a later version, or returns "". A part that only one version has is a
// difference if it is attached to a table of both versions. Otherwise the part that names it differs, or the call fails.
func (d *Dependencies) Difference(now *Dependencies) string {
	all := maps.Clone(d.parts)
	maps.Copy(all, now.parts)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		was, before := d.parts[name]
		is, after := now.parts[name]
		p := all[name]
		switch {
		case before && after && was.text != is.text:
			return name + " has changed"
		case !after && name == d.entry:
			return name + " does not exist here"
		case before == after || !d.has(p.contract, p.table) || !now.has(p.contract, p.table):
		case after:
			return name + " did not exist when the call was made"
		default:
			return name + " does not exist here"
		}
	}
	return ""
}

// has tells whether a contract has a table or view.
func (d *Dependencies) has(contract, table string) bool {
	c := contractNamed(d.contracts, contract)
	return c != nil && (c.Table(table) != nil || ir.FindObject(c, "view", table) != nil)
}

func withoutRequires(body []ir.Statement) (rest []ir.Statement) {
	for _, st := range body {
		switch {
		case st.Require != nil:
			continue
		case st.If != nil:
			st.If = &ir.If{Cond: st.If.Cond, Then: withoutRequires(st.If.Then), Else: withoutRequires(st.If.Else)}
		case st.For != nil:
			st.For = &ir.For{Row: st.For.Row, Rows: st.For.Rows, Body: withoutRequires(st.For.Body)}
		}
		rest = append(rest, st)
	}
	return rest
}
