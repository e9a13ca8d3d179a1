package ledger

import (
	"cmp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Access returns what the read rules of main's head show to the reader (see For), or nil if they hide nothing. It is fast. Call it
// after choosing the blocks to read, so that the rules are not older than the rows.
func (r *Ledger) Access() (*sqlcontract.Access, error) {
	if r.asks == nil {
		return nil, nil
	}
	return r.AccessOf(*r.asks)
}

// A ruling has what decides the access of all accounts, until a ref of the store changes.
type ruling struct {
	refs      int // see objectstore.DB.RefsVersion
	directory dd.State
	main      objectstore.Hash // the state of its head, or zero if there are no read rules
	readers   opaque.Memo[objectstore.Account, *sqlcontract.Access]
}

// AccessOf is Access for any account.
func (r *Ledger) AccessOf(account objectstore.Account) (*sqlcontract.Access, error) {
	refs, stable := r.db.RefsVersion()
	if last := opaque.Load(r.ruling); stable && last != nil && last.refs == refs {
		return last.accessOf(r.engine, account)
	}
	s, err := r.directory.Head()
	if err != nil {
		return nil, err
	}
	if exempt, err := s.ReadsAll(account); exempt || err != nil {
		return nil, err
	}
	next := &ruling{refs: refs, directory: s}
	if engine, err := s.Engine(); err != nil {
		return nil, err
	} else if engine >= 2 {
		state, err := r.rulingState(s)
		if state.IsZero() || err != nil {
			return nil, err
		}
		switch ruled, err := r.engine.HasReadRules(state); {
		case fault.Is(err, branch.ShallowCode): // only the headers of main are here
			return nil, r.checkNoRules()
		case err != nil:
			return nil, err
		case ruled:
			next.main = state
		}
	}
	if stable {
		opaque.Store(r.ruling, next)
	}
	return next.accessOf(r.engine, account)
}

func (g *ruling) accessOf(engine *sqlcontract.Engine, account objectstore.Account) (*sqlcontract.Access, error) {
	if g.main.IsZero() {
		return nil, nil
	}
	return opaque.MemoOf(&g.readers).Do(account, func() (*sqlcontract.Access, error) {
		if exempt, err := g.directory.ReadsAll(account); exempt || err != nil {
			return nil, err
		}
		return engine.Under(TeamOf(g.directory)).Access(g.main, account)
	})
}

// CheckUnrestricted fails (AG0574) if read rules hide anything from the reader. what completes "you cannot", as "clone" does.
func (r *Ledger) CheckUnrestricted(what string) error {
	a, err := r.Access()
	return cmp.Or(err, a.Refuse(what))
}

// HasReadRules reports whether a contract at main's head has a read rule.
func (r *Ledger) HasReadRules() (bool, error) {
	s, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	state, err := r.rulingState(s)
	if state.IsZero() || err != nil {
		return false, err
	}
	return r.engine.HasReadRules(state)
}

// rulingState returns the state of main's head, or zero if there can be no read rules.
func (r *Ledger) rulingState(s dd.State) (state objectstore.Hash, err error) {
	main, err := opaque.MemoOf(r.mains).Do(s.Block().ID, func() (branch.ID, error) { return rulingBranch(s) })
	if main.IsZero() || err != nil {
		return state, err
	}
	head, err := branch.Head(r.db, main)
	if err != nil {
		return state, err
	}
	if head.IsZero() {
		return state, r.checkNoRules()
	}
	b, err := r.history.Read(head)
	return b.State, err
}

// rulingBranch returns the id of main, or zero if the engine has no read rules.
func rulingBranch(s dd.State) (branch.ID, error) {
	if engine, err := s.Engine(); engine < 2 || err != nil {
		return branch.ID{}, err
	}
	main, _, err := s.BranchNamed(string(branch.Main))
	return main.ID, err
}

// checkNoRules fails if a branch has read rules. A replica without main cannot know which rules apply.
func (r *Ledger) checkNoRules() error {
	records, err := branch.Branches(r.db)
	for _, rec := range records {
		state, err := r.newestState(rec.ID)
		if err != nil {
			return err
		}
		if ruled, err := r.engine.HasReadRules(state); err != nil {
			return err
		} else if ruled {
			return fault.New(fault.Restricted, "Ask a server that has the branch main.", "this ledger has read rules, and this replica lacks the branch main, which decides them")
		}
	}
	return err
}

// newestState returns the newest state of a branch that this replica has. It is empty if there are only headers.
func (r *Ledger) newestState(id branch.ID) (objectstore.Hash, error) {
	head, err := branch.Head(r.db, id)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for b, err := range r.history.Walk(true, head) {
		if err != nil {
			return objectstore.Hash{}, err
		}
		shallow, err1 := r.history.Shallow(b.ID)
		_, received, err2 := r.states.HasReceived(b.ID)
		if err := cmp.Or(err1, err2); err != nil || !shallow || received {
			return b.State, err
		}
	}
	return sqlcontract.EmptyState(), nil
}
