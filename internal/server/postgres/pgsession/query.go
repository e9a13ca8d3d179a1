package pgsession

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// query is a SELECT, INSERT, UPDATE, DELETE or CALL with its translation.
type query struct {
	pgsql.Parsed
	params []uint32 // the OIDs of its parameters, or 0 for each

	shape    pgsql.Shape // zero unless it is a whole script, and the session has had one like it
	unparsed bool        // its Node tells only the verb

	translated *pgsql.Statement
	classified sqlsession.Statement
	columns    []pgclient.Column
	validFor   environment
}

// environment is what a translation depends on.
type environment struct{ database, contracts, settings string }

// queryOf translates a statement that the session has written itself. params are the OIDs of its parameters, as in query.
func (s *session) queryOf(sql string, params ...uint32) (*query, error) {
	list, err := pgsql.Parse(sql)
	if err != nil {
		return nil, err
	}
	q := &query{Parsed: list[0], params: params}
	return q, s.translate(q)
}

// translate translates a query, unless its last translation is still valid.
func (s *session) translate(q *query) error {
	n, err := s.namespace()
	if err != nil {
		return err
	}
	now := environment{s.client.Database, n.ID, s.derived.id}
	if q.validFor == now {
		return nil
	}
	if filled, err := s.fill(q, now); filled || err != nil {
		return err
	} else if q.unparsed {
		list, err := pgsql.ParseFor(q.Text, s.client.Spend)
		if err != nil {
			return err
		}
		q.Parsed, q.unparsed = list[0], false
	}
	declared, err1 := s.declaredTypes(q.params)
	p, err2 := s.qualified(n, q.Parsed)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	t, err := pgsql.Translate(s, p, declared)
	if err != nil {
		return err
	} else if t.Verb != "SELECT" && len(t.Reads) > 0 && s.isPlain(t.Reads[0].Schema) {
		return pgvalue.Unsupported("this way to write a plain database")
	} else if q.classified, err = sqlsession.Parse(t.SQL); err != nil {
		return err
	}
	if q.translated, q.columns = t, nil; t.Columns != nil {
		q.columns = slicesx.Map(t.Columns, s.describe)
	}
	if !s.running.readsPast { // the name of a revision can come to mean other tables
		q.validFor = now
		s.remember(q, func() *pgsql.Template { return pgsql.NewTemplate(s, p, declared, q.shape, t) })
	}
	return nil
}

func (s *session) declaredTypes(oids []uint32) ([]*pgvalue.Type, error) {
	types := make([]*pgvalue.Type, len(oids))
	for i, oid := range oids {
		if oid == 0 || oid == pgvalue.Unknown.OID {
			continue
		} else if types[i] = s.typeWithOID(oid); types[i] == nil || types[i].Category == pgvalue.Pseudo {
			return nil, pgvalue.Unsupported("the type of parameter $%d, with the OID %d,", i+1, oid)
		}
	}
	return types, nil
}

// qualified gives a CALL the name of its contract.
func (s *session) qualified(n *namespace, p pgsql.Parsed) (pgsql.Parsed, error) {
	call := p.GetCallStmt().GetFunccall()
	if names := pgsql.Names(call.GetFuncname()); len(names) == 2 && n.contract(names[0]) != nil && n.contract(names[0]).Action(names[1]) == nil {
		return p, pgclient.NewError("42883", "procedure "+strings.Join(names, ".")+" does not exist", "To list the actions: aergo contract show "+names[0])
	} else if len(names) != 1 {
		return p, nil
	}
	_, action := pgsql.Qualified(call.Funcname)
	contract, err := s.contractOfAction(n, action)
	call = &ast.FuncCall{Funcname: nameOf(contract, action), Args: call.Args, FuncVariadic: call.FuncVariadic}
	return p.Part(&ast.Node{Node: &ast.Node_CallStmt{CallStmt: &ast.CallStmt{Funccall: call}}}), err
}

// run runs a translated query with the values of its parameters. It also returns the number of written rows.
func (s *session) run(q *query, cells []any) (a *pgclient.Result, written int, err error) {
	t := q.translated
	if s.running.Statement, s.batch.queried = t, true; len(cells) < len(t.Params) {
		return nil, 0, pgvalue.Errorf("42P02", "there is no parameter $%d", len(t.Params))
	}
	if t.Plan != nil {
		return s.runPlan(q, cells)
	}
	effects := t.Effects && t.UsesSession()
	limited := s.client.Timeouts.Statement+s.client.Timeouts.Lock > 0 // nothing ends a call that has been submitted
	if effects && t.Verb != "CALL" || t.Distinct > 0 || q.classified.Kind == sqlsession.Write && (limited || t.UsesSession()) {
		err = s.atomic()
	}
	if err == nil && effects {
		err = s.sequences.Before()
	}
	if err == nil {
		a, written, err = s.start(q, cells)
	}
	if err == nil && (effects || t.Distinct > 0) {
		a, err = s.finish(a, t)
	}
	if err == nil && effects {
		err = s.sequences.After()
	}
	if err == nil && t.Verb != "SELECT" {
		err = s.batch.timing.Check(s)
	}
	return a, written, err
}

// start hands a query to the session's own database or to the ledger.
func (s *session) start(q *query, cells []any) (a *pgclient.Result, written int, err error) {
	t, c := q.translated, s.client
	ctx, args, err := t.Bind(sqltype.WithNow(c.Context(), s.now()), cells)
	if err != nil {
		return nil, 0, err
	}
	if t.Local {
		rows, err := s.catalog.Query(ctx, t, args, s.now())
		if err != nil {
			return nil, 0, err
		}
		return &pgclient.Result{Tag: t.Verb, Count: true, Columns: q.columns, Next: rows.Next, Close: func() { _ = rows.Close() }}, 0, nil
	}
	res, err := c.SQL.Run(ctx, c.Target(), q.classified, args...)
	if err != nil {
		return nil, 0, s.explainWrite(q, cells, err)
	}
	if res.Inserted && t.Verb == "INSERT" && !t.ChoosesKeys {
		s.sequences.Inserted(t.Reads[0], res.LastInsertID)
	}
	if !res.Submitted { // only the steps of a transaction need the number
		written, _ = res.RowsAffected() // which knows it
	}
	a, err = c.ResultOf(t.Verb, q.columns, res)
	return a, written, err
}

// finish runs a statement to its end, and checks [pgsql.Statement.Distinct].
func (s *session) finish(a *pgclient.Result, t *pgsql.Statement) (*pgclient.Result, error) {
	rows, err := s.collect(a)
	seen := map[string]bool{}
	for i := 0; t.Distinct > 0 && i < len(rows); i++ {
		key := fmt.Sprintf("%q", slicesx.Map(rows[i][len(t.Columns):], func(v any) string { return fmt.Sprint(v) }))
		if seen[key] {
			return nil, pgsql.ErrAffectedTwice
		}
		seen[key] = true
	}
	if a.Columns == nil && a.Count {
		return pgclient.Tag(fmt.Sprint(a.Tag, " ", len(rows))), err
	}
	whole := pgclient.Rows(a.Tag, a.Columns, rows)
	whole.Count = a.Count
	return whole, err
}

// maxCollected is the size of a result that is held in memory, in bytes.
const maxCollected = 64 << 20

// collect reads and closes a result.
func (s *session) collect(a *pgclient.Result) (rows [][]any, err error) {
	defer a.Close()
	for size := 0; size <= maxCollected; {
		row, err := a.Next()
		if row == nil || err != nil {
			return rows, err
		}
		bytes := membudget.OfValues(row)
		if err := s.client.Spend(bytes); err != nil {
			return nil, err
		}
		rows, size = append(rows, row), size+bytes
	}
	return nil, pgvalue.Errorf("54000", "a statement with side effects can return at most %d bytes", maxCollected)
}
