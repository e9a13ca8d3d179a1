package infer

import (
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A commit does not say whether a trigger or the application has changed a counter. This file lets the triggers count the changed rows
// again, in a database that has no other rows. If they arrive at the committed value, the write was theirs.

// A Counter is a column to which the triggers of other tables add. Each of its rows has the cells of the key, and then the values.
type Counter struct {
	Database plaindb.Version // only its schema matters
	Table    *plaindb.Table
	Cell     int // its position in a row
	Triggers []Trigger
}

// An Edit is a row before and after a change that keeps its key. A missing row is nil.
type Edit struct {
	Table    *plaindb.Table
	Old, New []any
}

// maxSteps bounds the work of the triggers for one edit, because any writer of the schema may have made them.
const maxSteps = 100_000

// After returns the values that the triggers give the counter in some rows if they see some edits. It returns nil if that is unknown,
// because they read further rows, or fail.
func (c Counter) After(rows [][]any, edits []Edit) (values []any, err error) {
	if slices.ContainsFunc(c.Triggers, c.needsOtherRows) {
		return nil, nil
	}
	conn, _, err := c.Database.Excerpt("")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	values, err = c.count(conn, rows, edits)
	failure, isSQLite := errors.AsType[*sqlite.Error](err)
	if isSQLite && (failure.Code.Judges() || failure.Primary() == sqlite.CodeCorrupt || failure.Primary() == sqlite.CodeInterrupt) {
		return nil, nil
	}
	return values, err
}

func (c Counter) needsOtherRows(x Trigger) bool {
	return x.Table == aergosql.Fold(c.Table.Name) || x.NeedsOtherRows
}

func (c Counter) count(conn *sqlite.Conn, rows [][]any, edits []Edit) (values []any, err error) {
	if err := c.load(conn, rows, edits); err != nil {
		return nil, err
	}
	conn.SetProgress(maxSteps, func() bool { return true })
	for _, e := range slices.SortedStableFunc(slices.Values(edits), func(a, b Edit) int { return a.rank() - b.rank() }) {
		if err := e.run(conn); err != nil {
			return nil, err
		}
	}

	query := "SELECT " + columnsOf(c.Table)[c.Cell] + " FROM " + aergosql.Name(c.Table.Name) + whereKey(c.Table)
	for _, r := range rows {
		value, err := conn.Value(query, r[:len(c.Table.Key)]...)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// load writes the rows as they are before the edits, and then enables only the counter's triggers.
func (c Counter) load(conn *sqlite.Conn, rows [][]any, edits []Edit) error {
	for _, r := range rows {
		if err := insert(conn, c.Table, r); err != nil {
			return err
		}
	}
	for _, e := range edits {
		if err := insert(conn, e.Table, e.Old); err != nil {
			return err
		}
	}

	for _, o := range c.Database.Objects {
		isOwn := func(x Trigger) bool { return x.Name == o.Name }
		if o.Type != "trigger" || slices.ContainsFunc(c.Triggers, isOwn) {
			continue
		}
		if err := conn.Exec("DROP TRIGGER " + aergosql.Name(o.Name)); err != nil {
			return err
		}
	}
	return conn.EnableTriggers()
}

// rank puts deletions first and insertions last, so that keys and unique values are free when they are needed.
func (e Edit) rank() int {
	switch {
	case e.New == nil:
		return 0
	case e.Old == nil:
		return 2
	}
	return 1
}

func (e Edit) run(conn *sqlite.Conn) error {
	if e.Old == nil {
		return insert(conn, e.Table, e.New)
	}
	table, key := aergosql.Name(e.Table.Name), e.Old[:len(e.Table.Key)]
	if e.New == nil {
		return conn.Each("DELETE FROM "+table+whereKey(e.Table), nil, key...)
	}

	var assignments []string
	var args []any
	for i, column := range columnsOf(e.Table) {
		if !reflect.DeepEqual(e.Old[i], e.New[i]) {
			assignments = append(assignments, column+" = ?")
			args = append(args, e.New[i])
		}
	}
	if len(assignments) == 0 {
		return nil
	}
	return conn.Each("UPDATE "+table+" SET "+strings.Join(assignments, ", ")+whereKey(e.Table), nil, append(args, key...)...)
}

// insert does nothing for a missing row.
func insert(conn *sqlite.Conn, t *plaindb.Table, row []any) error {
	if row == nil {
		return nil
	}
	columns := columnsOf(t)
	marks := "?" + strings.Repeat(", ?", len(columns)-1)
	sql := "INSERT INTO " + aergosql.Name(t.Name) + " (" + strings.Join(columns, ", ") + ") VALUES (" + marks + ")"
	return conn.Each(sql, nil, row[:len(columns)]...)
}

func columnsOf(t *plaindb.Table) (names []string) {
	for _, at := range slices.Concat(t.Key, t.Values) {
		names = append(names, aergosql.Name(t.Columns[at].Name))
	}
	return names
}

func whereKey(t *plaindb.Table) string {
	return " WHERE " + strings.Join(columnsOf(t)[:len(t.Key)], " IS ? AND ") + " IS ?"
}
