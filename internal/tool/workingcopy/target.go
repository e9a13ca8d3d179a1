package workingcopy

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// target is a database at a revision, or in the present of the set's branch.
type target struct {
	repo.Plain
	plaindb.Version
	block, branch string

	history   repo.Plain                // its head has Version
	requests  map[objectstore.Hash]bool // the waiting ones that it includes
	commits   []signed                  // their changes, which lead from block to Version
	needsPlan bool                      // waiting work is not included, because a push would restate it or stop
}

func (s *Set) target(revision, name string) (t target, err error) {
	if t.Plain, err = s.r.Plain(cmp.Or(revision, s.branch), name); err != nil {
		return t, err
	}
	head, err := t.Head()
	if err != nil {
		return t, err
	}
	key, _ := t.Lock()
	t.block, t.branch, t.history = head.ID.String(), objectstore.Hash(key.Branch).String(), t.Plain
	t.Version, err = s.r.Ledger().Engine().Plain(head.State, name)
	return t, err
}

// present returns a database at the head of the set's branch, and after the work that waits for a push.
func (s *Set) present(name string) (target, error) {
	t, err := s.target("", name)
	if err != nil {
		return t, err
	}
	author, err := s.waitingAuthor(name)
	if err != nil || author == "" {
		return t, err
	}
	if t.needsPlan, err = t.NeedsPlan(s.ctx, author); err != nil || t.needsPlan {
		return t, err
	}

	present, err := t.Present(s.ctx)
	if fault.Is(err, branch.ShallowCode) { // without the rows, nothing can run here
		return t, nil
	}
	if err != nil {
		return t, err
	}
	head, err := present.Head()
	if err != nil {
		return t, err
	}
	version, err := s.r.Ledger().Engine().Plain(head.State, name)
	if err != nil {
		return t, err
	}

	t.history = present
	err = s.addWaiting(&t, version)
	return t, err
}

// waitingAuthor returns the account of the last waiting transaction that may change a database, or "".
func (s *Set) waitingAuthor(name string) (objectstore.Account, error) {
	if s.queue == nil {
		return "", nil
	}
	waiting, err := s.queue()
	if err != nil {
		return "", err
	}
	for _, t := range slices.Backward(waiting) {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return "", err
		}
		if h.Contract == name || h.IsRevert() {
			return h.Account, nil
		}
	}
	return "", nil
}

// addWaiting brings a target from the head to the present, and notes the requests that lead there. What their arguments do not say, as for a
// revert, counts as a change of the last one.
func (s *Set) addWaiting(t *target, present plaindb.Version) error {
	key, _ := t.Lock()
	work, err := s.r.OwnWork(key.Branch)
	if err != nil {
		return err
	}

	t.requests = map[objectstore.Hash]bool{}
	last := ""
	for _, step := range work.Steps {
		hasRun, err := t.history.HasRun(step.ID)
		if err != nil {
			return err
		}
		if !hasRun {
			continue
		}
		p, err := patchOfTransactions(t.Name, step.Transactions)
		if err != nil {
			return err
		}
		t.requests[step.ID], last = true, step.ID.String()
		if !p.isEmpty() {
			t.commits = append(t.commits, signed{Transaction: last, Patch: p})
		}
		if t.Version, err = s.patched(t.Version, p); err != nil {
			return err
		}
	}

	rest, err := patchOf(plaindb.Between(t.Version, present))
	if err != nil {
		return err
	}
	if !rest.isEmpty() {
		t.commits = append(t.commits, signed{Transaction: last, Patch: rest})
	}
	t.Version = present
	return nil
}
