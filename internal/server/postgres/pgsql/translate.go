package pgsql

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Statement is a translated query, write or call. It stays valid while the Catalog gives the same answers.
type Statement struct {
	SQL         string
	Verb        string          // SELECT, INSERT, UPDATE, DELETE or CALL
	Params      []*pgvalue.Type // of $1, $2, …
	Columns     []Column        // nil if it returns no rows; a row of SQL may have more values
	Reads       []*Relation     // also the one that it writes
	Local       bool            // it needs nothing of the ledger, so the session's own database runs it
	Effects     bool            // it calls a function such as nextval, so it must run only once, and only when the client says so
	Extension   bool            // it calls a function that PostgreSQL lacks
	ChoosesKeys bool            // it gives values to a column whose keys the ledger generates
	// Distinct is the number of values after Columns that identify a written row. If two rows have the same, the statement must be undone, and
	// fail with ErrAffectedTwice.
	Distinct int
	// Plan is set if the statement has writes inside WITH. Then it has no SQL, and its steps run in its place.
	Plan *Plan

	args     []int         // for ?1, ?2, …: the index in Params
	literals []any         // the further arguments, see Template.UseArguments
	required map[int]error // by index in Params: the error for NULL
	calls    []sessionCall
}

// ErrAffectedTwice is explained at Statement.Distinct.
var ErrAffectedTwice = pgvalue.Errorf("21000", "ON CONFLICT DO UPDATE command cannot affect row a second time")

// sessionCall is a call of a function that the session runs.
type sessionCall struct {
	*pgvalue.Func
	types []pgvalue.Sized
}

// Bind returns the context and the arguments with which SQL runs. cells are the values of Params.
func (s *Statement) Bind(ctx context.Context, cells []any) (context.Context, []any, error) {
	args := make([]any, len(s.args), len(s.args)+len(s.literals))
	for i, at := range s.args {
		if args[i] = argument(cells[at]); args[i] == nil && s.required[at] != nil {
			return nil, nil, s.required[at]
		}
	}
	return pgvalue.WithSession(ctx, s.call), append(args, s.literals...), nil
}

// argument returns a cell in a form that every dialect takes. The statement casts it.
func argument(cell any) any {
	switch v := cell.(type) {
	case bool:
		return map[bool]int64{true: 1}[v]
	case float64, decimal.Decimal:
		return sqlvalue.CellText(v)
	}
	return cell
}

func (s *Statement) call(args []any) (any, error) {
	f, args := s.calls[args[0].(int64)], slices.Clone(args[1:])
	for i, v := range args {
		if args[i] = f.types[i].Kind.Result(v); v == nil && !f.Lax {
			return nil, nil
		}
	}
	return f.Call(f.types, args)
}

// translator translates one statement. Its methods panic with a failure, which run recovers.
type translator struct {
	Statement
	catalog   Catalog
	revisions map[int32]string
	stored    string // the place of an expression that a contract stores, or ""

	top topWith // zero unless the statement has writes inside WITH

	open  map[*ast.A_Const]int // see openLiterals; nil unless it makes a Template
	holes []*hole

	aliases    map[string]int          // how often each name of a table was given out
	refs       []*expr                 // the columns that were named so far
	subqueries map[*ast.SubLink]string // the names of their first columns
	pasts      int                     // counts the tables with AS OF
	ledger     bool                    // it needs the ledger
	locks      bool                    // it has FOR UPDATE
	effects    int                     // counts the calls with effects
	folding    error                   // the first from computing a constant; it fails the statement even if there are no rows
	depth      int
	budget     int                   // of bytes that expressions may still have
	spend      func(bytes int) error // see Parsed
}

type failure struct{ error }

const (
	maxDepth  = 1000
	maxParams = 65535
	maxBytes  = 256 << 20 // of all expressions together, each with those inside it
)

func run(c Catalog, fn func(*translator)) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.error
		default:
			panic(p)
		}
	}()
	fn(&translator{catalog: c, aliases: map[string]int{}, subqueries: map[*ast.SubLink]string{}, budget: maxBytes, Statement: Statement{required: map[int]error{}}})
	return nil
}

func check(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func errorf(state, format string, args ...any) failure {
	return failure{pgvalue.Errorf(state, format, args...)}
}

func unsupported(feature string, args ...any) failure {
	return failure{pgvalue.Unsupported(feature, args...)}
}

// refuseIf refuses a feature that the statement uses.
func refuseIf(used bool, feature string) {
	if used {
		panic(unsupported("%s", feature))
	}
}

// enter counts a level of nesting, and returns the function that leaves it.
func (t *translator) enter() func() {
	if t.depth++; t.depth > maxDepth {
		check(errTooComplex)
	}
	t.charge(0)
	return func() { t.depth-- }
}

// charge counts memory of the translation, and stops it if the client has cancelled the statement or has no more memory.
func (t *translator) charge(bytes int) {
	if t.spend != nil {
		check(t.spend(bytes))
	}
}

// HasData reports whether a statement is one for Translate.
func (p Parsed) HasData() bool {
	return p.GetSelectStmt() != nil || p.GetInsertStmt() != nil || p.GetUpdateStmt() != nil || p.GetDeleteStmt() != nil || p.GetCallStmt() != nil
}

// Translate translates a SELECT, INSERT, UPDATE, DELETE or CALL. declared has the types that the client has chosen for parameters, or nil for each.
func Translate(c Catalog, p Parsed, declared []*pgvalue.Type) (s *Statement, err error) {
	err = run(c, func(t *translator) { s = t.translate(p, declared) })
	return s, err
}

func (t *translator) translate(p Parsed, declared []*pgvalue.Type) *Statement {
	t.Params, t.revisions, t.spend = slices.Clone(declared), p.revisions, p.spend
	if with := withOf(p.Node); hasWrites(with) {
		t.Statement = t.statementWithWrites(p.Node, with)
	} else {
		t.numberArguments(t.statement(p.Node))
		t.Local = t.isLocal()
	}
	if t.pasts < len(t.revisions) {
		check(errMisplacedAsOf)
	}
	if i := slices.Index(t.Params, nil); i >= 0 {
		panic(errorf("42P18", "could not determine data type of parameter $%d", i+1))
	}
	check(t.folding)
	t.Effects = t.effects > 0
	return new(t.Statement)
}

// isLocal reports whether the session's own database can run what has been translated.
func (t *translator) isLocal() bool {
	refuseIf(t.ledger && slices.ContainsFunc(t.Reads, func(r *Relation) bool { return r.Local }), "a statement on both system catalogs and tables")
	return !t.ledger
}

func (t *translator) statement(n *ast.Node) string {
	if w := t.write(n); w != nil {
		return w.statement()
	}
	switch n := n.Node.(type) {
	case *ast.Node_SelectStmt:
		q := t.closed(t.query(n.SelectStmt, t.top.scope))
		t.Verb, t.Columns = "SELECT", q.columns()
		if t.locks && !t.ledger {
			return sqltype.LockingOf(q.sql()).SQL
		}
		return q.sql()
	case *ast.Node_CallStmt:
		return t.action(n.CallStmt.Funccall)
	}
	panic(unsupported("%s", Feature(n)))
}

// numberArguments sets SQL. It numbers the parameters without gaps, because the ledger refuses an unused argument.
func (s *Statement) numberArguments(sql string) {
	if s.SQL = sql; len(s.Params) == 0 {
		return
	}
	var out strings.Builder
	numbers, at := map[int]int{}, 0
	for _, token := range aergosql.Split(sql) {
		if sql[token.Start] != '?' {
			continue
		}
		n := must(strconv.Atoi(sql[token.Start+1 : token.End]))
		if numbers[n] == 0 {
			s.args = append(s.args, n-1)
			numbers[n] = len(s.args)
		}
		out.WriteString(sql[at:token.Start+1] + strconv.Itoa(numbers[n]))
		at = token.End
	}
	s.SQL = out.String() + sql[at:]
}

// Expression is a translated expression of a table's definition.
type Expression struct {
	SQL       string
	Type      pgvalue.Sized
	Constant  bool
	Value     any      // if it is constant
	Columns   []string // those that it names
	Session   bool     // only a session can compute it, so a contract cannot have it
	Extension bool     // it calls a function that PostgreSQL lacks
	Collation string   // as in Column
}

// TranslateExpression translates an expression at a place such as "check constraints". It sees the columns of row, and is assigned to into. Both may be nil.
func TranslateExpression(c Catalog, n *ast.Node, place string, row *Relation, into *Column) (x Expression, err error) {
	err = run(c, func(t *translator) {
		in := &scope{clause: place, bare: true}
		if t.stored = place; row != nil {
			in.add(t.rangeOf(row, nil, in))
		}
		e := t.expr(n, in)
		if into != nil {
			e = t.assign(e, into)
		}
		if e = t.known(e); len(t.Params) > 0 {
			panic(errorf("42P02", "there is no parameter $%d", len(t.Params)))
		}
		x = Expression{e.sql, e.Sized, e.constant, e.cell, slicesx.Map(t.refs, func(e *expr) string { return e.column.Name }), len(t.calls) > 0, t.ledger, e.collation.name}
	})
	return x, err
}

// UsesSession reports whether only a session can run the statement, so that a view cannot have it.
func (s *Statement) UsesSession() bool { return len(s.calls) > 0 }

// TypeOf resolves the name of a type.
func TypeOf(c Catalog, n *ast.TypeName) (pgvalue.Sized, error) {
	schema, name := Qualified(n.Names)
	builtIn := schema == "" || schema == "pg_catalog"
	t := pgvalue.Named(name)
	if t == nil || !builtIn {
		t = c.Enum(schema, name)
	}
	if t == nil {
		if r, _ := c.Relation(schema, name, ""); r == nil && schema != "information_schema" && !(builtIn && pgvalue.HasType(name)) {
			return pgvalue.Sized{}, pgvalue.Errorf("42704", "type %q does not exist", name)
		}
	} else if n.ArrayBounds != nil {
		t, name = t.Array, name+"[]"
	}
	if t == nil || t.Category == pgvalue.Pseudo || n.Setof || n.PctType {
		return pgvalue.Sized{}, pgvalue.Unsupported("the type %s", name)
	}
	var numbers []int
	for _, m := range n.Typmods {
		if m.GetAConst().GetIval() == nil {
			return pgvalue.Sized{}, pgvalue.Unsupported("a type modifier that is no integer")
		}
		numbers = append(numbers, int(m.GetAConst().GetIval().Ival))
	}
	return t.With(numbers...)
}
