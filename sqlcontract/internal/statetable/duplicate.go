package statetable

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// DuplicateSQL returns the statement for DuplicateOf. It leaves the row that it meets as it is.
func (l *Layout) DuplicateSQL() string {
	key := l.KeyNames()
	first := aergosql.Name(key[0])
	return l.InsertSQL() + " ON CONFLICT DO UPDATE SET " + first + " = " + first + " RETURNING " + aergosql.Names(key...)
}

// DuplicateOf runs a prepared DuplicateSQL for a row that InsertRow has refused. It returns the state key of the row that has the
// same unique value.
func (l *Layout) DuplicateOf(st *sqlite.Stmt, key, value []byte) (other []byte, err error) {
	if err := l.bindRow(st, key, value); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, st.Reset()) }()
	hasRow, err := st.Step()
	if err != nil || !hasRow {
		return nil, err
	}

	other = slices.Clone(l.Prefix)
	for i, column := range l.Key {
		cell, isStorable := l.Cell(column, st.Column(i))
		if !isStorable {
			return nil, fmt.Errorf("table %s has a key that the state cannot have", l.Name)
		}
		if other, err = wire.AppendKey(other, cell); err != nil {
			return nil, err
		}
	}
	return other, nil
}
