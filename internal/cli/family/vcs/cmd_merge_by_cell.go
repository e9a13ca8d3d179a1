package vcs

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
)

// endMerge is merge --abort and --continue.
func endMerge(a *command.Context, c *ucli.Context) error {
	for _, flag := range []string{"automatic", "consistent", "disclose", "dry-run", "no-ff", "strict", "ff-only", "squash", "all-or-nothing", "careful", "allow-changed"} {
		if c.NArg() > 0 || c.Bool(flag) || c.Bool("abort") && c.Bool("continue") {
			return fault.New(fault.InvalidChoice, "aergo merge --abort", "--abort and --continue can be combined only with --into")
		}
	}
	r, err := a.Open()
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
		return a.Document(map[string]any{"aborted": true})
	}
	target := repo.MergeOptions{Into: cmp.Or(into, r.Ledger().Current())}
	byHost := rights.AsksHost(a) && decides(a, target.Into)
	if done, err := saySettledMerge(a, r, target.Into); done || err != nil {
		return err
	}
	if err := checkMergingRequest(a, r.Ledger(), into); err != nil {
		return err
	}
	if a.Request != nil && !byHost { // the request closes the open merge, as a merge block does
		if err := signing.Ask(a, r, repo.Merge{MergeOptions: target}); err != nil {
			return err
		}
		return r.AbortMerge(into)
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	m, err := sending.Sending(a, r).Settle(a.Ctx, key, into)
	if fault.Is(err, fault.NotProducer) && places.Hosted(a) {
		return merging.OpenRequestAdvice("", target.Into, err)
	}
	if err != nil {
		return signing.AskProducer(a, err, "merge --continue")
	}
	return settledAndClosed(a, r, m, target.Into)
}

// saySettledMerge says so if the last resolve has completed the merge into a branch, which leaves nothing to continue.
func saySettledMerge(a *command.Context, r *repo.Repository, into string) (done bool, err error) {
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
	a.Done("The last merge is complete: block %s on %s.", made.ID.Short(), into)
	if a.Message != "" {
		a.LeftUndone("That block is signed already, so it does not get your message.")
	}
	return true, a.Document(jsonview.MergeOf(repo.MergeResult{Merged: *made.Merge}))
}

// settledAndClosed is settled, and closes the merge requests of a completed merge.
func settledAndClosed(a *command.Context, r *repo.Repository, m repo.MergeResult, into string) error {
	if err := settled(a, r, m, into); err != nil || m.Block.IsZero() {
		return err
	}
	return merging.CloseMergedRequests(a, cmp.Or(into, r.Ledger().Current()))
}

// openState prints an open merge. list prints its conflicts.
func openState(a *command.Context, m repo.MergeResult, list func([]repo.Conflict)) error {
	if len(m.Conflicts) > 0 {
		a.Status = 1
	}
	if len(m.Conflicts) == 0 && client.ExcludesForSigner(m) {
		a.Warn("Warning: the merge would exclude work whose signer may not write here, whatever you have chosen for it.\n" +
			"To sign that work yourself, run aergo merge --abort, and merge again with --adopt.")
	}
	if a.JSON {
		return a.Emit(jsonview.MergeOf(m))
	}
	list(m.Conflicts)
	a.Merges().SideEffects(m)
	if len(m.Conflicts) == 0 {
		a.Say("All conflicts are resolved.")
		a.Next("%s", mergeview.ContinueCommand(m))
		return nil
	}
	if m.Source.IsZero() { // a cherry-pick or a rebase
		a.Say("%s to resolve.", human.Plural(len(m.Conflicts), "conflict"))
	} else {
		a.Say("%s in the merge of %s.", human.Plural(len(m.Conflicts), "conflict"), m.Source.Short())
	}
	a.Merges().ConflictNext(m)
	return nil
}

// settled prints the state of a merge after new choices.
func settled(a *command.Context, r *repo.Repository, m repo.MergeResult, into string) error {
	if m.Waits {
		if err := sending.SayWhatWaits(a, r, into); err != nil {
			return err
		}
		return a.Document(jsonview.MergeOf(m))
	}
	done := m.Kind == "up to date" || m.Kind == "picked" && m.Included == 0 && len(m.Conflicts) == 0
	if m.Block.IsZero() && !done {
		return openState(a, m, a.Merges().Between(m).ConflictLines)
	}
	a.NoteMerge(m)
	into = cmp.Or(into, r.Ledger().Current())
	if a.JSON {
		return merging.EmitMerge(a, m, into)
	}
	if done && m.Block.IsZero() {
		a.Done("%s has all these changes already. The merge is closed without a block.", into)
		return nil
	}
	m = a.Merges().WithRows(m)
	a.Merges().Arrived(m)
	older := into
	if m.Restarted {
		older = "the upstream"
	}
	if err := a.Merges().Overwritten(m, "This merge overwrites", older, "aergo diff "+m.Target.Short()+" "+m.Block.Short()); err != nil {
		return err
	}
	a.Merges().NewRowids(m)
	a.Merges().SideEffects(m)
	a.Merges().Adopted(m, false)
	if m.Kind != "consistent" {
		a.Merges().ShortVerdicts(m)
		a.Merges().DoneVerdicts("Checks pass. Block "+m.Block.Short(), into, m)
		if client.ExcludesForSigner(m) && !m.Source.IsZero() {
			return merging.AdviseRetry(a, m, into)
		}
		return nil
	}
	a.Done("Checks pass. Merge block %s on %s.", m.Block.Short(), into)
	merging.AdviseSetval(a, m, into)
	return nil
}
