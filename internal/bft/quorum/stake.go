package quorum

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Appointed returns the validators and then the standbys, as the directory names them. The caller must not change the list.
func (c Set) Appointed() []object.Account { return c.appointed }

// Ranked returns a block's conduct, which may be nil, with a ranking by stake.
func Ranked(conduct *header.Conduct, ranking []byte) *header.Conduct {
	if len(ranking) == 0 {
		return conduct
	}
	with := *cmp.Or(conduct, &header.Conduct{})
	with.Ranking = ranking
	return &with
}

// promote replaces the member with the least stake by the standby with the most, if the standby ranks higher. Stake says
// nothing about whether a server runs. So one member changes in an epoch, and only if the epoch had a round for every
// member to lead, and no member has equivocated or missed its round.
func (c *Set) promote(order []byte, rounds uint64) {
	n, ranking, late := c.size(), c.conduct.Ranking, c.conduct.Late
	if len(order) <= n || rounds < uint64(n) || len(c.conduct.Liars) > 0 {
		return
	}
	before := c.order()
	if len(late) > 0 && slices.ContainsFunc(before[:n], func(p byte) bool { return late[p] > 0 }) {
		return
	}
	rank := func(i int) int {
		if at := bytes.IndexByte(ranking, order[i]); at >= 0 {
			return at
		}
		return len(ranking)
	}
	out, in := 0, n
	for i := range order {
		if i < n && rank(i) >= rank(out) {
			out = i
		} else if i > n && rank(i) < rank(in) {
			in = i
		}
	}
	if rank(in) < rank(out) {
		order[in], order[out] = order[out], order[in]
	}
}
