package plaindb

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// ANALYZE and PRAGMA optimize write the tables sqlite_stat1 and sqlite_stat4, also in an application that only reads. A commit stores them,
// but they are nobody's work. Neither is the counter that AUTOINCREMENT keeps after a merge has deleted the highest key.

// HasWork reports whether the database differs from the old version in more than its statistics and counters.
func (c *Comparison) HasWork() (bool, error) {
	if c.ChangesOwnSchema() {
		return true, nil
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

// ChangesOwnSchema reports whether the schemas differ in more than their tables of statistics.
func (c *Comparison) ChangesOwnSchema() bool {
	return slices.ContainsFunc(c.New.ChangesSince(c.Old.Schema), func(change SchemaChange) bool {
		table, isTable := strings.CutPrefix(change.Name, "table ")
		return !isTable || !isStatistics(table)
	})
}

// EachShown is Each, but lists nothing if only counters have changed.
func (c *Comparison) EachShown(fn func(RowChange) error) error {
	hasMore := c.New.Source != c.Old.Source
	var counters []RowChange
	showCounters := func() error {
		for _, r := range counters {
			if err := fn(r); err != nil {
				return err
			}
		}
		counters = nil
		return nil
	}

	err := c.Each(func(r RowChange) error {
		if r.Table().Name == sequenceTable {
			counters = append(counters, r)
			return nil
		}
		hasMore = true
		if err := showCounters(); err != nil {
			return err
		}
		return fn(r)
	})
	if err != nil || !hasMore {
		return err
	}
	return showCounters()
}

// HasSameWork is Equal, except that the rows of the statistics and the counters may differ.
func (v Version) HasSameWork(other Version) (bool, error) {
	return v.equalsExcept(other, (*Table).IsOfSQLite)
}

// HasSameContent is HasSameWork, except that the full-text indexes which can be rebuilt may differ too.
func (v Version) HasSameContent(other Version) (bool, error) {
	return v.equalsExcept(other, func(t *Table) bool {
		canRebuild := func(index *Virtual) bool { return index.Root != nil && slices.Contains(index.Index, t) }
		return t.IsOfSQLite() || slices.ContainsFunc(v.Virtual, canRebuild)
	})
}

// IsOfSQLite tells whether SQLite keeps the table for itself, with statistics or counters. Its rows are nobody's work, and refer to no others.
func (t *Table) IsOfSQLite() bool { return isStatistics(t.Name) || t.Name == sequenceTable }

func (v Version) equalsExcept(other Version, mayDiffer func(*Table) bool) (bool, error) {
	if v.Source != other.Source {
		return false, nil
	}
	for _, t := range v.Tables {
		if mayDiffer(t) {
			continue
		}
		isSame, err := prolly.Same(v.Rows, other.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix))
		if err != nil || !isSame {
			return false, err
		}
	}
	return true, nil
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
