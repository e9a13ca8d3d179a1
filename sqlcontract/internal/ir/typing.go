package ir

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// typing has what the binder has found out about a query of dialect 2. It is zero in dialect 1.
type typing struct {
	Written string           // the SQL before the binder has rewritten it
	Results []sqltype.Column // nil if they are not known
	Takes   map[string]bool  // the parameters that may have a value of an extended type
	Into    sqlvalue.Type    // of a LET: the extended type of its variable, or Any
	Uses    []sqltype.Use    // with offsets in Contract.Source
}

// TypingOf returns the binder's record of a query.
func TypingOf(q *Query) *typing { return &q.typing }

// Written returns the SQL of a query as its author wrote it, except that an expression is a SELECT and :row.column is :row$column.
func Written(q *Query) string {
	if q.typing.Written != "" {
		return q.typing.Written
	}
	return q.SQL
}

// UsesOf returns the tables and columns that a query of dialect 2 names.
func UsesOf(q *Query) []sqltype.Use { return q.typing.Uses }

// ResultKind returns the kind of column i of a query if it has an extended type, and Any otherwise.
func ResultKind(q *Query, i int) sqlvalue.Kind {
	if r := q.typing.Results; i < len(r) && r[i].Type.Extended() {
		return r[i].Type.Kind()
	}
	return sqlvalue.Any
}

// TypeName returns the declared type of a result column that involves dialect 2, and "" for any other.
func TypeName(c sqltype.Column) string {
	if c.Declared == "" && c.Type.Extended() {
		return c.Type.Kind().String()
	}
	return c.Declared
}

// Declared returns the statement that creates an object, as the source has it.
func Declared(o *Object) string { return o.Statement() }

// Statement returns the statement that creates the object, as its author wrote it. In dialect 2, SQL is what SQLite gets instead.
func (o Object) Statement() string {
	if o.written != "" {
		return o.written
	}
	return o.SQL
}

// SetDeclared records the statement of an object whose SQL the compiler rewrites.
func SetDeclared(o *Object, written, tail string) { o.written, o.tail = written, tail }

// Tail returns what a source of dialect 2 has between Statement and its semicolon: comments and POSTGRESQL notes.
func (o Object) Tail() string { return o.tail }

// Identity describes a column whose values are generated keys.
type Identity struct {
	Always     bool // no statement may choose a value
	Start, Max int64
}

// IdentityOf returns how column i of a table generates keys, or nil if it does not.
func IdentityOf(t *Table, i int) *Identity { return t.Columns[i].filling.Identity }

// filling says how a column of dialect 2 gets a value that an INSERT leaves out.
type filling struct {
	SQL      string // of its DEFAULT, for SQLite; empty for NULL
	Computed string // its DEFAULT as it is written, unless that is a constant
	Identity *Identity
}

// HasComputedDefault tells whether an INSERT that leaves the column out computes its value, from an expression or as an identity.
func (c Column) HasComputedDefault() bool {
	return c.filling.Computed != "" || c.filling.Identity != nil
}

// FillingOf returns how a column gets its default.
func FillingOf(c *Column) *filling { return &c.filling }

// NextKeyFunction is the SQL function (table, column) that gives the next key of an identity column.
const NextKeyFunction = "aergo_next"

// Relation returns a table or view of a contract for the binder, or nil.
func Relation(c *Contract, name string) *sqltype.Table {
	if t := c.Table(name); t != nil {
		return TableRelation(c, t)
	}
	if v := FindObject(c, "view", name); v != nil {
		return &sqltype.Table{Schema: c.Name, Name: v.Name, Dialect: c.Dialect, View: Declared(v)}
	}
	return nil
}

// TableRelation is Relation for a table.
func TableRelation(c *Contract, t *Table) *sqltype.Table {
	r := &sqltype.Table{Schema: c.Name, Name: t.Name, Dialect: c.Dialect, Padded: t.DroppedSlots() != nil, Columns: make([]sqltype.Column, len(t.Columns))}
	for i, x := range t.Columns {
		id := x.filling.Identity
		r.Columns[i] = sqltype.Column{Name: x.Name, Type: sqltype.Named(x.Type), Generated: x.Generated, Default: x.filling.SQL, Identity: id != nil, Always: id != nil && id.Always,
			Supplied: x.storage.HasDefault, NotNull: x.NotNull || slices.Contains(t.Key, i)}
		if c.Dialect < 2 && x.Default != nil {
			r.Columns[i].Default = sqltype.Literal(x.Default)
		}
		if !IsBasicType(x.Type) {
			r.Columns[i].Declared = x.Type
		}
	}
	r.Key = slicesx.Map(t.Key, func(i int) sqltype.Column { return r.Columns[i] })
	return r
}

// TypedColumns returns parameters or the columns of a result for the binder.
func TypedColumns(params []Param) []sqltype.Column {
	return slicesx.Map(params, func(p Param) sqltype.Column { return sqltype.Column{Name: p.Name, Type: sqltype.Named(p.Type)} })
}

// ContextType returns the type of one of the ContextValues.
func ContextType(name string) sqltype.Type {
	switch name {
	case "@created", "@height", "@time":
		return sqltype.Integer
	}
	return sqltype.Text
}
