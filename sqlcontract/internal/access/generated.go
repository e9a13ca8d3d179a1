package access

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A generator computes generated columns, which the state map lacks, by putting one row at a time into an empty table.
type generator struct {
	conn   *sqlite.Conn
	tables map[string]scratchTable
}

type scratchTable struct{ insert, clear *sqlite.Stmt }

// generate returns all cells of a stored row, as SQLite holds them.
func (p *Pool) generate(c *ir.Contract, l *statetable.Layout, r row) (cells []any, err error) {
	err = p.use(c, user{}, func(e *evaluator) error {
		if e.generator == nil {
			conn, err := openConn()
			if err != nil {
				return err
			}
			e.generator = &generator{conn, map[string]scratchTable{}}
		}
		t, err := e.generator.table(c, l)
		if err != nil {
			return err
		}
		if err := t.insert.BindAll(slicesx.Map(l.Stored(), func(i int) any { return r.cells[i] })...); err != nil {
			return err
		}
		if _, err := t.insert.Step(); err != nil {
			return err
		}
		cells = t.insert.Row()
		return errors.Join(t.insert.Reset(), t.clear.Run())
	})
	if err != nil {
		return nil, fmt.Errorf("computing the generated columns of %s.%s: %w", c.Name, l.Name, err)
	}
	return cells, nil
}

func (g *generator) table(c *ir.Contract, l *statetable.Layout) (t scratchTable, err error) {
	if t, known := g.tables[l.Name]; known {
		return t, nil
	}
	if err := g.conn.Exec("PRAGMA ignore_check_constraints = ON; " + ir.FindObject(c, "table", l.Name).SQL); err != nil {
		return t, err
	}
	names := slicesx.Map(l.Columns, func(c ir.Column) string { return c.Name })
	if t.insert, _, err = g.conn.Prepare(l.InsertSQL() + " RETURNING " + aergosql.Names(names...)); err != nil {
		return t, err
	}
	if t.clear, _, err = g.conn.Prepare("DELETE FROM " + aergosql.Name(l.Name)); err != nil {
		return t, err
	}
	g.tables[l.Name] = t
	return t, nil
}
