package workingcopy

import (
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Queue returns the transactions that wait for the producer of a branch. It is nil in a replica in which none can wait.
type Queue func() ([]sqlcontract.Transaction, error)

// Waiting returns the replica's own transactions that wait for another machine to run them on a branch. There are none if the account runs the
// requests of that branch itself.
func Waiting(r *repo.Repository, branch string, account objectstore.Account) ([]sqlcontract.Transaction, error) {
	l := r.Ledger().Real()
	rec, err := l.Record(branch)
	if err != nil {
		return nil, err
	}
	work, err := r.OwnWork(rec.ID)
	if len(work.Steps) == 0 || err != nil {
		return nil, err
	}
	state, err := l.DD().Head()
	if err != nil || l.MayProduce(state, account, rec) == nil {
		return nil, err
	}
	known, isRegistered, err := state.Branch(rec.ID)
	if err != nil {
		return nil, err
	}
	producer := rec.Creator
	if isRegistered {
		producer = known.Producer
	}
	if producer != account { // request.For would read all requests to find that out
		return work.Transactions(), nil
	}

	own, err := request.For(l, account)
	if err != nil || slices.ContainsFunc(own, func(st request.Status) bool { return st.Branch == string(rec.Name) }) {
		return nil, err
	}
	return work.Transactions(), nil
}

// WaitsBesideCopy reports whether waiting work may change a plain database by other means than the commits of its working copy.
func (s *Set) WaitsBesideCopy(queue Queue, name string) (bool, error) {
	if queue == nil {
		return false, nil
	}
	release, err := s.holdBranch()
	if err != nil {
		return false, err
	}
	defer release()

	waiting, err := queue()
	if err != nil {
		return false, err
	}

	file := s.Named(name)
	for _, t := range slices.Backward(waiting) {
		if file != nil && file.hasCommit(t.ID()) {
			return false, nil
		}
		if changesContract(t, name) {
			return true, nil
		}
	}
	return false, nil
}

// changesContract reports whether a transaction is for a contract, or reverts rows of it. One that cannot be read changes nothing.
func changesContract(t sqlcontract.Transaction, name string) bool {
	h, args, err := t.Read()
	if err != nil || !h.IsRevert() {
		return err == nil && h.Contract == name
	}
	rows, err := sqlcontract.PatchOf(args)
	return err == nil && slices.ContainsFunc(rows, func(row sqlcontract.PatchRow) bool {
		contract, _, _, _ := sqlcontract.RowKey(row.Key)
		return contract == name
	})
}

// CountOmitted returns how many of the calls that wait for a revision's branch are in none of its provisional blocks.
func CountOmitted(present *ledger.Ledger, rev string, waiting int) (int, error) {
	if ledger.CountsFromHead(rev) {
		rev = ""
	}
	head, err := present.Resolve(rev)
	if err != nil {
		return 0, err
	}
	omitted := waiting
	for block, err := range present.History().Walk(true, head) {
		if err != nil {
			return 0, err
		}
		isReal, err := present.Real().Store().Has(block.ID)
		if err != nil {
			return 0, err
		}
		if isReal {
			break
		}
		omitted -= int(block.Transactions.Count)
	}
	return omitted, nil
}
