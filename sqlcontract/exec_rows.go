package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// SQL that cannot be replayed runs once, and its signer signs the changed rows. The signer chooses them, so they get the checks of ad-hoc statements: the
// right to write, OWNER MAY NOT, types, constraints, APPEND ONLY and INVARIANTs. They cannot skip a trigger, because a table with one refuses them.

const (
	// RowChanges is the action of a call that has row changes of its contract in place of statements. It needs engine 2.
	RowChanges = "ROW CHANGES;"
	// RowsArg is the argument with the row changes, in such a call and in the deploy of a plain database.
	RowsArg = "@rows"
)

// HasRowChanges tells whether the transaction is a call of RowChanges.
func (h Header) HasRowChanges() bool { return h.Version > 1 && h.Action == RowChanges }

// signedRows decodes the row changes of the transaction, and charges for them.
func (r *run) signedRows() ([]rowset.Table, error) {
	data, given := r.args[RowsArg].([]byte)
	tables, err := rowset.Decode(data)
	if !given || err != nil || slices.ContainsFunc(tables, func(t rowset.Table) bool { return t.Contract != r.header.Contract }) {
		return nil, fail(fault.ArgumentMismatch, RowsArg)
	}
	for _, t := range tables {
		for _, c := range t.Rows {
			r.meter.add(gasRowWritten + uint64(len(c.Key)+len(c.Old)+len(c.New)+len(t.Layout.Values))*gasByteWritten)
		}
	}
	if r.meter.over() {
		return nil, fail(fault.OutOfGas, "")
	}
	return tables, nil
}

// changeRows runs a call of RowChanges, after its rights and preconditions were checked.
func (r *run) changeRows() error {
	if len(r.args) != 1 {
		return fail(fault.ArgumentMismatch, RowsArg)
	}
	tables, err := r.signedRows()
	if err != nil {
		return err
	}
	for _, signed := range tables {
		t := r.contract.contract.TableStoredAs(signed.Name)
		if t == nil {
			return staleResult
		} else if why := RefusesRowChanges(r.contract.contract, t); why != "" {
			return fail(fault.RowChangesForbidden, why)
		}
		if err := r.captureRows(r.db.layouts[t.Name], signed); err != nil {
			return err
		}
	}
	return r.writeCaptured()
}

// RefusesRowChanges says why a table takes no row changes, or returns "".
func RefusesRowChanges(c *Contract, t *Table) string {
	switch {
	case c.Plain() != nil:
	case IsFeeTable(t.Name):
		return "only the engine writes table " + t.Name
	case slices.ContainsFunc(c.Schema, func(o Object) bool { return o.Type == "trigger" && aergosql.Fold(o.Table) == aergosql.Fold(t.Name) }):
		return "table " + t.Name + " has a trigger"
	case slices.ContainsFunc(t.Columns, func(x Column) bool { return x.Type == ir.FileType }): // a server finds files among the arguments
		return "table " + t.Name + " has a FILE column"
	}
	return ""
}

// captureRows applies the signed changes of a table to its present rows.
func (r *run) captureRows(l *statetable.Layout, signed rowset.Table) error {
	layout, types := ir.SignedLayout(l.Table), typesOfSlots(l)
	if !layout.SameKey(signed.Layout) {
		return staleResult
	}
	mapping := signed.Layout.To(layout)
	var value []byte
	return eachPrefetched(r.s.base, signed.Rows, func(c rowset.Change) error {
		present, _, err := r.s.get(c.Key)
		if err != nil {
			return err
		}
		cells, err := mapping.Apply(c, present)
		switch {
		case errors.Is(err, rowset.ErrStale):
			return staleResult
		case err != nil:
			return fail(fault.ArgumentMismatch, RowsArg)
		case cells == nil:
			r.s.capture.recordSigned(l.Name, RowChange(c), present, nil)
		default:
			if value, err = layout.AppendValue(value[:0], cells); err != nil || len(value) > maxLongRow {
				return fail(fault.TransactionLimit, l.Name)
			} else if err := types.check(c.Key, cells); err != nil {
				return err
			}
			r.s.capture.recordSigned(l.Name, RowChange(c), present, value)
		}
		if r.s.capture.full() {
			return r.tooLarge()
		}
		return nil
	})
}

// slotTypes tests the cells of a table's rows.
type slotTypes struct {
	layout  *statetable.Layout
	slots   []ir.Slot
	hasType []func(cell any) bool // by slot; nil for a dropped column
}

func typesOfSlots(l *statetable.Layout) slotTypes {
	t := slotTypes{layout: l, slots: ir.Slots(l.Table)}
	t.hasType = make([]func(any) bool, len(t.slots))
	for i, slot := range t.slots {
		if slot.Column != nil {
			t.hasType[i] = ir.TypeTest(slot.Column.Type)
		}
	}
	return t
}

// check fails unless SQLite would store a key and the cells of its slots as they are.
func (t slotTypes) check(key []byte, cells []any) error {
	if err := checkKeyTypes(t.layout, key); err != nil {
		return err
	}
	for i, cell := range cells {
		if cell != nil && !t.hasType[i](cell) {
			return fail(fault.UnstorableValue, t.layout.Name+"."+t.slots[i].Column.Name)
		}
	}
	return nil
}

func checkKeyTypes(l *statetable.Layout, key []byte) error {
	cells, err := wire.DecodeKey(key[len(l.Prefix):])
	if err != nil || len(cells) != len(l.Key) {
		return fail(fault.UnstorableValue, l.Name)
	}
	for i, c := range l.Key {
		if !ir.HasType(cells[i], l.Columns[c].Type) {
			return fail(fault.UnstorableValue, l.Name+"."+l.Columns[c].Name)
		}
	}
	return nil
}

// writeCaptured writes the captured rows, which are in the order of their keys, to SQLite. That checks their constraints.
func (r *run) writeCaptured() error {
	rows := r.s.capture.rows
	p := patch{s: r.s, rows: rows}
	err := r.db.mark()
	if err == nil {
		err = p.write(r.db, rows)
	}
	// The application of a plain database decides whether its foreign keys hold, but a merge must not break one.
	if err == nil && len(p.found) == 0 && (r.db.contract.Plain() == nil || r.block.Merge) {
		p.touched = slicesx.Map(rows, func(c RowChange) []byte { return c.Key })
		for _, l := range r.db.tables {
			err = cmp.Or(err, p.references(r.db, l), p.children(r, l, rows))
		}
	}
	if err == nil && len(p.found) > 0 {
		return fail(p.found[0].Code, p.found[0].Text)
	}
	return err
}

// fewParents is the number of removed parents up to which children looks for each one. A foreign key may have no index, so for more it reads the table once.
const fewParents = 16

// children finds rows of a table whose parent the changes remove.
func (p *patch) children(r *run, l *statetable.Layout, rows []RowChange) error {
	for i, k := range r.db.parentKeys(l) {
		declared := ir.ForeignKeys(l.Table)[i]
		gone, exact := removedValues(k.parent, declared.To, rowsOf(k.parent, rows))
		sql := "SELECT 1 FROM " + aergosql.Name(l.Name) + " AS child WHERE " + k.set + " AND " + k.missing
		if exact && r.db.contract.Plain() == nil && slices.Equal(typesOf(l.Table, declared.From), typesOf(k.parent.Table, declared.To)) {
			sql += " AND (" + aergosql.Names(declared.From...) + ") = (?" + strings.Repeat(",?", len(declared.From)-1) + ")"
		} else if len(gone) > 0 {
			gone = [][]any{nil}
		}
		for _, values := range gone {
			st, err := r.db.own(sql)
			if err != nil {
				return err
			}
			orphan, err := st.Exists(values...)
			if r.meter.addWork(uint64(st.Steps(true)) * sqlfunc.Least()[0]); err != nil || r.meter.over() {
				return cmp.Or[error](err, fail(fault.OutOfGas, ""))
			} else if orphan {
				p.violated(fault.ForeignKeyViolation, l.Name, l, nil)
				return nil
			}
		}
	}
	return nil
}

func typesOf(t *Table, columns []string) []string {
	return slicesx.Map(columns, func(name string) string { return ir.FindColumn(t, name).Type })
}

// removedValues returns the values of some columns that changes remove. exact is false if it has stopped, because they are many or unknown.
func removedValues(l *statetable.Layout, columns []string, rows []RowChange) (gone [][]any, exact bool) {
	exact = !slices.ContainsFunc(columns, func(name string) bool { return ir.FindColumn(l.Table, name).Generated })
	valuesOf := func(key, value []byte) []any {
		cells, err := l.Cells(key, value)
		if exact = exact && err == nil; !exact { // such as for a row of the table's previous version
			return nil
		}
		return slicesx.Map(columns, func(name string) any { return cells[ir.ColumnIndex(l.Table, name)] })
	}
	for _, c := range rows {
		if c.Old == nil || bytes.Equal(c.Old, c.New) {
			continue
		}
		if old := valuesOf(c.Key, c.Old); !exact || c.New == nil || !slices.EqualFunc(old, valuesOf(c.Key, c.New), SameCell) {
			if gone = append(gone, old); !exact || len(gone) > fewParents {
				return gone, false
			}
		}
	}
	return gone, exact
}
