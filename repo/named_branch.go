package repo

import (
	"cmp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
)

// checkNamedBranch fails if a call names another branch than the one on which a Writer, a unit or a read runs it.
func checkNamedBranch(l *ledger.Ledger, named string, runsOn branch.Record) error {
	if named == "" || named == string(runsOn.Name) {
		return nil
	}
	rec, err := l.Record(named)
	if err != nil || rec.ID == runsOn.ID { // it may have been renamed
		return err
	}
	return fault.New(fault.NotForThisBranch, "Use a separate Writer, unit or transaction for each branch.",
		"the call names branch %s, but would run on branch %s", named, runsOn.Name)
}

// checkNamedRevision is checkNamedBranch for a READONLY call. Either name may be another kind of revision, which contradicts no branch.
func checkNamedRevision(l *ledger.Ledger, named, revision string) error {
	if named == "" || named == revision {
		return nil
	}
	if _, err := l.Record(named); err != nil {
		_, err = l.Resolve(named)
		return err
	}
	if runsOn, err := l.Record(revision); err == nil {
		return checkNamedBranch(l, named, runsOn)
	}
	return nil // the read resolves the revision, and reports its errors
}

// branchInUnit returns the branch for a change that joins the unit of the view. Outside a unit it returns the given name.
func (r *Repository) branchInUnit(named string) (string, error) {
	if r.unitBranch == nil {
		return named, nil
	}
	if err := checkNamedBranch(r.ledger, named, *r.unitBranch); err != nil {
		return "", err
	}
	return cmp.Or(named, string(r.unitBranch.Name)), nil
}
