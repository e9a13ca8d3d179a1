package facts

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// anyManner is the manner of SQL that the binder cannot read.
const anyManner = sqltype.Sets | sqltype.Derives | sqltype.Adds | sqltype.Computes

// A Program has what the compiler knows about the writes of a call, and of the triggers of its contract.
type Program struct {
	Contract *sqlcontract.Contract

	own, triggers   sqltype.Writes // nil if they are unknown
	hasUnboundCalls bool           // its ad-hoc statements call actions, whose writes own lacks
}

// Programs is a cache of programs.
type Programs map[programName]*Program

type programName struct {
	contract *sqlcontract.Contract
	action   string
}

// Of returns the program of an action or of ad-hoc statements. For an empty action, it has only the triggers.
func (cache Programs) Of(c *sqlcontract.Contract, action string) *Program {
	name := programName{c, action}
	if p := cache[name]; p != nil {
		return p
	}
	p := &Program{Contract: c, own: sqltype.Writes{}}
	if action == "" {
		p.triggers = bind(c, triggersOf(c))
	} else {
		p.triggers = cache.Of(c, "").triggers
		p.own = bind(c, statementsOf(c, action, map[string]bool{}))
		p.hasUnboundCalls = sqlcontract.IsTyped(action) && sqltype.UsageOf(action).Calls
	}
	cache[name] = p
	return p
}

func triggersOf(c *sqlcontract.Contract) (texts []string) {
	for _, o := range c.Schema {
		if o.Type == "trigger" {
			texts = append(texts, o.Statement())
		}
	}
	return texts
}

// statementsOf returns the SQL of an action, and of those actions of its contract that it calls.
func statementsOf(c *sqlcontract.Contract, action string, visited map[string]bool) (texts []string) {
	if sqlcontract.IsTyped(action) && action != sqlcontract.RowChanges {
		return []string{action}
	}
	a := c.Action(action)
	if a == nil || visited[action] {
		return nil
	}
	visited[action] = true
	for st := range a.Statements() {
		if st.Query != nil && !st.Query.ReadOnly {
			texts = append(texts, st.Query.SQL)
		}
		if st.Call != nil && st.Call.Use == nil {
			texts = append(texts, statementsOf(c, st.Call.Action, visited)...)
		}
	}
	return texts
}

// bind returns the writes of some texts together, or nil if the binder cannot read one of them, or one writes to a view.
func bind(c *sqlcontract.Contract, texts []string) sqltype.Writes {
	all := sqltype.Writes{}
	for _, sql := range texts {
		writes, err := sqltype.WritesOf(sql, schema{c})
		if err != nil {
			return nil
		}
		for table, columns := range writes {
			if isView := c.Table(table) == nil; isView {
				return nil
			}
			for column, manner := range all[table] {
				columns[column] |= manner
			}
			all[table] = columns
		}
	}
	return all
}

// schema gives the binder the names of a contract's columns.
type schema struct{ contract *sqlcontract.Contract }

func (s schema) Table(_, name, _ string) *sqltype.Table {
	t := s.contract.Table(name)
	if t == nil {
		return nil
	}
	bound := &sqltype.Table{Name: t.Name}
	for _, column := range t.Columns {
		bound.Columns = append(bound.Columns, sqltype.Column{Name: column.Name, Generated: column.Generated})
	}
	return bound
}

func (schema) Routine(_, _ string) *sqltype.Routine { return nil }

// Manner returns the ways in which the call's own statements assign a column.
func (p *Program) Manner(table, column string) sqltype.Manner { return mannerIn(p.own, table, column) }

// TriggerManner returns the ways in which any triggers of the contract assign a column.
func (p *Program) TriggerManner(table, column string) sqltype.Manner {
	return mannerIn(p.triggers, table, column)
}

func mannerIn(writes sqltype.Writes, table, column string) sqltype.Manner {
	if writes == nil {
		return anyManner
	}
	return writes[aergosql.Fold(table)][aergosql.Fold(column)]
}

// NamesTable tells whether the call's own statements are known to write a table.
func (p *Program) NamesTable(t *sqlcontract.Table) bool { return p.own[aergosql.Fold(t.Name)] != nil }

// TriggersWrite tells whether a trigger may write a table.
func (p *Program) TriggersWrite(t *sqlcontract.Table) bool {
	return p.triggers == nil || p.triggers[aergosql.Fold(t.Name)] != nil
}

// MayMoveRows tells whether the call may change the key of any row.
func (p *Program) MayMoveRows() bool { return slices.ContainsFunc(p.Contract.Tables, p.mayMove) }

func (p *Program) mayMove(t *sqlcontract.Table) bool {
	return p.mayAssign(t, t.KeyNames(), map[*sqlcontract.Table]bool{})
}

// mayAssign tells whether a statement, a trigger or a foreign-key action may assign one of some columns.
func (p *Program) mayAssign(t *sqlcontract.Table, columns []string, visited map[*sqlcontract.Table]bool) bool {
	isWanted := map[string]bool{}
	for _, name := range columns {
		if p.Manner(t.Name, name)|p.TriggerManner(t.Name, name) != 0 {
			return true
		}
		isWanted[aergosql.Fold(name)] = true
	}

	visited[t] = true
	for _, k := range sqlcontract.ForeignKeys(t) {
		parent := p.Contract.Table(k.Parent)
		sharesColumn := slices.ContainsFunc(k.From, func(name string) bool { return isWanted[aergosql.Fold(name)] })
		if sharesColumn && parent != nil && !visited[parent] && p.mayAssign(parent, k.To, visited) {
			return true
		}
	}
	return false
}

// NeedsLog tells whether the change list of a call may hide an indirect write or a changed key.
func (p *Program) NeedsLog(list []sqlcontract.RowChange) (bool, error) {
	tables, err := p.byTable(list)
	if err != nil {
		return false, err
	}
	mayFire := p.mayFire(tables)
	for t, changes := range tables {
		if mayFire && p.TriggersWrite(t) {
			return true, nil
		}
		if len(list) == 1 || !slices.ContainsFunc(changes, hasOld) {
			continue
		}
		if len(changes) > 1 && p.mayMove(t) || p.mayCascadeTo(t, tables) {
			return true, nil
		}
	}
	return false, nil
}

// mayFire tells whether a call that has changed some tables may have fired a trigger.
func (p *Program) mayFire(changed map[*sqlcontract.Table][]sqlcontract.RowChange) bool {
	return slices.ContainsFunc(p.Contract.Schema, func(o sqlcontract.Object) bool {
		isNamed := p.own == nil || p.own[aergosql.Fold(o.Table)] != nil
		return o.Type == "trigger" && (isNamed || changed[p.Contract.Table(o.Table)] != nil)
	})
}

// mayCascadeTo tells whether the changes of a parent may have changed a table.
func (p *Program) mayCascadeTo(t *sqlcontract.Table, tables map[*sqlcontract.Table][]sqlcontract.RowChange) bool {
	return slices.ContainsFunc(sqlcontract.ForeignKeys(t), func(k sqlcontract.ForeignKey) bool {
		return slices.ContainsFunc(tables[p.Contract.Table(k.Parent)], hasOld)
	})
}

func hasOld(c sqlcontract.RowChange) bool { return len(c.Old) > 0 }

// byTable groups the changes of the program's contract.
func (p *Program) byTable(list []sqlcontract.RowChange) (map[*sqlcontract.Table][]sqlcontract.RowChange, error) {
	tables := map[*sqlcontract.Table][]sqlcontract.RowChange{}
	for _, change := range list {
		contract, name, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return nil, err
		}
		if t := p.Contract.TableStoredAs(name); t != nil && contract == p.Contract.Name {
			tables[t] = append(tables[t], change)
		}
	}
	return tables, nil
}
