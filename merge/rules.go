package merge

import (
	"bytes"
	"cmp"
	"math/bits"
	"strings"
)

// Rule says how to settle a cell that both sides changed. It is a row of the system
// contract aergo_merge.
type Rule struct {
	By       string // SAME OURS THEIRS MAX MIN DELTA ACTION MANUAL; "" means MANUAL
	FromZero bool   // DELTA takes 0 as the base of rows that both sides inserted
	Action   string // for ACTION
}

// Kind says why a cell or a row is in conflict.
type Kind string

// The kinds of conflicts.
const (
	KindCell       Kind = "cell"          // both sides changed the cell, and no rule settles it
	KindRow        Kind = "row"           // one side deleted the row, the other changed or deleted it
	KindKey        Kind = "key"           // each side inserted a row of its own under the same key of an identity column
	KindOverflow   Kind = "overflow"      // the result of DELTA does not fit 64 bits
	KindTwice      Kind = "twice"         // the same transaction wrote the cell on both sides
	KindCrissCross Kind = "criss-cross"   // the merge bases have different values, or the value was erased
	KindDenied     Kind = "not permitted" // the signer on the source has no right to write on the target
)

// Cell is a cell in the base, on our side and on their side. Absent says on which sides
// the row does not exist; the value is nil there.
type Cell struct {
	Base, Ours, Theirs any
	BaseAbsent         bool
}

// runAction runs the PRIVATE READONLY action of a USING ACTION rule.
type runAction func(action string, c Cell) (v any, ok bool, err error)

// settle decides a cell that both sides changed. s is KindTwice, KindCrissCross or
// KindDenied if one applies. settle gives the merged value or the kind of conflict. An
// error means that the merge could not be computed.
func (r Rule) settle(c Cell, s Kind, run runAction) (any, Kind, error) {
	conflict := cmp.Or(s, KindCell)
	if s == KindDenied {
		return nil, conflict, nil
	}
	switch r.By {
	case "SAME":
		if equalCell(c.Ours, c.Theirs) {
			return c.Ours, "", nil
		}
	case "OURS":
		return c.Ours, "", nil
	case "THEIRS":
		return c.Theirs, "", nil
	case "MAX":
		return pick(c, compareCells(c.Ours, c.Theirs) >= 0), "", nil
	case "MIN":
		return pick(c, compareCells(c.Ours, c.Theirs) <= 0), "", nil
	case "DELTA":
		if s != "" || c.BaseAbsent && !r.FromZero {
			return nil, conflict, nil
		}
		return delta(c)
	case "ACTION":
		if s != "" {
			return nil, conflict, nil
		}
		v, ok, err := run(r.Action, c)
		if !ok {
			return nil, conflict, err
		}
		return v, "", err
	}
	return nil, conflict, nil
}

func pick(c Cell, ours bool) any {
	if ours {
		return c.Ours
	}
	return c.Theirs
}

// delta returns ours + theirs - base, so both sides' differences are added to the base.
func delta(c Cell) (any, Kind, error) {
	ours, ok1 := c.Ours.(int64)
	theirs, ok2 := c.Theirs.(int64)
	base, ok3 := c.Base.(int64)
	if c.BaseAbsent {
		base, ok3 = 0, true
	}
	if !ok1 || !ok2 || !ok3 {
		return nil, KindCell, nil // the column allowed NULL once
	}
	sum, ok := addExact(ours, theirs, base)
	if !ok {
		return nil, KindOverflow, nil
	}
	return sum, "", nil
}

// addExact gives a+b-c if the result fits 64 bits. Intermediate sums may be larger.
func addExact(a, b, c int64) (sum int64, ok bool) {
	high := func(v int64) uint64 { return uint64(v >> 63) } // the upper half of v in 128 bits
	low, carry := bits.Add64(uint64(a), uint64(b), 0)
	top, _ := bits.Add64(high(a), high(b), carry)
	low, borrow := bits.Sub64(low, uint64(c), 0)
	top, _ = bits.Sub64(top, high(c), borrow)
	sum = int64(low)
	return sum, top == high(sum)
}

// compareCells orders values as SQLite's ORDER BY with BINARY collation does: NULL,
// INTEGER, TEXT, BLOB.
func compareCells(a, b any) int {
	if x, y := rank(a), rank(b); x != y {
		return cmp.Compare(x, y)
	}
	switch a := a.(type) {
	case int64:
		return cmp.Compare(a, b.(int64))
	case string:
		return strings.Compare(a, b.(string))
	case []byte:
		return bytes.Compare(a, b.([]byte))
	}
	return 0
}

func rank(v any) int {
	switch v.(type) {
	case nil:
		return 0
	case int64:
		return 1
	case string:
		return 2
	}
	return 3
}

func equalCell(a, b any) bool { return rank(a) == rank(b) && compareCells(a, b) == 0 }
