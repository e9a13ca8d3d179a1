package ledger

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// For returns the ledger with the read permissions of an account (empty: a reader without an
// account). Branches, blocks and transactions that the account may not read seem not to exist.
// Every member may read the directory; for others it fails with AG0501. Each call checks the
// permissions at the newest directory block. The current branch is always main.
//
// Read rules also hide rows, cells and transactions, see Filter. A method that cannot leave them out fails with AG0574.
//
// The methods of access.go check nothing. Those that take a decoded block, branch record or state of the directory do not check the
// right to read its branch, because the caller has read that value already.
func (r *Ledger) For(account objectstore.Account) *Ledger {
	v := *r
	v.asks = &account
	return &v
}

// state returns the newest state of the directory, if the reader may read it.
func (r *Ledger) state() (dd.State, error) {
	s, err := r.directory.Head()
	if err == nil && r.asks != nil {
		err = MayRead(s, *r.asks, nil)
	}
	return s, err
}

// records gives the branches that the reader may read.
func (r *Ledger) records() ([]branch.Record, error) {
	all, err := branch.Branches(r.db)
	if err != nil || r.asks == nil {
		return all, err
	}
	s, err := r.directory.Head()
	if err != nil {
		return nil, err
	}
	var list []branch.Record
	for _, rec := range all {
		ok, err := Reads(s, *r.asks, rec)
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, rec)
		}
	}
	return list, nil
}

// lookup finds a branch by its name, if the reader may read it.
func (r *Ledger) lookup(name branch.Name) (branch.Record, error) {
	rec, err := branch.Lookup(r.db, name)
	if err != nil || r.asks == nil {
		return rec, err
	}
	s, err := r.directory.Head()
	if err != nil {
		return branch.Record{}, err
	}
	ok, err := Reads(s, *r.asks, rec)
	if err == nil && !ok {
		err = branch.NotFound(name)
	}
	return rec, err
}

// sees tells whether the reader may read a block.
func (r *Ledger) sees(block objectstore.Hash) (bool, error) {
	if r.asks == nil {
		return true, nil
	}
	err := r.CheckRead(*r.asks, block)
	if IsDenial(err) || fault.Is(err, fault.NoSuchBranch) {
		return false, nil
	}
	return err == nil, err
}

// checkSees fails, as for a block that does not exist, if the reader may not read a block.
func (r *Ledger) checkSees(block objectstore.Hash) error {
	if r.asks == nil {
		return nil
	}
	_, err := r.Resolve(block.String())
	return err
}

// checkReads fails, as for a branch that does not exist, if the reader may not read a branch.
func (r *Ledger) checkReads(id branch.ID) error {
	if r.asks == nil {
		return nil
	}
	records, err := r.records()
	if err == nil && !slices.ContainsFunc(records, func(rec branch.Record) bool { return rec.ID == id }) {
		err = fault.New(fault.NoSuchBranch, "To list the branches: aergo branch", "there is no branch with this id")
	}
	return err
}

// DistrustIndex makes this ledger read histories without the index, because no signature covers the
// index.
func (r *Ledger) DistrustIndex() { r.history = branch.Distrusting(r.db) }
