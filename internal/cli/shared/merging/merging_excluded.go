package merging

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A branch records each verdict once, so a second merge brings nothing that the first one has excluded. This file names the cherry-pick that does.

// AdviseRetry says how to bring the work that a finished merge has excluded because of its signer.
func AdviseRetry(a *command.Context, m repo.MergeResult, into string) error {
	if !client.ExcludesForSigner(m) {
		return nil
	}
	if m.Kind == "fast-forward" { // that only shows the verdicts of other merges
		return nil
	}
	pick, where := fmt.Sprintf("aergo cherry-pick %s..%s", m.Target.Short(), m.Source.Short()), IntoFlag(a, into)
	needsReview, err := requiresReview(a, into)
	if err != nil {
		return err
	}
	if needsReview {
		pick, where = "aergo switch -c NAME "+human.ShellWord(into)+", then: "+pick, ""
	}

	a.Say("If you trust the work whose signer may not write here, you can sign it yourself: %s --adopt%s", pick, where)
	return nil
}

// requiresReview tells whether a branch changes only by the merge of another one.
func requiresReview(a *command.Context, name string) (bool, error) {
	rec, err := a.RealLedger().Record(name)
	if err != nil {
		return false, err
	}
	state, err := a.RealLedger().DD().Head()
	if err != nil {
		return false, err
	}
	return state.RequiresReview(rec.ID)
}

// retryAdvice says how to try the calls of a branch again that a merge into another one has excluded. It returns "" if there are none, or if
// source is no branch.
func retryAdvice(a *command.Context, source, into string) (string, error) {
	l := a.RealLedger()
	rec, err := l.Record(source)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	head, err := l.Resolve(into)
	if err != nil {
		return "", err
	}
	_, excluded, err := l.MergedInto(rec.ID, head)
	if err != nil || len(excluded) == 0 {
		return "", err
	}

	command, err := l.RetryCommand(rec)
	if err != nil {
		return "", err
	}
	command += IntoFlag(a, into)
	if a.Flags.Bool("adopt") {
		command += " --adopt"
	}
	return fmt.Sprintf("An earlier merge has excluded %s of %s. To try again: %s", human.Plural(len(excluded), "change"), source, command), nil
}

// sayUpToDate says that a merge has nothing to bring. A user who wants to adopt work also learns what has become of it.
func sayUpToDate(a *command.Context, m repo.MergeResult, source, into string) error {
	a.Say("%s already has all blocks of %s.", into, source)
	hasLastBlock, err := a.Repo.Ledger().History().IsAncestor(m.Source, m.Target)
	if err != nil {
		return err
	}
	if !hasLastBlock {
		a.Say("  That does not count its last blocks, which bring no new change.")
	}
	if !a.Flags.Bool("adopt") {
		return nil
	}
	advice, err := retryAdvice(a, source, into)
	if advice != "" {
		a.Say("%s", advice)
	}
	return err
}

// WithRetryAdvice gives retryAdvice to the error of a cherry-pick that has found nothing to pick.
func WithRetryAdvice(a *command.Context, refusal error, source, into string) error {
	if !fault.Is(refusal, fault.NothingToPick) || source == "" {
		return refusal
	}
	advice, err := retryAdvice(a, source, into)
	if err != nil {
		return fmt.Errorf("%w; looking for excluded calls: %v", refusal, err)
	}
	if advice == "" {
		return refusal
	}
	return fault.New(fault.NothingToPick, advice, "%w", refusal)
}

// IntoFlag returns what a suggested command needs to write to a branch.
func IntoFlag(a *command.Context, into string) string {
	if into == a.RealLedger().Current() {
		return ""
	}
	return " --into " + human.ShellWord(into)
}
