package cli

import (
	"cmp"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// isCarefulWith tells whether work must be combined carefully with that of a branch, because the user or the host wants it.
func (a *app) isCarefulWith(name string) (bool, error) {
	if a.cmd.Bool("careful") {
		return true, nil
	}
	return a.hostMergesCarefully(name)
}

// asksAboutLosses tells whether a person is there to confirm that edits are overwritten or omitted. A script gets the result without a question.
func (a *app) asksAboutLosses() bool {
	isDecided := a.cmd.Bool("yes") || a.cmd.Bool("careful") || a.cmd.Bool("allow-changed")
	return a.inTerminal && !a.JSON && !isDecided
}

// hasLosses tells whether a merge without conflicts omits an edit, or overwrites a value that no MERGE RULE has decided.
func hasLosses(m repo.MergeResult) bool {
	replayOverwrites := len(m.Overwritten) > 0 && m.Kind != branch.Consistent.String()
	return len(m.Conflicts) == 0 && (m.Losses > 0 || replayOverwrites)
}

// asksByConflicts tells whether a merge must become a careful one to ask about its losses. They depend on the choices for its conflicts,
// and the last choice completes it.
func (a *app) asksByConflicts(tried repo.MergeResult) bool {
	return a.asksAboutLosses() && len(tried.Conflicts) > 0
}

// confirmMerge asks on a terminal before a merge or a pull overwrites or omits anything. It returns the options with which to go on.
func (a *app) confirmMerge(r *repo.Repository, key crypto.Signer, source string, o repo.MergeOptions) (repo.MergeOptions, error) {
	if !a.asksAboutLosses() {
		return o, nil
	}
	dry := o
	dry.DryRun = true
	tried, err := r.Merge(a.ctx, key, source, dry)
	if err != nil {
		return o, nil //nolint:nilerr // the merge itself reports this error, or asks its own question about it
	}
	if a.asksByConflicts(tried) {
		o.Careful = true
		return o, nil
	}

	if tried.Restarted {
		return o, a.confirmLosses(tried, source, "aergo rebase "+human.ShellWord(source)+" --dry-run --json")
	}
	preview := fmt.Sprintf("aergo merge %s --into %s --dry-run --json", human.ShellWord(source), human.ShellWord(o.Into))
	return o, a.confirmLosses(tried, o.Into, preview)
}

// confirmLosses shows what a dry run would overwrite or omit, and asks whether to go on. older is the branch that has the overwritten
// values, and all is the command that lists all of them.
func (a *app) confirmLosses(tried repo.MergeResult, older, all string) error {
	if !hasLosses(tried) {
		return nil
	}
	a.merges().ShortVerdicts(tried)
	if err := a.merges().Overwritten(tried, "This would overwrite", older, all); err != nil {
		return err
	}
	return a.confirmLossCount(tried)
}

// confirmLossCount asks the question of confirmLosses.
func (a *app) confirmLossCount(tried repo.MergeResult) error {
	if tried.Losses == 0 { // a careful merge would not stop for these
		return a.confirm(fmt.Sprintf("%s would be overwritten. Continue?", human.Plural(len(tried.Overwritten), "change")), "")
	}

	question := fmt.Sprintf("%s would overwrite a value or not arrive. Continue?", human.Plural(tried.Losses, "edit"))
	err := a.confirm(question, "")
	if fault.Is(err, fault.Declined) {
		return fault.New(fault.Declined, "To decide about each of them, run the command again with --careful.", "you did not confirm, so nothing was changed")
	}
	return err
}

// showStop prints the conflicts of a merge that has stopped with err, and returns err. record is the command's result for --json.
func (a *app) showStop(m repo.MergeResult, record any, err error) error {
	if !fault.Is(err, fault.ReplayDiffers) {
		return err
	}
	if a.JSON {
		if len(m.Conflicts) == 0 {
			return err
		}
		return cmp.Or(a.emit(record), err)
	}

	a.merges().ConflictLines(m.Conflicts)
	canAdopt := cmdline.CanonicalFlag(a.cmd.Command.Flags, "adopt") != "" && !a.cmd.Bool("adopt")
	if canAdopt && client.ExcludesForSigner(m) {
		way := "add --adopt"
		if len(m.Conflicts) > 0 {
			way = "aergo merge --abort, then " + way
		}
		a.Say("If you trust the work whose signer may not write here, you can sign it yourself: %s.", way)
	}
	return err
}
