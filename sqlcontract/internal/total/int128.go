package total

import "math/bits"

// int128 is a 128-bit number in two's complement. Sums of int64 always fit.
type int128 struct {
	hi int64
	lo uint64
}

func wide(n int64) int128 { return int128{n >> 63, uint64(n)} }

func (a int128) add(b int128) int128 {
	lo, carry := bits.Add64(a.lo, b.lo, 0)
	return int128{a.hi + b.hi + int64(carry), lo}
}

func (a int128) negate() int128 {
	lo, borrow := bits.Sub64(0, a.lo, 0)
	return int128{-a.hi - int64(borrow), lo}
}

// int64 gives the number if it fits.
func (a int128) int64() (int64, bool) {
	n := int64(a.lo)
	return n, a == wide(n)
}
