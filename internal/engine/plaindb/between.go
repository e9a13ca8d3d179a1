package plaindb

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Between compares two versions.
func Between(old, new Version) *Comparison {
	return &Comparison{Old: old, New: new.Schema, stored: new.Rows}
}

// Since returns a comparison of two versions with another old one.
func (c *Comparison) Since(old Version) *Comparison { return Between(old, Version{c.New, c.stored}) }

// HasDatabase reports whether the comparison reads a SQLite database. Only then does it have Ranges and a FileSize.
func (c *Comparison) HasDatabase() bool { return c.conn != nil }

// StepsBetween returns the transactions that lead from one version to another. There is none if the two are equal.
func StepsBetween(old, new Version) ([]Step, error) {
	c := Between(old, new)
	step, fits, err := c.Step()
	switch {
	case err != nil || fits && step.IsEmpty():
		return nil, err
	case fits:
		return []Step{step}, nil
	}

	var steps []Step
	err = c.Steps(func(step Step) error {
		steps = append(steps, step)
		return nil
	})
	return steps, err
}

// eachStored is Each for a comparison of two versions.
func (c *Comparison) eachStored(fn func(RowChange) error) error {
	for _, t := range c.Old.Tables {
		if c.New.Table(t.Name) != nil {
			continue
		}
		err := c.Old.scan(t, func(key, value []byte) error { return fn(RowChange{rowset.Change{Key: key, Old: value}, t, nil}) })
		if err != nil {
			return err
		}
	}

	for _, t := range c.New.Tables {
		was := c.Old.Table(t.Name)
		emit := func(key, old, new []byte) error {
			return fn(RowChange{rowset.Change{Key: key, Old: old, New: new}, was, t})
		}
		if err := c.compareStored(was, t, emit); err != nil {
			return err
		}
	}
	return nil
}

// compareStored gives the rows of a table that differ, or all of them if it has another layout. was may be nil.
func (c *Comparison) compareStored(was, is *Table, emit func(key, old, new []byte) error) error {
	end := wire.KeyPrefixEnd(is.Prefix)
	if was == nil || is.Layout.Extends(was.Layout) {
		return prolly.Diff(c.Old.Rows, c.stored, is.Prefix, end, emit)
	}

	err := c.stored.Scan(is.Prefix, end, func(key, value []byte) error {
		old, _, err := c.Old.Rows.Get(key)
		if err != nil {
			return err
		}
		return emit(key, old, value)
	})
	if err != nil {
		return err
	}
	return prolly.Diff(c.Old.Rows, c.stored, is.Prefix, end, func(key, old, new []byte) error {
		if new != nil {
			return nil
		}
		return emit(key, old, nil)
	})
}

// EditIndex lets a function write a virtual table of the version, and returns the changes of the tables in which that keeps its index.
func (v Version) EditIndex(index *Virtual, edit func(*sqlite.Conn) error) (edits []prolly.Edit, err error) {
	conn, _, err := v.Excerpt(quote(index.Name))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := edit(conn); err != nil {
		return nil, err
	}

	c := &Comparison{Old: v, New: v.Schema, conn: conn}
	var copies arena
	for _, t := range index.Index {
		err := c.compareAll(t, func(key, _, new []byte) error {
			row := copies.of(rowset.Change{Key: key, New: new})
			edits = append(edits, prolly.Edit{Key: row.Key, Value: row.New})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return edits, nil
}

// HasUniqueValue reports whether a UNIQUE index may depend on a column outside the key.
func (t *Table) HasUniqueValue() bool {
	for _, i := range t.Values {
		if t.Columns[i].unique && !t.Columns[i].Hidden {
			return true
		}
	}
	return false
}

// Words returns the tokens of SQL without quotes, in small letters.
func Words(sql string) []string {
	words := wordsOf(sql)
	for i, word := range words {
		words[i] = aergosql.Fold(unquote(word))
	}
	return words
}
