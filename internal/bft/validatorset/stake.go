package validatorset

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Named returns the producers and then the stand-bys, as the directory names them. The caller must not change the list.
func (c Council) Named() []objectstore.Account { return c.named }

// Ranked returns a block's conduct, which may be nil, with a ranking by stake.
func Ranked(conduct *branch.Conduct, ranking []byte) *branch.Conduct {
	if len(ranking) == 0 {
		return conduct
	}
	with := *cmp.Or(conduct, &branch.Conduct{})
	with.Ranking = ranking
	return &with
}

// promote gives the seat of the member with the least stake to the stand-by with the most, if the stand-by ranks higher. Stake says
// nothing about whether a server runs. So one seat changes in an epoch, and only if every member has had a turn in the epoch's rounds,
// and no member has lied or missed a turn.
func (c *Council) promote(line []byte, rounds uint64) {
	n, ranking, late := c.seats(), c.conduct.Ranking, c.conduct.Late
	if len(line) <= n || rounds < uint64(n) || len(c.conduct.Liars) > 0 {
		return
	}
	before := c.line()
	if len(late) > 0 && slices.ContainsFunc(before[:n], func(p byte) bool { return late[p] > 0 }) {
		return
	}
	rank := func(i int) int {
		if at := bytes.IndexByte(ranking, line[i]); at >= 0 {
			return at
		}
		return len(ranking)
	}
	out, in := 0, n
	for i := range line {
		if i < n && rank(i) >= rank(out) {
			out = i
		} else if i > n && rank(i) < rank(in) {
			in = i
		}
	}
	if rank(in) < rank(out) {
		line[in], line[out] = line[out], line[in]
	}
}
