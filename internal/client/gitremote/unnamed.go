package gitremote

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
)

// Unnamed returns the branches that a push without names must name: the current one, the registered ones that the repository has, and those
// on which the user has run requests from there. It leaves out those that another account produces, and the registered ones that the
// repository lacks. A push finds other branches by itself, but only once they have a block of their own there.
func (t *Target) Unnamed(ctx context.Context) (names []string, err error) {
	c, err := t.contents(ctx)
	l := t.local.Ledger()
	if err != nil || c.ledger != l.ID() {
		return nil, err
	}
	shared, err := registeredBranches(l, c)
	if err != nil {
		return nil, err
	}
	ran, err := branchesThatRan(l, c)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Concat(shared, ran, []string{l.Current()}) {
		isDue, err := t.isDue(c, name)
		if err != nil {
			return nil, err
		}
		if isDue && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// registeredBranches returns the registered branches that the replica and the repository both have.
func registeredBranches(l *ledger.Ledger, c *contents) (names []string, err error) {
	branches, err := l.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if _, isThere := c.heads[b.ID]; isThere && b.Registered && !b.Deleted {
			names = append(names, b.Name)
		}
	}
	return names, nil
}

// branchesThatRan returns the branches on which requests have run here that still wait in the repository.
func branchesThatRan(l *ledger.Ledger, c *contents) (names []string, err error) {
	err = c.eachRequest(func(q request.Request, _ []byte) error {
		if q.Refused != nil || q.Kind == request.Change {
			return nil
		}
		st, err := request.Look(l, q)
		if isRefusal(err) {
			return nil
		}
		if err == nil && st.Ran() && !slices.Contains(names, st.Branch) {
			names = append(names, st.Branch)
		}
		return err
	})
	return names, err
}

// isDue reports whether the user produces a branch, and the repository has an older head of it, or has never had the user's draft.
func (t *Target) isDue(c *contents, name string) (bool, error) {
	l := t.local.Ledger()
	b, err := l.Branch(name)
	if isRefusal(err) { // it was deleted
		return false, nil
	}
	if err != nil || b.Scratch || b.LocalOnly {
		return false, err
	}
	produces, err := t.produces(b)
	if err != nil || !produces {
		return false, err
	}

	there, isThere := c.heads[b.ID]
	if !isThere || there.Head.Delete || there.Head.Block == b.Head {
		return !isThere && !b.Registered, nil
	}
	isKnown, err := l.History().Whole(there.Head.Block)
	if err != nil || !isKnown {
		return false, err
	}
	return ledger.Before(l.History(), there.Head.Block, b.Head)
}

func (t *Target) produces(b ledger.Branch) (bool, error) {
	l := t.local.Ledger()
	account, err := l.AccountFor(t.key)
	if err != nil || !b.Registered {
		return b.Creator == account, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	known, _, err := state.Branch(b.ID)
	return known.Producer == account, err
}
