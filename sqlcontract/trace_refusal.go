package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/probe"
)

// Refusal explains a failed transaction for people, from the state at the moment of the failure. It
// is made on the reader's own machine and is not part of the receipt. It leaves out everything
// uncertain.
type Refusal struct {
	Code, Text string // as in the receipt

	Contract string
	Action   string // empty if no action caused the failure
	Line     int    // line in the contract's source, from 1; 0 if no line caused the failure
	Excerpt  string // that line, and a second line with a caret under the place
	Rule     string // the violated rule: "CHECK (stock >= 0)", "sell(:sku TEXT, :n INTEGER)"

	Values []NamedValue // parameters and variables of the statement
	Looked []Looked     // rows that the statement read
	Notes  []string     // sentences

	// For AG0402, who may run the action:
	Owner     objectstore.Account
	Roles     []string
	Grantable string // one of Roles that the owner may grant; empty: none
	Caller    string // contract that called the action; empty: the signer did
}

// NamedValue is a variable with its name in the source: ":n", ":row.id", "@caller".
type NamedValue struct {
	Name  string
	Value any // a cell
}

// Looked has some rows of one table or join.
type Looked struct {
	Title   string // "item", "item would become"
	Columns []string
	Rows    [][]any // empty: no row matched
	More    bool    // there are more rows
}

// String formats the refusal for a terminal, without code and text. It does not escape control
// characters in the contract's texts.
func (r Refusal) String() string {
	var lines []string
	if r.Excerpt != "" {
		lines = append(lines, r.Excerpt)
	}
	if r.Rule != "" {
		lines = append(lines, r.Rule)
	}
	if len(r.Values) > 0 {
		parts := slicesx.Map(r.Values, func(v NamedValue) string { return v.Name + " = " + ir.ShowValue(v.Value) })
		lines = append(lines, "with "+strings.Join(parts, ", "))
	}
	for _, l := range r.Looked {
		lines = append(lines, l.lines()...)
	}
	return strings.Join(append(lines, r.Notes...), "\n")
}

func (l Looked) lines() []string {
	if len(l.Rows) == 0 {
		return []string{l.Title + ": no row matched"}
	}
	var lines []string
	for _, row := range l.Rows {
		parts := make([]string, len(row))
		for i, v := range row {
			parts[i] = l.Columns[i] + "=" + ir.ShowValue(v)
		}
		lines = append(lines, l.Title+": "+strings.Join(parts, " "))
	}
	if l.More {
		lines = append(lines, l.Title+": and more")
	}
	return lines
}

// Refusal explains a failed step. It reads the rows of that moment, so call it inside the observer,
// for the first step that has a Code.
func (s Step) Refusal() Refusal {
	f := Refusal{Code: s.Code, Text: s.Text}
	r := s.run
	if r == nil || r.contract == nil {
		return f
	}
	c := r.contract.contract
	if s.Contract != nil {
		c = s.Contract
	}
	f.Contract = c.Name
	if s.Action != nil {
		f.Action = s.Action.Name
	}
	if s.Statement != nil {
		f.place(c, s.Statement.Offset)
	}
	if c != r.contract.contract || r.db == nil {
		return f // another contract failed: do not show its rows
	}
	l := inspector{run: r, contract: c}
	switch {
	case s.Statement == nil:
		f.outside(l)
	case s.Statement.Call != nil:
		f.called(l, s.Statement.Call)
	case s.Statement.Require != nil && s.Code == fault.RequireFailed:
		q := s.Statement.Require.Cond
		f.place(c, q.Offset)
		looked, values := l.subqueries(ir.Written(q))
		f.Looked, f.Values = looked, append(l.values(q), values...)
	case probe.MainQuery(s.Statement) != nil && s.Code != fault.OutOfGas:
		q := probe.MainQuery(s.Statement)
		f.Values = l.values(q)
		f.constraint(l, q)
	}
	return f
}

// place sets the line and excerpt for an offset in the source.
func (f *Refusal) place(c *Contract, off int) {
	s := aergosql.PlainText(c.Name, c.Source)
	if ir.CompilationOf(c).AdhocOffset > 0 && off >= ir.CompilationOf(c).AdhocOffset {
		s, off = aergosql.PlainText(c.Name, c.Source[ir.CompilationOf(c).AdhocOffset:]), off-ir.CompilationOf(c).AdhocOffset
	}
	f.Line, _ = s.At(off)
	f.Excerpt = s.Excerpt(off)
}

// constraint explains the constraint that a statement violated.
func (f *Refusal) constraint(l inspector, q *Query) {
	w, written := probe.ParseWrite(l.contract, ir.Written(q))
	switch f.Code {
	case fault.CheckViolation:
		t, check, off := probe.FindCheck(l.contract, f.Text)
		if t == nil {
			return
		}
		f.Notes = append(f.Notes, fmt.Sprintf("line %d violates it: %s", f.Line, probe.AbbreviatedSQL(q)))
		f.place(l.contract, off)
		if written && w.Table == t {
			f.Looked = l.found(t.Name+" would have", w.Breaks(check))
		}
	case fault.UniqueViolation:
		table, columns := probe.KeyNames(f.Text)
		if table == "" {
			return
		}
		f.Rule = table + " has one row for each " + strings.Join(columns, ", ")
		if written && w.Table.Name == table {
			f.Looked = l.found(table+" has", w.Taken(columns))
		}
	case fault.NotNullViolation:
		f.Rule = f.Text + " is NOT NULL"
		if name, column, _ := strings.Cut(f.Text, "."); written && w.Table.Name == name && len(w.Table.Key) == 1 {
			if key := w.Table.Columns[w.Table.Key[0]]; key.Name == column && key.Type == "INTEGER" && l.contract.Dialect > 1 {
				f.Notes = append(f.Notes, "this key is not generated: give a number, or declare the column GENERATED BY DEFAULT AS IDENTITY")
			} else if key.Name == column && key.Type == "INTEGER" {
				f.Notes = append(f.Notes, "keys are not generated automatically, because two branches would generate the same numbers: give a number, or use a TEXT key and @txid")
			}
		}
	case fault.ForeignKeyViolation:
		if written {
			f.foreignKeys(l, w)
		}
	}
}

// outside explains a failure outside the statements.
func (f *Refusal) outside(l inspector) {
	r := l.run
	switch f.Code {
	case fault.CallerNotAllowed:
		f.Owner = r.contract.owner
		if IsTyped(r.called) {
			f.adhocPermission(l.contract)
		} else if a := l.contract.Action(r.called); a != nil {
			f.Action = a.Name
			f.Line = a.Line
			f.permission(l.contract, a)
		}
	case fault.ArgumentMismatch:
		if a := l.contract.Action(r.called); a != nil {
			f.Action = a.Name
			f.Rule = probe.ActionSignature(a)
			f.argument(r, a)
		}
	case fault.ForeignKeyViolation:
		f.dangling(l)
	case fault.InvariantViolation:
		f.invariant(l)
	case fault.DeployBreaksConstraint:
		f.stored(l)
	}
}

// called explains a CALL that failed before its action ran.
func (f *Refusal) called(l inspector, k *Call) {
	f.place(l.contract, k.Offset)
	if k.Values != nil {
		f.Values = l.values(k.Values)
	}
	d := l.run.contract
	if k.Use != nil {
		var err error
		if d, err = l.run.find(k.Use.Contract); err != nil || d == nil {
			return
		}
	}
	a := d.contract.Action(k.Action)
	if a == nil {
		return
	}
	switch f.Code {
	case fault.CallerNotAllowed:
		f.Contract, f.Action, f.Owner = d.contract.Name, a.Name, d.owner
		f.permission(d.contract, a)
		if k.Use != nil {
			f.Caller = l.contract.Name
			f.Notes = append(f.Notes, "the contract "+f.Caller+" called the action, so the rights of this contract apply, not those of the signer")
		}
	case fault.ArgumentMismatch:
		f.Rule = d.contract.Name + "." + probe.ActionSignature(a)
	}
}

// grantableRole returns the first of the roles that the owner may grant, or "".
func grantableRole(c *Contract, roles []string) string {
	return slicesx.Find(roles, func(role string) bool { return c.OwnerMay(ir.RightGrant + role) })
}

// adhocPermission says who may write with ad-hoc statements.
func (f *Refusal) adhocPermission(c *Contract) {
	switch {
	case !c.OwnerMay(ir.RightWrite):
		f.Notes = append(f.Notes, "the contract says OWNER MAY NOT (WRITE), so only its actions write rows, whoever calls them")
	case len(c.Writers) == 0:
		f.Notes = append(f.Notes, "only the owner of "+c.Name+" can write with SQL; everybody else calls its actions",
			"to let others write, the owner adds the line ROLE (clerk) MAY WRITE; to the contract, deploys it, and grants the role: aergo grant clerk --contract "+c.Name+" --to WHO")
	default:
		f.Roles, f.Grantable = c.Writers, grantableRole(c, c.Writers)
		f.Notes = append(f.Notes, "to write with SQL, an account must have the role "+strings.Join(c.Writers, " or ")+" of "+c.Name+", or own the contract")
	}
}

func (f *Refusal) permission(c *Contract, a *Action) {
	switch {
	case a.Constructor:
		f.Notes = append(f.Notes, a.Name+" is the CONSTRUCTOR, which runs at the deploy and cannot be called")
	case a.Visibility == Owner:
		f.Notes = append(f.Notes, a.Name+" can only be called by the owner of "+f.Contract)
	case a.Visibility == Role:
		f.Roles = slices.Clone(a.Roles)
		note := a.Name + " needs the role " + strings.Join(a.Roles, " or ") + " of " + f.Contract
		if f.Grantable = grantableRole(c, a.Roles); f.Grantable != "" {
			note += "; the owner can call it, too"
		} else {
			note += "; the contract says OWNER MAY NOT (GRANT " + a.Roles[0] + "), so only those who have the role already can call it"
		}
		f.Notes = append(f.Notes, note)
	case a.Visibility == Private:
		f.Notes = append(f.Notes, a.Name+" is PRIVATE: only other actions of "+f.Contract+" can call it")
	}
}

// argument says why the argument in Text is wrong.
func (f *Refusal) argument(r *run, a *Action) {
	v, given := r.args[f.Text]
	for _, p := range a.Params {
		switch {
		case p.Name != f.Text:
			continue
		case !given:
			f.Notes = append(f.Notes, "the argument "+p.Name+" is missing")
		default:
			f.Notes = append(f.Notes, "the argument "+p.Name+" is "+ir.ShowValue(v)+", which is not "+p.Declared())
		}
		return
	}
	f.Notes = append(f.Notes, "there is no argument "+f.Text)
}

// outOfGas names the statement that used the most gas.
func (f *Refusal) outOfGas(r *Report) {
	var most *Line
	var sum uint64
	for i := range r.Lines {
		l := &r.Lines[i]
		if sum += l.Gas + l.Work; most == nil || l.Gas+l.Work > most.Gas+most.Work {
			most = l
		}
	}
	if most == nil || sum == 0 {
		return
	}
	runs := "once"
	if most.Runs > 1 {
		runs = fmt.Sprintf("%d times", most.Runs)
	}
	f.Notes = append(f.Notes, fmt.Sprintf("line %d of %s used most, %d%% of the gas of all statements; it ran %s: %s",
		most.Line, most.Contract, (most.Gas+most.Work)*100/sum, runs, most.Text))
}
