package plaindb

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// ANALYZE and PRAGMA optimize write the tables sqlite_stat1 and sqlite_stat4, also in an application that only reads. A commit stores them,
// but they are nobody's work. Neither is the counter that AUTOINCREMENT keeps after a merge has deleted the highest key.

// HasWork reports whether the database differs from the old version in more than its statistics and counters.
func (c *Comparison) HasWork() (bool, error) {
	for _, change := range c.New.ChangesSince(c.Old.Schema) {
		if table, isTable := strings.CutPrefix(change.Name, "table "); !isTable || !isStatistics(table) {
			return true, nil
		}
	}

	rebuilt, err := c.Old.staleTables()
	if err != nil {
		return false, err
	}
	err = c.Each(func(r RowChange) error {
		if name := r.Table().Name; isStatistics(name) || rebuilt[name] || name == sequenceTable {
			return nil
		}
		return fault.ErrEnough
	})
	if errors.Is(err, fault.ErrEnough) {
		return true, nil
	}
	return false, err
}

// ResetStatistics gives a database exactly the statistics of a version. It must have that version in all else.
func (w *Writer) ResetStatistics(v Version) error {
	present, err := w.conn.Schema()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(slices.Concat(present, v.Objects), func(o sqlite.SchemaRow) bool { return isStatistics(o.Name) }) {
		return nil
	}

	empty, err := w.Alter(v.Schema, v.Schema)
	if err != nil {
		return err
	}
	for t := range empty {
		if err := w.Fill(t, v.Rows); err != nil {
			return err
		}
	}
	return nil
}
