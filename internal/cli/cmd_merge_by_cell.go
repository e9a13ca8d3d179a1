package cli

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
)

// endMerge is merge --abort and --continue.
func endMerge(a *app, c *ucli.Context) error {
	for _, flag := range []string{"automatic", "consistent", "disclose", "dry-run", "no-ff", "strict", "ff-only", "squash", "all-or-nothing", "careful", "allow-changed"} {
		if c.NArg() > 0 || c.Bool(flag) || c.Bool("abort") && c.Bool("continue") {
			return fault.New(fault.InvalidChoice, "aergo merge --abort", "--abort and --continue can be combined only with --into")
		}
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	into := c.String("into")
	if c.Bool("abort") {
		if err := r.AbortMerge(into); err != nil {
			return err
		}
		if err := review.ForgetOpenMerge(r.Ledger(), cmp.Or(into, r.Ledger().Current())); err != nil {
			return err
		}
		a.Done("The merge is aborted. The branch is unchanged.")
		return a.document(map[string]any{"aborted": true})
	}
	target := repo.MergeOptions{Into: cmp.Or(into, r.Ledger().Current())}
	byHost := asksHost(a) && a.decides(target.Into)
	if done, err := saySettledMerge(a, r, target.Into); done || err != nil {
		return err
	}
	if err := a.checkMergingRequest(r.Ledger(), into); err != nil {
		return err
	}
	if a.request != nil && !byHost { // the request closes the open merge, as a merge block does
		if err := a.ask(r, repo.Merge{MergeOptions: target}); err != nil {
			return err
		}
		return r.AbortMerge(into)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	m, err := a.sending(r).Settle(a.ctx, key, into)
	if fault.Is(err, fault.NotProducer) && a.hosted() {
		return openRequestAdvice("", target.Into, err)
	}
	if err != nil {
		return a.askProducer(err, "merge --continue")
	}
	return a.settledAndClosed(r, m, target.Into)
}

// saySettledMerge says so if the last resolve has completed the merge into a branch by a request, which leaves nothing to continue.
func saySettledMerge(a *app, r *repo.Repository, into string) (done bool, err error) {
	block, err := r.SettledMerge(into)
	if err != nil || block.IsZero() {
		return false, err
	}
	made, err := r.Ledger().Block(block.String())
	if err != nil {
		return false, err
	}
	if made.Merge == nil {
		return false, nil
	}
	a.Done("Merge block %s on %s was made when you resolved the last conflict.", block.Short(), into)
	return true, a.document(jsonview.MergeOf(repo.MergeResult{Merged: *made.Merge}))
}

// settledAndClosed is settled, and closes the merge requests of a completed merge.
func (a *app) settledAndClosed(r *repo.Repository, m repo.MergeResult, into string) error {
	if err := a.settled(r, m, into); err != nil || m.Block.IsZero() {
		return err
	}
	return a.closeMergedRequests(cmp.Or(into, r.Ledger().Current()))
}
