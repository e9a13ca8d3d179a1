// Package rowset has the row changes that a transaction signs in place of its statements.
//
// A set is a sequence of tables in the order of their keys. Each item is canonical CBOR:
//
//	table   bytes(prefix of its state keys)  bytes(layout)  array head(n)  n rows, by key
//	row     bytes(rest of the state key)  bytes(old value)  bytes(new value)
//
// The values are those of the state map, and empty if the row does not exist. The [Layout] says what their cells mean, so the changes also
// apply to another version of the table.
package rowset

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Change is the change of one row. Old and New are nil if the row does not exist.
type Change struct{ Key, Old, New []byte }

// MaxRow is the size of the largest row on engine 2, in bytes: a value of 16 MiB, and 1 MiB for the others.
const MaxRow = 17 << 20

// PartSize is the largest sum of [Change.Size] in one transaction. It has room for the largest row, or for some
// 130,000 small ones. A block takes about ten times as much memory.
const PartSize = MaxRow + 4<<10

// rowOverhead is what a row costs in a block besides its key and values, in bytes.
const rowOverhead = 80

// Size returns the bytes that the change takes in a block.
func (c Change) Size() int { return len(c.Key) + len(c.Old) + len(c.New) + rowOverhead }

// Table has the changes of one table.
type Table struct {
	Contract, Name string // as in state keys
	Layout         Layout
	Rows           []Change
}

// Encode returns the set of changes with different keys, which it sorts. layoutOf gets the names that state keys have.
func Encode(rows []Change, layoutOf func(contract, table string) (Layout, error)) ([]byte, error) {
	slices.SortFunc(rows, inKeyOrder)
	size := 0
	for _, r := range rows {
		size += r.Size() - rowOverhead
	}
	data := make([]byte, 0, size)
	for len(rows) > 0 {
		contract, table, prefix, err := tableOf(rows[0].Key)
		if err != nil {
			return nil, err
		}
		layout, err1 := layoutOf(contract, table)
		described, err2 := wire.Marshal(layout)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		n := 1
		for n < len(rows) && bytes.HasPrefix(rows[n].Key, prefix) {
			n++
		}
		data = wire.AppendArray(wire.AppendBytes(wire.AppendBytes(data, prefix), described), n)
		for _, r := range rows[:n] {
			data = appendChange(data, Change{r.Key[len(prefix):], r.Old, r.New})
		}
		rows = rows[n:]
	}
	return data, nil
}

// tableOf returns the table of a state key, or of the prefix of a table's keys.
func tableOf(key []byte) (contract, table string, prefix []byte, err error) {
	cells, err := wire.DecodeKey(key)
	if len(cells) >= 2 {
		contract, _ = cells[0].(string)
		table, _ = cells[1].(string)
	}
	if contract == "" || table == "" {
		return "", "", nil, errors.Join(err, errors.New("a key does not begin with a contract and a table"))
	}
	prefix, err = wire.AppendKey(nil, contract, table)
	return contract, table, prefix, err
}

func appendChange(data []byte, c Change) []byte {
	return wire.AppendBytes(wire.AppendBytes(wire.AppendBytes(data, c.Key), c.Old), c.New)
}

func readChange(data []byte) (c Change, rest []byte, err error) {
	var parts [3][]byte
	for i := range parts {
		if parts[i], data, err = wire.ReadBytes(data); err != nil {
			return c, nil, err
		} else if len(parts[i]) == 0 {
			parts[i] = nil
		}
	}
	return Change{parts[0], parts[1], parts[2]}, data, nil
}

// Decode returns the tables of a set. The values share memory with data, and are not checked.
func Decode(data []byte) ([]Table, error) {
	var keys []byte
	return walk(data, func(t *Table, n int, prefix []byte, c Change) {
		if t.Rows == nil {
			t.Rows = make([]Change, 0, n)
		}
		if size := len(prefix) + len(c.Key); cap(keys)-len(keys) < size {
			keys = make([]byte, 0, size*min(n, 1024))
		}
		keys = append(append(keys[len(keys):], prefix...), c.Key...)
		t.Rows = append(t.Rows, Change{slices.Clip(keys), c.Old, c.New})
	})
}

// Changes returns the rows of all tables of a set, in their order.
func Changes(data []byte) (changes []Change, err error) {
	tables, err := Decode(data)
	if err != nil {
		return nil, err
	}
	for _, table := range tables {
		changes = append(changes, table.Rows...)
	}
	return changes, nil
}

// Outline checks a set as Decode does. It returns its tables without their rows, and the number of rows by the names of the tables.
func Outline(data []byte) (tables []Table, rows map[string]int, err error) {
	rows = map[string]int{}
	tables, err = walk(data, func(t *Table, n int, _ []byte, _ Change) { rows[t.Name] = n })
	return tables, rows, err
}

// walk calls fn for each of the n rows of each table. The key of the change lacks the prefix.
func walk(data []byte, fn func(t *Table, n int, prefix []byte, c Change)) (tables []Table, err error) {
	var previous []byte
	for size := 0; len(data) > 0; {
		t, prefix, n, rest, err := readTable(data)
		if err != nil || bytes.Compare(previous, prefix) >= 0 || n == 0 || n > PartSize/rowOverhead {
			return nil, errors.Join(err, fmt.Errorf("table %d of the row changes is malformed or out of order", len(tables)))
		}
		var c Change
		for i := range n {
			last := c.Key
			if c, rest, err = readChange(rest); err != nil || bytes.Compare(last, c.Key) >= 0 || c.Old == nil && c.New == nil || len(prefix)+len(c.Key) > wire.MaxKey {
				return nil, errors.Join(err, fmt.Errorf("row %d of the changes of %q is malformed or out of order", i, t.Name))
			}
			if size += len(prefix) + c.Size(); size > PartSize {
				return nil, fmt.Errorf("the row changes have more than %d bytes", PartSize)
			}
			fn(&t, n, prefix, c)
		}
		tables, previous, data = append(tables, t), prefix, rest
	}
	return tables, nil
}

// maxLayout is the size of the largest encoded layout.
const maxLayout = 4 << 20

// readTable reads what precedes the rows of a table.
func readTable(data []byte) (t Table, prefix []byte, n int, rest []byte, err error) {
	written, rest, err1 := wire.ReadBytes(data)
	described, rest, err2 := wire.ReadBytes(rest)
	n, rest, err3 := wire.ReadArray(rest)
	if t.Contract, t.Name, prefix, err = tableOf(written); len(prefix) != len(written) {
		err = errors.Join(err, errors.New("the prefix of a table has more than two names"))
	}
	return t, prefix, n, rest, errors.Join(err, err1, err2, err3, wire.UnmarshalLimit(described, &t.Layout, maxLayout), t.Layout.check())
}
