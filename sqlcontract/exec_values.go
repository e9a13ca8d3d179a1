package sqlcontract

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// cell returns column i of a statement's current row. It refuses what an expression may not give: an invalid text, and a float
// that is not a REAL of dialect 2.
func (st *statement) cell(i int) (any, error) {
	kind := ir.ResultKind(st.q, i)
	v := sqlvalue.Canonical(kind.Result(st.Column(i)))
	if f, is := v.(float64); is && kind == sqlvalue.Real && !math.IsInf(f, 0) {
		return v, nil
	}
	return v, checkCell(v)
}

// cells returns the current row of a statement.
func (st *statement) cells() (row []any, err error) {
	row = make([]any, st.ColumnCount())
	for i := range row {
		if row[i], err = st.cell(i); err != nil {
			return nil, err
		}
	}
	return row, nil
}

// checkCell refuses a float and an invalid text.
func checkCell(v any) error {
	switch v := v.(type) {
	case float64:
		return fail(fault.NumericOverflow, "")
	case string:
		if !ir.ValidText(v) {
			return fail(fault.UnstorableValue, "")
		}
	}
	return nil
}

// checkParameter refuses a number of dialect 2 for a parameter that the query would treat as a basic value.
func checkParameter(q *Query, name string, v any) error {
	switch v.(type) {
	case decimal.Decimal, float64:
		if !ir.TypingOf(q).Takes[name] {
			return fail(fault.UnstorableValue, name+" is "+ir.TypeOf(v)+", which needs a declared type or a cast in dialect 2")
		}
	}
	return nil
}

// assign converts a cell of a kind for a variable, parameter or result of another type. name is for the error.
func assign(v any, from sqlvalue.Kind, to sqlvalue.Type, name string) (any, error) {
	if v == nil || to.Kind == sqlvalue.Any || from == to.Kind && !to.Limited {
		return v, nil
	}
	cell, err := sqlvalue.Assign(v, from, to)
	if wrong, is := errors.AsType[*sqlvalue.Error](err); is {
		wrong.Target = name
		return nil, txfail.OfValue(wrong)
	}
	return cell, err
}

// assignTo is assign for column i of a query and a declared type. It converts nothing between the types of dialect 1.
func assignTo(v any, q *Query, i int, p Param) (any, error) {
	from := ir.ResultKind(q, i)
	if p.Type == "" || from == sqlvalue.Any && ir.IsBasicType(p.Type) {
		return v, nil
	}
	return assign(v, from, sqlvalue.Of(p.Type), p.Name)
}

// widen prepares the connection for statements that run once, which may have dialect 2 in any contract.
func (db *database) widen() error {
	if compiler.Widen(db.conn); db.contract.Dialect > 1 || db.widened == db.conn {
		return nil
	}
	db.widened = db.conn
	return errors.Join(compiler.DefineTypes(db.conn), db.defineGenerators())
}

// stepContext returns the context of the running statement of a workspace, or nil.
func (db *database) stepContext() context.Context {
	if r := db.run; r != nil && r.s != nil && r.s.open != nil {
		return r.s.open.ctx
	}
	return nil
}

// chargeWork charges the running transaction for what a function does within one step of SQLite.
func (db *database) chargeWork(steps int) error {
	if r := db.run; r != nil {
		if r.meter.addWork(uint64(steps)); r.meter.used > r.meter.limit || r.cancelled() {
			return fail(fault.OutOfGas, "")
		}
	}
	return nil
}

// defineGenerators gives a contract of dialect 2 the SQL functions that depend on the running transaction.
func (db *database) defineGenerators() error {
	if db.contract.Dialect < 2 && db.widened != db.conn {
		return nil
	}
	if err := (pgvalue.Host{Session: db.stepContext, Work: db.chargeWork}).Register(db.conn); err != nil {
		return err
	}
	inRun := func(get func(r *run) (any, error)) (any, error) {
		if db.run == nil {
			return nil, errors.New("a value of a transaction is used outside of one")
		}
		return get(db.run)
	}
	return compiler.DefineGenerators(db.conn, compiler.Generators{
		Now: func() (any, error) {
			return inRun(func(r *run) (any, error) { return ir.Timestamp(time.UnixMilli(r.created)) })
		},
		UUID: func(site string) (any, error) {
			return inRun(func(r *run) (any, error) { return r.generate(keySource{name: site}) })
		},
		NextKey: func(table, column string) (any, error) {
			return inRun(func(r *run) (any, error) { return r.generate(keySource{table, column}) })
		},
	})
}
