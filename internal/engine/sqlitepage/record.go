package sqlitepage

import (
	"encoding/binary"
	"math"
	"slices"
)

// Keys returns the first values of each entry on a page of an index b-tree, as nil, int64, float64, string or []byte. A whole number
// in a column of the type REAL may come as an int64.
func (r *Reader) Keys(page Page, columns int) (keys [][]any, err error) {
	err = r.eachRecord(page, func(record []byte) error {
		key, err := firstValues(record, columns)
		keys = append(keys, key)
		return err
	})
	return keys, err
}

// Width returns the highest number of values that an entry on a page has.
func (r *Reader) Width(page Page) (width int, err error) {
	err = r.eachRecord(page, func(record []byte) error {
		types, _, err := splitRecord(record)
		count := 0
		for ; len(types) > 0; count++ {
			_, types = varint(types)
		}
		width = max(width, count)
		return err
	})
	return width, err
}

// eachRecord calls fn with each whole entry of a page.
func (r *Reader) eachRecord(page Page, fn func(record []byte) error) error {
	n, err := r.node(page.Number)
	if err != nil {
		return err
	}
	if page.Size > 1 { // the overflow pages take the place of this one
		n.data = slices.Clone(n.data)
		n.pointers = slices.Clone(n.pointers)
	}

	var c cell
	for i := range n.cells {
		if err := n.readCell(i, &c); err != nil {
			return err
		}
		record := slices.Clip(c.local)
		if err := r.eachOverflowPage(c.overflow, func(part []byte) { record = append(record, part...) }); err != nil {
			return err
		}
		if err := fn(record); err != nil {
			return err
		}
	}
	return nil
}

// splitRecord returns the serial types of a record, and its values.
func splitRecord(record []byte) (types, values []byte, err error) {
	end, rest := varint(record)
	start := len(record) - len(rest)
	if rest == nil || end < int64(start) || end > int64(len(record)) {
		return nil, nil, ErrDamaged
	}
	return record[start:end], record[end:], nil
}

func firstValues(record []byte, count int) ([]any, error) {
	types, rest, err := splitRecord(record)
	if err != nil {
		return nil, err
	}

	values := make([]any, count)
	for i := range values {
		var serialType int64
		serialType, types = varint(types)
		size := sizeOf(serialType)
		if types == nil || size < 0 || size > int64(len(rest)) {
			return nil, ErrDamaged
		}
		values[i], rest = valueOf(serialType, rest[:size]), rest[size:]
	}
	return values, nil
}

// Serial types. Those from 1 to 6 are integers, and from firstString on they alternate between a BLOB and a text.
const (
	serialNull  = 0
	serialFloat = 7
	serialZero  = 8
	serialOne   = 9
	firstString = 12
)

// sizeOf returns the number of bytes that a value has, or -1 for a type that no file has.
func sizeOf(serialType int64) int64 {
	switch {
	case serialType < 0:
		return -1
	case serialType >= firstString:
		return (serialType - firstString) / 2
	}
	return [firstString]int64{0, 1, 2, 3, 4, 6, 8, 8, 0, 0, -1, -1}[serialType]
}

func valueOf(serialType int64, data []byte) any {
	switch {
	case serialType == serialNull:
		return nil
	case serialType == serialFloat:
		return math.Float64frombits(binary.BigEndian.Uint64(data))
	case serialType == serialZero, serialType == serialOne:
		return serialType - serialZero
	case serialType >= firstString && serialType%2 == 0:
		return append([]byte{}, data...)
	case serialType >= firstString:
		return string(data)
	}

	n := int64(int8(data[0]))
	for _, b := range data[1:] {
		n = n<<8 | int64(b)
	}
	return n
}
