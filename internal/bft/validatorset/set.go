// Package validatorset finds the BFT validator set of a branch in a stored ledger, and keeps what its members have signed:
// finality certificates and evidence of equivocation.
//
// [Next] returns the set that makes the next block, and [ForBlock] the set that made a given one. Both read only stored
// data and, for a set's first block, the clock. Package quorum has the rules of a set, package simplex is the consensus
// protocol, and package validator runs it.
package validatorset

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Next is quorum.After for the current state of the directory.
func Next(l *ledger.Ledger, id branch.ID, parent branch.Block) (quorum.Set, bool, error) {
	state, err := l.DD().Head()
	if err != nil {
		return quorum.Set{}, false, err
	}
	return quorum.After(l.History().Read, id, parent, state.Block().ID, l.DD().At, func() int64 { return l.Now().UnixMilli() })
}

// HandoverPending reports whether a validator set still makes the blocks of a branch for which the directory names other producers.
func HandoverPending(l *ledger.Ledger, id branch.ID) (bool, error) {
	head, err1 := l.History().ReadHead(l.Store(), id)
	state, err2 := l.DD().Head()
	if err := cmp.Or(err1, err2); err != nil {
		return false, err
	}
	now, active, err1 := Next(l, id, head)
	named, _, err2 := quorum.FromDirectory(state, id)
	if err := cmp.Or(err1, err2); err != nil || !active {
		return false, err
	}
	return !slices.Equal(now.Appointed(), named.Appointed()), nil
}

// Producers returns the members and standbys of a branch's current set and of its appointed
// successor. It returns none if the branch has a single producer.
func Producers(l *ledger.Ledger, id branch.ID) (list []objectstore.Account, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	b, err := l.History().ReadHead(l.Store(), id)
	if err != nil {
		return nil, err
	}
	next, _, err := quorum.FromDirectory(state, id)
	list = slices.Clone(next.Appointed())
	if err == nil && b.Together(id) {
		if state, err = l.DD().At(b.Directory); err != nil {
			return nil, err
		}
		now, _, e := quorum.FromDirectory(state, id)
		err = e
		for _, a := range now.Appointed() {
			if !slices.Contains(list, a) {
				list = append(list, a)
			}
		}
	}
	return list, err
}

// ForBlock returns the set that has made a block.
func ForBlock(l *ledger.Ledger, b branch.Block) (quorum.Set, error) {
	return quorum.FromHeaders(b, l.History().Read, l.DD().At)
}

// WithNewerKeys returns a set that also accepts newer keys for a ballot. For a Final ballot these are the keys at the
// directory block that the final block names, so that anybody can check its certificate; for other ballots, the
// newest keys. Otherwise members that change their keys while the branch is idle could never make a block again.
func WithNewerKeys(l *ledger.Ledger, c quorum.Set, b simplex.Ballot) (quorum.Set, error) {
	state, err := l.DD().Head()
	if err == nil && b.Kind == simplex.Final {
		var block branch.Block
		if block, err = l.History().Read(objectstore.Hash(b.Block)); err == nil {
			state, err = l.DD().At(block.Directory)
		}
	}
	return c.WithKeys(state), err
}
