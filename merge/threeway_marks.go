package merge

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Values alone can mislead a merge by cell. If a payment of 5 was cherry-picked, both sides show it, and the rule DELTA would add up 10.
// And a row does not show that its writer has no right to write on the target. Before the rows are merged, this file reads the transactions
// of both sides, and marks such cells, so that mergeRow does not take them for ordinary changes.

// mark finds the cells that need a decision because of the transactions that wrote them.
//
// Twice gets the cells of each transaction that both sides have run, excluded or reverted since the merge bases: DELTA would
// count it twice. Denied gets the cells that the source brings from a signer who may not write on the target, or who signed with
// keys that the account has replaced. Reverted transactions are left out of Denied.
//
// there lists the blocks that the source has and the target lacks. overruled lists the transactions that are in effect on the
// source, but failed or were excluded on the target.
func (m *threeWay) mark(in Input, there []history.LineBlock, overruled []objectstore.Hash) error {
	m.Twice, m.Denied = Cells{}, Cells{}
	rows := history.NewChangeLists(in.History)
	if err := m.markTwice(in, rows); err != nil {
		return err
	}
	return m.markDenied(in, rows, there, overruled)
}

// markTwice fills m.Twice. It takes each transaction that both sides have met, and marks its cells if its fate differs from that in the
// merge bases on both sides.
func (m *threeWay) markTwice(in Input, rows *history.ChangeLists) error {
	calls, err := in.metOnBothSides(m.Bases)
	if err != nil {
		return err
	}
	heads := append([]objectstore.Hash{in.Target, in.Source}, m.Bases...)
	for _, id := range calls {
		twins, err := in.twins(id, heads)
		if err != nil {
			return err
		}
		story := func(head objectstore.Hash) (all string, err error) {
			for _, c := range twins {
				one, err := c.Story(head)
				if err != nil {
					return "", err
				}
				all += one + "\n"
			}
			return all, nil
		}
		base, err1 := in.reader().Join(m.Bases, story)
		ours, err2 := story(in.Target)
		theirs, err3 := story(in.Source)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		if ours == base || theirs == base {
			continue
		}
		for _, c := range twins {
			for _, head := range heads {
				e, err := c.At(head)
				if err == nil {
					err = in.reader().Wrote(rows, m.Twice, e, withoutRules(m.table))
				}
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// markDenied fills m.Denied. It asks of each successful transaction of the source whether its signer may write on the target.
func (m *threeWay) markDenied(in Input, rows *history.ChangeLists, there []history.LineBlock, overruled []objectstore.Hash) error {
	answers := map[string]error{} // results of in.May, by account and keys
	check := func(e history.Execution) error {
		keys, err := in.Verifier.SignedBy(e.Account, e.By, e.Seal)
		if err != nil {
			return fmt.Errorf("block %s of the source: %w", e.Block.Short(), err)
		}
		who := string(e.Account) + string(keys)
		answer, known := answers[who]
		if !known {
			answer = in.May(e.Account, keys)
			answers[who] = answer
		}
		if answer != nil && in.MayCall != nil {
			h, err := sqlcontract.DecodeHeader(e.Header)
			if err != nil {
				return err
			}
			_, answer = in.MayCall(h, keys, h.Created, answer) // the merge brings only its rows, so the time of the merge does not matter
		}
		if answer == nil || !denied(answer) {
			return answer
		}
		if counts, err := in.countsInSource(e, m.Bases); err != nil || !counts {
			return err
		}
		return in.reader().Wrote(rows, m.Denied, e, withoutRules(m.table))
	}
	for _, b := range there {
		for i, c := range b.Entries {
			if !c.OK() {
				continue
			}
			e, err := history.Executed(b.ID, i, c)
			if err == nil {
				err = check(e)
			}
			if err != nil {
				return err
			}
		}
	}
	for _, id := range overruled {
		c, err := in.reader().Call(id)
		if err != nil {
			return err
		}
		e, err := c.At(in.Source)
		if err == nil && !e.Block.IsZero() {
			err = check(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// countsInSource reports whether an execution is in effect and not reverted on the source, and differs from the execution that
// is in effect in the merge bases.
func (in Input) countsInSource(e history.Execution, bases []objectstore.Hash) (bool, error) {
	c, err := in.reader().Call(e.Transaction)
	if err != nil {
		return false, err
	}
	onSource, err1 := c.At(in.Source)
	base, err2 := in.reader().Join(bases, c.Run)
	revert, err3 := in.reader().RevertedBy(e.Transaction, in.Source, nil)
	return onSource.Block == e.Block && history.Text(onSource) != base && revert.IsZero(), errors.Join(err1, err2, err3)
}

// twins returns a transaction and all transactions with the same idempotency key in the states of heads. Each line may have run
// a different transaction under that key.
func (in Input) twins(id objectstore.Hash, heads []objectstore.Hash) ([]*history.PastCall, error) {
	c, err := in.reader().Call(id)
	if err != nil || !c.Is.Keyed {
		return []*history.PastCall{c}, err
	}
	list := []*history.PastCall{c}
	for _, head := range heads {
		state, err := in.state(head)
		if err != nil {
			return nil, err
		}
		twin, err := sqlcontract.CountsIn(state.Get, c.Is.Once)
		if err != nil {
			return nil, err
		}
		if twin.IsZero() || slices.ContainsFunc(list, func(c *history.PastCall) bool { return c.Is.Transaction == twin }) {
			continue
		}
		if c, err = in.reader().Call(twin); err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	return list, nil
}

// metOnBothSides gives the transactions that both sides may have run, excluded or reverted since the merge bases. It
// reads the blocks of the side that is nearer to the bases.
func (in Input) metOnBothSides(bases []objectstore.Hash) ([]objectstore.Hash, error) {
	near, far := in.Target, in.Source
	a, err1 := in.distanceToBases(near, bases)
	b, err2 := in.distanceToBases(far, bases)
	if err := errors.Join(err1, err2); err != nil {
		return nil, history.Lacking(err)
	}
	if b < a {
		near, far = far, near
	}
	state, err := in.state(far)
	if err != nil {
		return nil, err
	}
	isInFarHistory := map[objectstore.Hash]bool{} // whether a block is in the history of far
	isListedOnFarSide := func(tx objectstore.Hash) (bool, error) {
		blocks, err := in.Places(tx)
		if err != nil {
			return false, err
		}
		for _, id := range blocks {
			is, known := isInFarHistory[id]
			if !known {
				if is, err = in.History.IsAncestor(id, far); err != nil {
					return false, history.Lacking(err)
				}
				isInFarHistory[id] = is
			}
			if is {
				return true, nil
			}
		}
		return false, nil
	}

	var list []objectstore.Hash
	done := map[objectstore.Hash]bool{}
	read := map[[2]objectstore.Hash]bool{}
	for _, base := range bases {
		err := in.eachDifferingEntry(near, base, read, func(c history.Entry) error {
			reverted, err := history.RevertOf(c)
			if err != nil {
				return err
			}
			for _, id := range append(reverted, c.Transaction.ID()) {
				if done[id] {
					continue
				}
				done[id] = true
				is, err := isListedOnFarSide(id)
				if err == nil && !is && c.Keyed {
					var twin objectstore.Hash
					twin, err = sqlcontract.CountsIn(state.Get, c.Once)
					is = !twin.IsZero()
				}
				if err != nil {
					return err
				}
				if is {
					list = append(list, id)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}

// distanceToBases counts the blocks between a head and the merge bases, along the lines of both.
func (p *Past) distanceToBases(head objectstore.Hash, bases []objectstore.Hash) (n branch.Number, err error) {
	for _, base := range bases {
		fork, err := p.History.Fork(head, base)
		if err != nil {
			return 0, err
		}
		for _, id := range []objectstore.Hash{head, base} {
			b, err := p.History.Read(id)
			if err != nil {
				return 0, err
			}
			n += b.Number
			if fork.IsZero() {
				continue
			}
			if b, err = p.History.Read(fork); err != nil {
				return 0, err
			}
			n -= b.Number
		}
	}
	return n, nil
}

// eachDifferingEntry calls fn for each transaction that makes the states of two blocks differ: each one that succeeded on either line since
// the fork. For a merge by cell it also visits the transactions between the merge's source and its bases, and, if the merge has
// choices, those between its target and its bases.
func (p *Past) eachDifferingEntry(a, b objectstore.Hash, done map[[2]objectstore.Hash]bool, fn func(history.Entry) error) error {
	pair := [2]objectstore.Hash{a, b}
	if a == b || done[pair] {
		return nil
	}
	done[pair] = true
	fork, err := p.History.Fork(a, b)
	if err != nil {
		return history.Lacking(err)
	}
	for _, id := range pair {
		for id != fork {
			b, err := p.History.Read(id)
			if err != nil {
				return history.Lacking(err)
			}
			entries, err := history.ReadBlock(p.History, b)
			if err != nil {
				return history.Lacking(err)
			}
			for _, e := range entries {
				if !e.OK() {
					continue
				}
				if err := fn(e); err != nil {
					return err
				}
			}
			if len(b.Parents) == 0 {
				break
			}
			if len(b.Parents) == 2 {
				record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
				if err != nil {
					return history.Lacking(err)
				}
				sides := b.Parents
				if record.Kind != branch.Consistent {
					sides = nil
				} else if choices, err := p.reader().Choices(b); err != nil {
					return err
				} else if len(choices) == 0 {
					sides = sides[1:]
				}
				for _, side := range sides {
					for _, base := range record.Bases {
						if err := p.eachDifferingEntry(side, base, done, fn); err != nil {
							return err
						}
					}
				}
			}
			id = b.Parents[0]
		}
	}
	return nil
}

// denied tells whether an error means that a right is missing.
func denied(err error) bool {
	return fault.Of(err).Class() == fault.ClassDenied
}
