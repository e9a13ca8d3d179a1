package cellmerge

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Absent stands for the cell of a row that does not exist.
type Absent struct{}

// Alike tells whether a cell that went from a to b on the source, and from c to d on the target, changed in the same way. later is the time
// in ms from the block on the source to that on the target.
//
// The verdicts of a strict merge depend on it, so its results are part of the format.
func Alike(a, b, c, d any, later int64) bool {
	if Same(a, b) && Same(c, d) || Same(a, c) && Same(b, d) {
		return true
	}
	if Same(b, d) { // same result from different old values: the value was set, not added to
		return false
	}
	if same, _ := sqlvalue.SameDifference(orZero(a), orZero(b), orZero(c), orZero(d)); same {
		return true
	}
	was, ok1 := number(a)
	is, ok2 := number(b)
	had, ok3 := number(c)
	has, ok4 := number(d)
	if ok1 && ok2 && ok3 && ok4 && is-was == has-had { // also if the differences wrap around
		return true
	}
	return ok2 && ok4 && later != 0 && has-is == later && !Same(a, b) && !Same(c, d) && none(a) == none(c)
}

// Same tells whether two cells have the same type and value. Either may be NULL or Absent.
func Same(a, b any) bool {
	if x, isBlob := a.([]byte); isBlob {
		y, isBlob := b.([]byte)
		return isBlob && bytes.Equal(x, y)
	}
	return a == b
}

// none reports whether a cell has no value. Setting a first time, such as that of a payment, differs from replacing a time.
func none(v any) bool {
	_, isAbsent := v.(Absent)
	return isAbsent || v == nil
}

// orZero returns 0 for the cell of a row that does not exist, because adding 5 to a missing row inserts 5.
func orZero(v any) any {
	if _, no := v.(Absent); no {
		return int64(0)
	}
	return v
}

// number returns the value of an INTEGER cell, see orZero.
func number(v any) (n int64, ok bool) {
	n, ok = orZero(v).(int64)
	return n, ok
}
