package pgsession

import (
	"bytes"
	"unicode/utf8"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// statement implements [pgclient.Statement].
type statement struct {
	pgsql.Parsed
	session *session
	query   *query // the part that can have parameters, or nil
	branch  string // the procedure of aergo_branch that it calls
}

func (s *session) statementOf(p pgsql.Parsed) *statement {
	st := &statement{Parsed: p, session: s}
	call := p.GetCallStmt().GetFunccall()
	switch names := pgsql.Names(call.GetFuncname()); {
	case len(names) == 2 && names[0] == "aergo_branch":
		if st.branch = names[1]; len(call.Args) != 1 || call.Args[0].GetAConst().GetSval() == nil { // a literal needs no query
			st.query = &query{Parsed: p.Part(selectOf(call.Args...))}
		}
	case p.GetDeclareCursorStmt() != nil:
		st.query = &query{Parsed: p.Part(p.GetDeclareCursorStmt().Query)}
	case p.GetExplainStmt().GetQuery().GetSelectStmt() != nil:
		st.query = &query{Parsed: p.Part(p.GetExplainStmt().Query)}
	case p.HasData() && !pgschema.Handles(p):
		st.query = &query{Parsed: p}
	}
	return st
}

// selectOf returns the query for the values of some expressions.
func selectOf(values ...*ast.Node) *ast.Node {
	return &ast.Node{Node: &ast.Node_SelectStmt{SelectStmt: &ast.SelectStmt{Op: ast.SetOperation_SETOP_NONE, TargetList: slicesx.Map(values, func(n *ast.Node) *ast.Node {
		return &ast.Node{Node: &ast.Node_ResTarget{ResTarget: &ast.ResTarget{Val: n}}}
	})}}}
}

// nameOf returns a qualified name.
func nameOf(parts ...string) []*ast.Node {
	return slicesx.Map(parts, func(part string) *ast.Node {
		return &ast.Node{Node: &ast.Node_String_{String_: &ast.String{Sval: part}}}
	})
}

func (st *statement) String() string { return st.Text }

func (st *statement) Prepare(declared []uint32) (none pgclient.Signature, err error) {
	q := st.query
	if q == nil {
		if len(declared) > 0 {
			return none, pgvalue.Unsupported("a parameter in %s", pgsql.Feature(st.Node))
		}
		return pgclient.Signature{Varies: st.GetFetchStmt() != nil || st.GetExecuteStmt() != nil}, nil
	}
	q.params = declared
	if err := st.translate(); err != nil {
		return none, err
	}
	q.params = slicesx.Map(q.translated.Params, func(t *pgvalue.Type) uint32 { return t.OID })
	return pgclient.Signature{Params: q.params, OnlyReads: st.GetSelectStmt() != nil && !q.translated.Effects && q.translated.Plan == nil}, nil
}

// translate begins the work on the statement, and brings its query up to date.
func (st *statement) translate() error {
	if err := st.session.enter(); err != nil || st.query == nil {
		return err
	}
	return st.session.translate(st.query)
}

func (st *statement) Columns() ([]pgclient.Column, error) {
	switch s := st.session; {
	case st.branch != "":
		return pgclient.BranchColumns(st.branch), nil
	case st.query != nil && st.HasData():
		err := st.translate()
		return st.query.columns, err
	case st.query != nil && st.GetExplainStmt() != nil:
		return s.planColumns(), nil
	case st.GetVariableShowStmt() != nil:
		return pgclient.ColumnsOf(s.show(st.GetVariableShowStmt().Name))
	case st.GetFetchStmt() != nil && !st.GetFetchStmt().Ismove:
		if cursor, err := s.client.Cursor(st.GetFetchStmt().Portalname); err == nil { // otherwise Run reports the error
			return cursor.Columns, nil
		}
	case st.GetExecuteStmt() != nil:
		if p, _, err := s.prepared(st.GetExecuteStmt().Name); err == nil {
			return p.Announce()
		}
	}
	return nil, nil
}

func (st *statement) Decode(param int, data []byte, format int16) (any, error) {
	if t := st.query.translated.Params[param]; t.Schema != "" || t.IsAlias() { // its values change with the schema
		if err := st.translate(); err != nil {
			return nil, err
		}
	}
	return st.session.decode(st.query.translated.Params[param].Plain(), data, format)
}

func (st *statement) Run(args []any) (*pgclient.Result, error) {
	s := st.session
	if n := st.GetTransactionStmt(); n != nil {
		return s.control(n)
	} else if err := st.translate(); err != nil {
		return nil, err
	}
	s.batch.several = s.batch.several || s.client.More
	switch {
	case st.query == nil && st.branch != "":
		literal := st.GetCallStmt().Funccall.Args[0].GetAConst().GetSval().Sval
		return s.client.CallBranch(st.branch, pgclient.Rows("SELECT", nil, [][]any{{literal}}))
	case st.query == nil:
		return s.utility(st.Parsed)
	case st.GetDeclareCursorStmt() != nil:
		return s.declare(st.GetDeclareCursorStmt(), st.query, args)
	case st.GetExplainStmt() != nil:
		return s.explain(st.GetExplainStmt(), st.query, args)
	}
	a, _, err := s.run(st.query, args)
	if err != nil || st.branch == "" {
		return a, err
	}
	return s.client.CallBranch(st.branch, a)
}

// decode reads a value, where nil is NULL.
func (s *session) decode(t pgvalue.Sized, data []byte, format int16) (any, error) {
	switch {
	case data == nil:
		return nil, nil
	case format == pgclient.Binary:
		return t.Receive(bytes.Clone(data))
	case format != pgclient.Text:
		return nil, pgvalue.Errorf("22023", "unsupported format code: %d", format)
	case !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0:
		return nil, pgvalue.Errorf("22021", `invalid byte sequence for encoding "UTF8"`)
	}
	return pgsql.Input(s, t, string(data))
}

// describe returns a column as the protocol needs it.
func (s *session) describe(c pgsql.Column) pgclient.Column {
	column := pgclient.Column{Name: c.Name, Type: c.Type.OID, Size: c.Type.Type.Size, Modifier: c.Type.Modifier()}
	column.Table, column.Number = s.numbersOf(c.Origin)
	column.Encode = func(v any, format int16) ([]byte, error) {
		if format == pgclient.Binary {
			return c.Type.Send(v)
		}
		text, err := pgsql.Output(s, c.Type, v)
		return []byte(text), err
	}
	return column
}
