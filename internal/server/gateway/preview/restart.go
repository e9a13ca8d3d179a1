package preview

import (
	"context"
	"crypto"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// A branch never drops blocks that another branch has. But a tool that tries things on branches of its own expects reset and
// rebase to work always, as in Git. So where undo or rebase refuse, a new branch takes over the name.

// Reset moves an unregistered branch of a user to another block.
func Reset(ctx context.Context, r *repo.Repository, user crypto.Signer, name, to string) error {
	if _, err := r.Undo(ctx, user, name, 0, to); !fault.Is(err, fault.BlockShared) {
		return err
	}
	return restart(r, user, name, to, func(string) error { return nil })
}

// Rebase lets an unregistered branch of a user begin at another block, and runs its calls again there. If both sides have changed
// a contract, the tables and columns that the branch has added are added again. It returns the verdicts about the calls. After
// an error the branch is as it was. Conflicts are an error, as in [Merge].
func Rebase(ctx context.Context, r *repo.Repository, user crypto.Signer, name, onto string) (list []ledger.Verdict, err error) {
	res, err := r.RebaseWith(ctx, user, onto, repo.RebaseOptions{Into: name, DryRun: true})
	if err == nil && len(res.Conflicts) > 0 {
		return nil, conflictsError(res.Conflicts)
	}
	if err == nil && !slices.ContainsFunc(res.Verdicts, outdated) {
		res, err = r.RebaseWith(ctx, user, onto, repo.RebaseOptions{Into: name})
		return res.Verdicts, refuseConflicts(r, name, res.Conflicts, err)
	}
	if err != nil && !fault.Is(err, fault.NotRebasable) {
		return nil, err
	}
	err = restart(r, user, name, onto, func(next string) error {
		// The new branch gets the name of the old one, and so its readers.
		how := repo.MergeOptions{Into: next, Automatic: true, Disclose: true, DryRun: true}
		tried, err := r.Merge(ctx, user, name, how)
		if err != nil {
			return err
		}
		if len(tried.Conflicts) > 0 {
			return conflictsError(tried.Conflicts)
		}
		if !slices.ContainsFunc(tried.Verdicts, outdated) { // the merge itself brings the changes of the contracts
			tried.Joined = nil
		}
		whole := true
		for _, j := range tried.Joined {
			whole = whole && j.Additions != nil
			for _, sql := range j.Additions {
				if _, err := r.Exec(ctx, user, next, sql); err != nil {
					return err
				}
			}
		}
		how.DryRun = false
		list, err = Merge(ctx, r, user, name, how)
		if whole {
			list = slices.DeleteFunc(list, outdated) // new deploys have taken their place
		}
		return err
	})
	return list, err
}

// outdated tells whether a deploy was excluded because the other side has changed the contract, too.
func outdated(v ledger.Verdict) bool { return v.Code == fault.DeployOutdated && !v.Restated }

// restart makes a branch at a revision and fills it. Then this branch replaces the one with the name. A crash leaves at least
// one of the two.
func restart(r *repo.Repository, user crypto.Signer, name, at string, fill func(next string) error) error {
	next := name + "." + strings.ToLower(rand.Text()[:6])
	if err := MakeOwn(r, user, next, at); err != nil {
		return err
	}
	err := fill(next)
	if err == nil {
		err = r.DeleteBranch(name, true)
	}
	if err != nil {
		return errors.Join(err, r.DeleteBranch(next, true))
	}
	return r.RenameBranch(next, name)
}
