package plaindb

import (
	"errors"
	"strings"
)

// DuplicateOf returns the state key of the row that has a unique value of another one, which Put has refused for that reason.
func (w *Writer) DuplicateOf(t *Table, key, value []byte) (other []byte, err error) {
	first := quote(t.Columns[t.Key[0]].Name)
	st, _, err := w.conn.Prepare(t.insertSQL() + " ON CONFLICT DO UPDATE SET " + first + " = " + first + " RETURNING " + t.list(t.Key, "", ","))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, st.Finalize()) }()

	cells, err := t.Layout.Cells(value)
	if err != nil {
		return nil, err
	}
	if err := t.bindKey(st, key); err != nil {
		return nil, err
	}
	if err := t.bind(st, len(t.Key), t.Values, cells); err != nil {
		return nil, err
	}
	hasRow, err := st.Step()
	if err != nil || !hasRow {
		return nil, err
	}

	r := rowReader{Table: t}
	if err := r.readKey(st.Column); err != nil {
		return nil, err
	}
	return r.key, nil
}

// insertSQL returns the INSERT for the columns of stored.
func (t *Table) insertSQL() string {
	marks := "?" + strings.Repeat(",?", len(t.Key)+len(t.Values)-1)
	return "INSERT OR ABORT INTO main." + quote(t.Name) + "(" + t.stored() + ") VALUES (" + marks + ")"
}
