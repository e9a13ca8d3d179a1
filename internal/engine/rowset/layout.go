package rowset

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Layout describes the cells of a table's rows.
type Layout struct {
	_           struct{} `cbor:",toarray"`
	Key, Values []Column
}

// Column describes one cell.
type Column struct {
	_       struct{} `cbor:",toarray"`
	Name    string   // stays the same in all versions of the table
	Type    string   // "" for the place of a dropped column
	Default any      // the cell if a value ends before it
}

func (l Layout) check() error {
	if len(l.Key)+len(l.Values) > wire.MaxCells || slices.ContainsFunc(slices.Concat(l.Key, l.Values), func(c Column) bool { return !wire.IsCell(c.Default) }) {
		return errors.New("a layout has too many columns, or a default that is no cell")
	}
	return nil
}

func sameCell(a, b any) bool {
	switch a.(type) {
	case nil, int64, string, float64, bool:
		return a == b
	}
	if b == nil {
		return false
	}
	x, _ := wire.AppendRow(nil, []any{a}) // they are cells
	y, _ := wire.AppendRow(nil, []any{b})
	return bytes.Equal(x, y)
}

func sameColumn(a, b Column) bool {
	return a.Name == b.Name && a.Type == b.Type && sameCell(a.Default, b.Default)
}

// SameKey reports whether equal keys name the same row in both layouts.
func (l Layout) SameKey(other Layout) bool { return slices.EqualFunc(l.Key, other.Key, sameColumn) }

// Extends reports whether each row of an earlier layout has the same bytes and meaning in this one.
func (l Layout) Extends(earlier Layout) bool {
	return l.SameKey(earlier) && slices.EqualFunc(l.Values[:min(len(l.Values), len(earlier.Values))], earlier.Values, sameColumn)
}

// Cells decodes the value of a row. nil stays nil.
func (l Layout) Cells(value []byte) ([]any, error) {
	if value == nil {
		return nil, nil
	}
	cells, err := wire.DecodeRow(value)
	if err == nil && len(cells) > len(l.Values) {
		err = errors.New("a row has more values than its table has columns")
	}
	if err != nil {
		return nil, err
	}
	for _, c := range l.Values[len(cells):] {
		cells = append(cells, c.Default)
	}
	return cells, nil
}

// AppendValue appends the value of a row, without the cells at its end that have their default.
func (l Layout) AppendValue(dst []byte, cells []any) ([]byte, error) {
	n := len(cells)
	for n > 0 && sameCell(cells[n-1], l.Values[n-1].Default) {
		n--
	}
	return wire.AppendRow(dst, cells[:n])
}

// A Mapping matches the columns of two versions of a table by their names.
type Mapping struct {
	from, to Layout
	places   []int // for each value of from: its place in to, or -1
	same     bool  // the layouts are equal
}

// To returns the mapping to another layout.
func (l Layout) To(to Layout) Mapping {
	byName := map[string]int{}
	for i, c := range to.Values {
		if c.Type != "" {
			byName[c.Name] = i + 1
		}
	}
	m := Mapping{l, to, make([]int, len(l.Values)), l.Extends(to) && to.Extends(l)}
	for i, c := range l.Values {
		m.places[i] = byName[c.Name] - 1
	}
	return m
}

func (l Layout) defaults() []any {
	cells := make([]any, len(l.Values))
	for i, c := range l.Values {
		cells[i] = c.Default
	}
	return cells
}

// Convert returns a value in the other layout, without the cells that have no place there.
func (m Mapping) Convert(value []byte) ([]byte, error) {
	cells, err := m.from.Cells(value)
	if err != nil {
		return nil, err
	}
	converted := m.to.defaults()
	for i, at := range m.places {
		if at >= 0 {
			converted[at] = cells[i]
		}
	}
	return m.to.AppendValue(nil, converted)
}

// ErrStale means that a row does not have the old values of a change, or no place for its new ones.
var ErrStale = errors.New("the row has changed")

// Apply returns the cells of a row after a change, or nil if it deletes the row. present is the row's value in the other layout. An update needs the
// old values of the cells that it changes, and a deletion those of all cells.
func (m Mapping) Apply(c Change, present []byte) ([]any, error) {
	_, erased := wire.ErasedHash(present)
	hasOldValue := (c.Old == nil) == (present == nil) && bytes.Equal(c.Old, present)
	if !m.same || !hasOldValue || erased {
		return m.applyByCell(c, present)
	}

	cells, err := m.to.Cells(c.New)
	for i := range cells {
		if m.to.Values[i].Type == "" {
			cells[i] = nil
		}
	}
	return cells, err
}

// applyByCell is Apply for any present value.
func (m Mapping) applyByCell(c Change, present []byte) ([]any, error) {
	old, err1 := m.from.Cells(c.Old)
	new, err2 := m.from.Cells(c.New)
	cells, err3 := m.to.Cells(present)
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return nil, err
	case (old == nil) != (cells == nil):
		return nil, ErrStale
	case old == nil:
		cells = m.to.defaults()
	}
	for i, at := range m.places {
		from := m.from.Values[i]
		switch {
		case from.Type == "", old != nil && new != nil && sameCell(old[i], new[i]):
		case at < 0 && (new == nil || old == nil && sameCell(new[i], from.Default)):
		case at < 0, m.to.Values[at].Type != from.Type, old != nil && !sameCell(old[i], cells[at]):
			return nil, ErrStale
		case new != nil:
			cells[at] = new[i]
		default:
			cells[at] = m.to.Values[at].Default
		}
	}
	for i, column := range m.to.Values {
		if column.Type == "" {
			cells[i] = nil
		} else if new == nil && !sameCell(cells[i], column.Default) { // the signer has not seen this value
			return nil, ErrStale
		}
	}
	if new == nil {
		return nil, nil
	}
	return cells, nil
}
