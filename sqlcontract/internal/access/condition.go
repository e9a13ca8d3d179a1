package access

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// conditions evaluates the WHERE clauses of a contract's rules. Each is a statement on an endless table, whose current row is the row to
// judge. The statement takes one step for a row and is not reset in between, so SQLite runs a subquery that does not depend on the row
// only once.
type conditions struct {
	conn       *sqlite.Conn
	main       *statetable.Reader // has no state while no condition runs
	tables     Tables             // main's rows, unfiltered, for subqueries
	statements []*sqlite.Stmt     // by rule
	running    []bool             // by rule: its statement has its argument

	// While a condition runs:
	filter *filter
	row    row
	steps  int
}

// holds reports whether the condition of one of main's rules is true for a row.
func (p *Pool) holds(q Query, f *filter, rule int, r row) (holds bool, err error) {
	a := q.Access
	err = p.use(f.main, user{a.account, a.main.Root()}, func(e *evaluator) (err error) {
		isNew := e.conditions == nil
		if isNew {
			if e.conditions, err = newConditions(a.mainReader(f.main), len(f.main.ReadRules)); err != nil {
				return err
			}
		}
		c := e.conditions
		c.filter, c.row, c.steps = f, r, 0
		c.main.SetMap(a.main)
		c.tables.Show(p, Query{Context: q.Context, Index: q.Index}, c.main)
		defer c.tables.detach()
		if isNew {
			if err := errors.Join(c.tables.Prepare(c.conn), Attach(c.conn, f.main)); err != nil {
				return err
			}
		}
		holds, err = c.evaluate(rule, a)
		return err
	})
	if err != nil {
		return false, fmt.Errorf("applying the read rule in line %d of contract %s: %w", f.main.ReadRules[rule].Line, f.main.Name, err)
	}
	return holds, nil
}

// mainReader returns main's state, for the subqueries of one contract's rules.
func (a *Access) mainReader(c *ir.Contract) *statetable.Reader {
	return statetable.NewReader(a.main, func(string) (*ir.Contract, error) { return c, nil })
}

func newConditions(main *statetable.Reader, rules int) (*conditions, error) {
	conn, err := openConn()
	if err != nil {
		return nil, err
	}
	c := &conditions{conn: conn, main: main, statements: make([]*sqlite.Stmt, rules), running: make([]bool, rules)}
	conn.SetProgress(progressSteps, func() bool {
		c.steps += progressSteps
		return c.steps > maxConditionSteps || c.tables.query.Context.Err() != nil
	})
	return c, nil
}

func (c *conditions) evaluate(rule int, a *Access) (bool, error) {
	st, err := c.statement(rule)
	if err == nil && !c.running[rule] && st.ParamCount() > 0 {
		err = st.Bind(1, a.caller())
	}
	if err != nil {
		return false, err
	}
	c.running[rule] = true
	if _, err = st.Step(); err == nil {
		return st.ColumnInt64(0) == 1, nil
	}
	failure, _ := errors.AsType[*sqlite.Error](err)
	switch {
	case c.tables.query.Context.Err() != nil:
		return false, c.tables.query.Context.Err()
	case c.tables.failure != nil:
		return false, c.tables.failure
	case c.steps > maxConditionSteps:
		return false, fault.New(fault.InvalidQuery, "Ask the contract's owner to simplify the rule.", "its condition takes more than %d steps for one row", maxConditionSteps)
	case failure != nil && failure.Code.Judges(): // the error would tell of a hidden row
		return false, nil
	}
	return false, err
}

func (c *conditions) statement(rule int) (*sqlite.Stmt, error) {
	if st := c.statements[rule]; st != nil {
		return st, nil
	}
	r, module := &c.filter.main.ReadRules[rule], fmt.Sprint("aergo_row_", rule)
	if err := c.conn.CreateModule(module, judgedRow{c, c.filter.main.Table(r.Table)}); err != nil {
		return nil, err
	}
	st, _, err := c.conn.Prepare("SELECT CASE WHEN " + ir.FilterOf(r).SQL + " THEN 1 END FROM " + module + " AS " + aergosql.Name(r.Table))
	c.statements[rule] = st
	return st, err
}

// reset forgets the caller and the results of subqueries.
func (c *conditions) reset() (err error) {
	for rule, running := range c.running {
		if running {
			err = errors.Join(err, c.statements[rule].Reset())
		}
	}
	clear(c.running)
	c.tables = Tables{}
	return err
}

// judgedRow is the endless table, with the columns of one of main's tables. It is its own module and cursor.
type judgedRow struct {
	of    *conditions
	table *ir.Table
}

var (
	errNoCell  = errors.New("the row lacks a cell that the condition reads")
	errNoRowid = errors.New("the table has no rowid")
)

func (j judgedRow) Connect(string, []string) (string, sqlite.Table, error) {
	return statetable.Declaration(j.table), j, nil
}

func (j judgedRow) Column(result *sqlite.Result, i int) error {
	f := j.of.filter
	cell, ok := f.cell(j.of.row, f.inputs[i])
	if !ok {
		return errNoCell
	}
	return result.Set(cell)
}

func (j judgedRow) Open() (sqlite.Cursor, error)    { return j, nil }
func (judgedRow) BestIndex(*sqlite.IndexInfo) error { return nil }
func (judgedRow) Filter(string, []any) error        { return nil }
func (judgedRow) Next() error                       { return nil }
func (judgedRow) EOF() bool                         { return false }
func (judgedRow) Rowid() (int64, error)             { return 0, errNoRowid }
func (judgedRow) Close() error                      { return nil }
