package plaindb

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// Step is the content of one signed transaction.
type Step struct {
	Rows         []byte // a rowset
	Base, Source string // the old and the new source, if the schema changes
}

// IsEmpty reports whether the step changes nothing.
func (s Step) IsEmpty() bool { return len(s.Rows) == 0 && s.Source == "" }

// Step returns the transaction that leads from the old version to the new one. If the changes exceed rowset.PartSize, they need Steps.
func (c *Comparison) Step() (step Step, fits bool, err error) {
	limit := rowset.PartSize
	if c.survey != nil {
		limit = maxKept
	}
	changes, size, err := c.collect(limit)
	if err != nil {
		return step, false, fault.Enough(err)
	}
	if size > rowset.PartSize {
		c.survey.kept = changes
		return step, false, nil
	}

	rows := slicesx.Map(changes, func(r RowChange) rowset.Change { return r.Change })
	step = c.schemaStep()
	step.Rows, err = rowset.Encode(rows, c.New.layoutOf)
	return step, true, err
}

// maxKept is the size up to which Step keeps the changes of a file, so that Steps does not compare it twice more.
const maxKept = 48 << 20

// collect returns all changes, and their size. It fails with fault.ErrEnough if that exceeds a limit.
func (c *Comparison) collect(limit int) (changes []RowChange, size int, err error) {
	var copies arena
	err = c.Each(func(r RowChange) error {
		if size += r.Size(); size > limit {
			return fault.ErrEnough
		}
		r.Change = copies.of(r.Change)
		changes = append(changes, r)
		return nil
	})
	return changes, size, err
}

func (c *Comparison) schemaStep() Step {
	if c.New.Source == c.Old.Source {
		return Step{}
	}
	return Step{Base: cmp.Or(c.Old.Source, Empty), Source: c.New.Source}
}

// layoutOf gives an empty layout for a table that is dropped.
func (s *Schema) layoutOf(_, table string) (rowset.Layout, error) {
	return cmp.Or(s.Table(table), &Table{}).Layout, nil
}

// Steps gives several transactions. It orders the changes so that the constraints hold after each step: first it deletes the rows that could be in the way, then it changes the
// schema, and then it writes the new rows.
func (c *Comparison) Steps(emit func(Step) error) error {
	pass := func(schema *Schema, change func(RowChange) rowset.Change) error {
		var copies arena
		parts := rowset.Parts{Emit: func(rows []rowset.Change) error {
			data, err := rowset.Encode(rows, schema.layoutOf)
			if err != nil {
				return err
			}
			return emit(Step{Rows: data})
		}}
		if err := c.Each(func(r RowChange) error {
			if x := change(r); x.Old != nil || x.New != nil {
				return parts.Add(copies.of(x))
			}
			return nil
		}); err != nil {
			return err
		}
		return parts.Flush()
	}
	var err error
	deletes := c.Old.Source != "" && (c.written == nil || c.written.schema || c.written.removes)
	if deletes {
		err = pass(c.Old.Schema, func(r RowChange) rowset.Change {
			if r.inPlace() {
				return rowset.Change{}
			}
			return rowset.Change{Key: r.Key, Old: r.Old}
		})
	}
	if step := c.schemaStep(); err == nil && step.Source != "" {
		err = emit(step)
	}
	if err != nil {
		return err
	}
	return pass(c.New, func(r RowChange) rowset.Change {
		if !deletes || r.inPlace() {
			return r.Change
		}
		return rowset.Change{Key: r.Key, New: r.New}
	})
}

// inPlace reports whether the change is an update that no constraint connects with another change.
func (r RowChange) inPlace() bool {
	if r.Old == nil || r.New == nil || r.Is != r.Was && !r.Is.keeps(r.Was) {
		return false
	}
	if _, isErased := wire.ErasedHash(r.Old); !isErased && !r.Is.HasUniqueValue() && !r.Is.HasRowidValue() {
		return true
	}
	return r.Is.keepsUniqueValues(r.Old, r.New)
}

// arena makes many small copies with few allocations.
type arena struct{ free []byte }

// of copies the key and the new value. The old one belongs to the state map, which never changes.
func (a *arena) of(c rowset.Change) rowset.Change {
	if size := len(c.Key) + len(c.New); size > cap(a.free)-len(a.free) {
		a.free = make([]byte, 0, max(size, min(2*cap(a.free), 64<<10)))
	}
	keep := func(b []byte) []byte {
		a.free = append(a.free, b...)
		return slices.Clip(a.free[len(a.free)-len(b):])
	}
	if c.Key = keep(c.Key); c.New != nil {
		c.New = keep(c.New)
	}
	return c
}

// After returns the version that a step leads to, in memory.
func (v Version) After(step Step, compile Compiler) (Version, error) {
	tables, err := rowset.Decode(step.Rows)
	if err == nil && step.Source != "" {
		v.Schema, err = compile(v.Name, step.Source)
	}
	if err != nil {
		return v, err
	}
	var edits []prolly.Edit
	for _, t := range tables {
		for _, r := range t.Rows {
			edits = append(edits, prolly.Edit{Key: r.Key, Value: r.New})
		}
	}
	v.Rows, err = v.Rows.Apply(edits)
	return v, err
}

// Ranges returns where the compared database counts.
func (c *Comparison) Ranges() (Ranges, error) {
	if c.found != nil {
		return c.found.ranges, nil
	}
	return RangesOf(c.conn, c.New)
}

// FileSize returns the size of the compared database in bytes.
func (c *Comparison) FileSize() (int, error) {
	if c.found != nil {
		return c.found.fileSize, nil
	}
	size, err := c.conn.Value("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
	n, _ := size.(int64)
	return int(n), err
}
