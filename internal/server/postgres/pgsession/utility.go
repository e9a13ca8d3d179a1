package pgsession

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// utility runs a statement without parameters.
func (s *session) utility(p pgsql.Parsed) (*pgclient.Result, error) {
	switch n := p.Node.Node.(type) {
	case *ast.Node_VariableSetStmt:
		return s.set(n.VariableSetStmt)
	case *ast.Node_VariableShowStmt:
		return s.show(n.VariableShowStmt.Name)
	case *ast.Node_FetchStmt:
		return s.fetch(n.FetchStmt)
	case *ast.Node_ClosePortalStmt:
		if name := n.ClosePortalStmt.Portalname; name != "" {
			return pgclient.Tag("CLOSE CURSOR"), s.client.CloseCursor(name)
		}
		s.client.CloseCursors()
		return pgclient.Tag("CLOSE CURSOR ALL"), nil
	case *ast.Node_PrepareStmt:
		return pgclient.Tag("PREPARE"), s.prepare(p.Text)
	case *ast.Node_ExecuteStmt:
		return s.execute(p, n.ExecuteStmt)
	case *ast.Node_DeallocateStmt:
		if name := n.DeallocateStmt.Name; name != "" {
			return pgclient.Tag("DEALLOCATE"), s.client.Deallocate(name)
		}
		s.client.DeallocateAll()
		return pgclient.Tag("DEALLOCATE ALL"), nil
	case *ast.Node_DiscardStmt:
		return pgclient.Tag(strings.ReplaceAll(n.DiscardStmt.Target.String(), "_", " ")), s.discard(n.DiscardStmt.Target)
	case *ast.Node_LockStmt:
		return pgclient.Tag("LOCK TABLE"), s.lock(n.LockStmt)
	case *ast.Node_CopyStmt:
		return s.copy(p, n.CopyStmt)
	case *ast.Node_VacuumStmt:
		return s.vacuum(n.VacuumStmt)
	case *ast.Node_ExplainStmt:
		return nil, pgvalue.Unsupported("EXPLAIN of a statement other than SELECT")
	case *ast.Node_CreateExtensionStmt:
		return pgclient.Tag("CREATE EXTENSION"), pgschema.CreateExtension(s, n.CreateExtensionStmt)
	case *ast.Node_UnlistenStmt: // nobody listens
		return pgclient.Tag("UNLISTEN"), nil
	}
	if pgschema.Handles(p) {
		return s.apply(p)
	}
	return nil, pgvalue.Unsupported("%s", pgsql.Feature(p.Node))
}

// The options of a cursor in the syntax tree.
const (
	cursorBinary = 0x01
	cursorHold   = 0x20
)

// declare runs DECLARE. A FETCH that goes backward is refused when it comes.
func (s *session) declare(n *ast.DeclareCursorStmt, q *query, args []any) (*pgclient.Result, error) {
	hold := n.Options&cursorHold != 0
	switch {
	case n.Options&cursorBinary != 0:
		return nil, pgvalue.Unsupported("a BINARY cursor")
	case !hold && !s.inBlock():
		return nil, errNoBlock("DECLARE CURSOR")
	case q.translated.Plan != nil:
		return nil, pgvalue.Unsupported("a write in the WITH of a cursor")
	case q.translated.Effects && q.translated.UsesSession():
		return nil, pgvalue.Unsupported("a function with side effects in a cursor")
	}
	return s.client.Declare(n.Portalname, hold, func() (*pgclient.Result, error) {
		a, _, err := s.run(q, args)
		return a, err
	})
}

func (s *session) fetch(n *ast.FetchStmt) (*pgclient.Result, error) {
	cursor, err := s.client.Cursor(n.Portalname)
	if err != nil {
		return nil, err
	} else if n.Direction != ast.FetchDirection_FETCH_FORWARD || n.HowMany <= 0 {
		return nil, pgvalue.Unsupported("a direction of a cursor other than FORWARD")
	}
	return s.client.Fetch(cursor, n.HowMany, n.Ismove)
}

func (s *session) prepare(text string) error {
	own, err := pgsql.ParseFor(strings.Clone(text), s.client.Spend) // a part of the message would keep all of it in memory
	if err != nil {
		return err
	}
	p, n := own[0], own[0].GetPrepareStmt()
	var declared []uint32
	for _, name := range n.Argtypes {
		t, err := pgsql.TypeOf(s, name.GetTypeName())
		if err != nil {
			return err
		}
		declared = append(declared, t.OID)
	}
	st := s.statementOf(p.Part(n.Query))
	if st.query == nil {
		return pgvalue.Unsupported("PREPARE of this %s", pgsql.Feature(n.Query))
	} else if err := s.client.Prepare(n.Name, st, len(text), declared); err != nil {
		return err
	}
	prepared, err := s.client.Prepared(n.Name)
	if err == nil {
		_, err = prepared.Announce()
	}
	return err
}

// prepared returns a statement that EXECUTE can run.
func (s *session) prepared(name string) (*pgclient.Prepared, *query, error) {
	p, err := s.client.Prepared(name)
	if err != nil {
		return nil, nil, err
	} else if st, is := p.Statement.(*statement); is && st.query != nil {
		return p, st.query, nil
	}
	return nil, nil, pgvalue.Unsupported("EXECUTE of this kind of statement")
}

func (s *session) execute(p pgsql.Parsed, n *ast.ExecuteStmt) (*pgclient.Result, error) {
	prepared, q, err := s.prepared(n.Name)
	if err != nil {
		return nil, err
	} else if _, err := prepared.Announce(); err != nil {
		return nil, err
	} else if err := s.translate(q); err != nil {
		return nil, err
	} else if len(q.params) > 0 && len(n.Params) != len(q.params) {
		return nil, pgvalue.Errorf("42601", "wrong number of parameters for prepared statement %q", n.Name)
	}
	args := make([]any, len(q.params))
	for i, t := range q.translated.Params {
		if args[i], err = s.argument(p.Part(n.Params[i]), &pgsql.Column{Name: fmt.Sprint("$", i+1), Type: t.Plain()}); err != nil {
			return nil, err
		}
	}
	return prepared.Start(args)
}

// argument computes an expression, and assigns it to a parameter.
func (s *session) argument(value pgsql.Parsed, param *pgsql.Column) (any, error) {
	x, err := pgsql.TranslateExpression(s, value.Node, "EXECUTE parameters", nil, param)
	if err != nil || x.Constant {
		return x.Value, err
	}
	to := &ast.TypeName{Names: nameOf(cmp.Or(param.Type.Schema, "pg_catalog"), param.Type.Name)}
	rows, _, err := s.Exec(value.Part(selectOf(&ast.Node{Node: &ast.Node_TypeCast{TypeCast: &ast.TypeCast{Arg: value.Node, TypeName: to}}})))
	if err != nil {
		return nil, err
	}
	return param.Type.Kind.Result(rows[0][0]), nil
}

func (s *session) discard(what ast.DiscardMode) error {
	switch what {
	case ast.DiscardMode_DISCARD_ALL:
		if err := s.checkAlone("DISCARD ALL"); err != nil {
			return err
		}
		s.client.Discard()
		s.locks.ReleaseAll()
		s.settings.ResetAll()
		s.applySettings()
		fallthrough
	case ast.DiscardMode_DISCARD_SEQUENCES:
		*s.sequences = *pgschema.NewSequences(s) // translations keep its address
	}
	return nil
}

// vacuum runs VACUUM or ANALYZE. A ledger needs no VACUUM, and statistics are so cheap that both statements discard all of them.
func (s *session) vacuum(n *ast.VacuumStmt) (*pgclient.Result, error) {
	for _, item := range n.Rels {
		r, err := s.table(item.GetVacuumRelation().Relation)
		if err == nil {
			_, err = columnsOf(r, item.GetVacuumRelation().VaCols)
		}
		if err != nil {
			return nil, err
		}
	}
	s.client.Gate.View.Ledger().Engine().Analyze()
	if n.IsVacuumcmd {
		return pgclient.Tag("VACUUM"), s.checkAlone("VACUUM")
	}
	return pgclient.Tag("ANALYZE"), nil
}
