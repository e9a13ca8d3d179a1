package aergo

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
)

// Merged is the result of [DB.Merge].
type Merged struct {
	// Block is the id of the branch's new head. It is empty if the branch is unchanged.
	Block string
	// Conflicts has the conflicts that the resolver has left undecided. Then nothing is merged.
	Conflicts []Conflict
	// Refused has the calls of actions that fail on this branch, such as a sale of goods that are sold here, too. All other work is merged.
	// It also has an INSERT of rows that this branch has with the same values, because these may be two sales of one seat.
	// A later Merge does not try them again.
	Refused []Refusal
	// LeftOut has the Writes of the conflicts that the resolver has decided against their transactions. The choice for a conflict
	// without Writes adds nothing.
	LeftOut []string
}

// Merge brings the work of the revision source into the DB's branch. It runs the source's transactions again, so all constraints
// hold afterwards. It never overwrites a value that the source has not seen, and never splits a transaction unasked. Instead it calls resolve,
// which may be nil, and must not write to the ledger. A statement that computes, such as SET n = n * 2, also applies to this branch's new rows.
//
// The choice for a conflict without Writes decides only about its cell or row, and about the parents and children that go with that row.
// The other changes of those transactions arrive. So keep work that must arrive whole, such as a transfer, in an action.
//
// If a conflict stays undecided, Merge fails with [ErrConflict] and changes nothing. If the call of an action fails on this branch,
// the rest is merged, and the error matches [ErrRefused]. In both cases the result has the details.
//
// If the source has work of a key that may no longer write here, as after [DB.Revoke], Merge fails with [ErrDenied] and changes nothing.
// To bring that work under your own signature, call Merge of [DB.Repository] with the option Adopt, and resolve its conflicts with Settle.
//
// Merge waits up to 30 seconds for the transactions that write on the branch, so end your own one first.
//
// In a clone, Merge fails with [ErrConflict] while writes wait for one of the two branches, so call [DB.Sync] first. A merge into a branch
// of the remote needs the network, and the right to make that branch's blocks.
func (db *DB) Merge(ctx context.Context, source string, resolve func(Conflict) Choice) (_ Merged, err error) {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return Merged{}, err
	}
	defer end()

	source = db.revision(source)
	if err := db.requireBlocks(ctx, db.branch, source); err != nil {
		return Merged{}, err
	}
	isOpen, err := db.hasOpenMerge()
	if err != nil {
		return Merged{}, err
	}
	if isOpen {
		return Merged{}, fault.New(fault.OpenConflicts, "Finish it with DB.Sync if a sync has begun it, or else with Settle of DB.Repository. AbortMerge gives it up.",
			"an earlier merge into %s still has open conflicts", db.branch)
	}
	defer func() { err = errors.Join(err, db.abortOpenMerge()) }()

	o := repo.MergeOptions{Into: db.branch, Keep: true, Brief: true}
	if err := db.checkSigners(ctx, source, o); err != nil {
		return Merged{}, err
	}
	res, err := db.sending().Merge(ctx, db.Key(), source, o)
	if fault.Is(err, fault.NotProducer) && db.remote != nil {
		return Merged{}, fault.New(fault.NotProducer, "Call DB.Sync on the branch that you want to merge, which sends it. Then call DB.Merge at the remote.", "%w", err)
	}
	if err != nil && !client.HasStopped(res, err) {
		return Merged{}, err
	}
	return db.newResolution(db.branch, resolve).complete(ctx, res)
}

// checkSigners fails if a merge would exclude work because of its signer. Once the branch has excluded it, no later merge can adopt it.
func (db *DB) checkSigners(ctx context.Context, source string, o repo.MergeOptions) error {
	hasOthers, err := db.hasWorkOfOthers(source)
	if err != nil || !hasOthers {
		return err
	}
	o.DryRun, o.Adopt = true, true
	preview, err := db.repo.Merge(ctx, nil, source, o)
	if err != nil || len(preview.Adopted) == 0 {
		return err
	}
	return fault.New(fault.PermissionDenied,
		"Review that work with DB.DiffBranch. To bring it under your own signature, call Merge of DB.Repository with the option Adopt.",
		"nothing was merged, because the source has %s", preview.Adopted[0].Text(db.repo.Ledger().Called))
}

// hasWorkOfOthers reports whether a merge would bring a transaction of another account than the key's.
func (db *DB) hasWorkOfOthers(source string) (bool, error) {
	l := db.repo.Ledger()
	account, err := l.AccountFor(db.Key())
	if err != nil {
		return false, err
	}
	theirs, err := l.Resolve(source)
	if err != nil {
		return false, err
	}
	ours, err := l.Resolve(db.branch)
	if err != nil {
		return false, err
	}

	candidates, err := merge.Candidates(l.History(), theirs, ours)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(candidates, func(c merge.Candidate) bool { return c.Account() != account }), nil
}

// complete settles the conflicts of a merge, and returns its result.
func (s *resolution) complete(ctx context.Context, res repo.MergeResult) (Merged, error) {
	res, err := s.settle(ctx, res)
	if err != nil {
		return Merged{Conflicts: s.undecided}, err
	}

	merged := Merged{LeftOut: s.leftOut}
	if !res.Block.IsZero() {
		merged.Block = res.Block.String()
	}
	writes := &writeReader{ledger: s.db.repo.Ledger(), branch: s.branch}
	for _, v := range res.Verdicts {
		if !v.IsLost || s.isLeftOut[v.Transaction] {
			continue
		}
		refusal, err := writes.refusalOf(v.CallSummary, fault.New(v.Code, "", "%s", v.Reason))
		if err != nil {
			return merged, err
		}
		merged.Refused = append(merged.Refused, refusal)
	}
	isOfOtherClass := func(r Refusal) bool { return !errors.Is(r.Err, ErrRefused) }
	err = refusalsError(merged.Refused)
	if slices.ContainsFunc(merged.Refused, isOfOtherClass) { // ErrConflict or ErrDenied would say that nothing is merged
		err = fault.New(fault.BatchPartlyRefused, "The rest is merged. Merged.Refused has the reason for each write.", "%v", err)
	}
	return merged, err
}

func (db *DB) hasOpenMerge() (bool, error) {
	record, err := db.repo.Ledger().Record(db.branch)
	if err != nil {
		return false, err
	}
	_, _, isOpen, err := db.repo.Ledger().Opened(record.ID)
	return isOpen, err
}

// abortOpenMerge leaves no merge open, so that the program can try again.
func (db *DB) abortOpenMerge() error {
	isOpen, err := db.hasOpenMerge()
	if err != nil || !isOpen {
		return err
	}
	return db.repo.AbortMerge(db.branch)
}
