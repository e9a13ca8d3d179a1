package repo

import (
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Each waiting commit of a plain database needs the last one that its author has seen. If that is not the one before it, a conflict has
// hidden work from the author, and no application has seen the two together. The engine refuses such a commit if it has other rows in mind,
// but leaves foreign keys to the application. So a deletion could leave a hidden child behind. This file finds such a commit.

// findOrphaningCommit returns a step that breaks a foreign key on the base of some work, together with work that was hidden from its
// author. It returns nil if there is none.
func (r *Repository) findOrphaningCommit(ctx context.Context, rec branch.Record, work draftedWork) (*stuckCommit, error) {
	forks, err := firstUnawareCommits(r.ledger, work)
	if err != nil {
		return nil, err
	}
	for _, database := range slices.Sorted(maps.Keys(forks)) {
		found, err := r.searchOrphaningCommit(ctx, rec, work, database, forks[database])
		if err != nil || found != nil {
			return found, err
		}
	}
	return nil, nil
}

// firstUnawareCommits returns for each plain database the position of the first step that does not need the commit before it.
func firstUnawareCommits(l *ledger.Ledger, work draftedWork) (map[string]int, error) {
	forks := map[string]int{}
	previous := map[string]sqlcontract.Once{} // by contract
	for i, step := range work.steps {
		h, err := sqlcontract.DecodeHeader(step.Transactions[len(step.Transactions)-1].Data)
		if err != nil {
			return nil, err
		}
		if !waiting.MayBeCommit(h) {
			continue
		}
		needs, err := merge.NeedsOf(step.Transactions)
		if err != nil {
			return nil, err
		}

		earlier, hasEarlier := previous[h.Contract]
		_, hasFork := forks[h.Contract]
		if hasEarlier && !hasFork && !slices.Contains(needs, earlier) {
			forks[h.Contract] = i
		}
		previous[h.Contract] = h.Once()
	}

	for name := range forks {
		isPlain, err := waiting.IsPlainAt(l, work.base, name)
		if err != nil {
			return nil, err
		}
		if !isPlain {
			delete(forks, name)
		}
	}
	return forks, nil
}

// searchOrphaningCommit bisects the steps from a position on, because each check writes the whole database.
func (r *Repository) searchOrphaningCommit(
	ctx context.Context, rec branch.Record, work draftedWork, database string, first int,
) (*stuckCommit, error) {
	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	versionAfter := func(count int) (plaindb.Version, error) {
		last, err := blocks.run(ctx, rec, work.base, work.steps[:count])
		if err != nil {
			return plaindb.Version{}, err
		}
		return r.ledger.Engine().Plain(last.State, database)
	}
	sound, err := versionAfter(first)
	if err != nil {
		return nil, err
	}

	var found *stuckCommit
	low, high := first, len(work.steps)
	for count := high; count > low; count = (low + high) / 2 {
		version, err := versionAfter(count)
		if err != nil {
			return nil, err
		}
		flaws, err := version.NewFlaws(sound)
		if err != nil {
			return nil, err
		}
		if len(flaws) == 0 {
			low = count
			continue
		}
		high = count
		reason := "was made while a conflict hid an earlier write, and together they would leave " + database + " in a wrong state: " + flaws[0].Text
		found = &stuckCommit{Step: work.steps[count-1], position: count - 1, kind: merge.Invalid, reason: reason}
	}
	return found, nil
}
