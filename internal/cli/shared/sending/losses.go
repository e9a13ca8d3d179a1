package sending

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// AsksAboutLosses tells whether a person is there to confirm that edits are overwritten or omitted. A script gets the result without a question.
func AsksAboutLosses(a *command.Context) bool {
	isDecided := a.Flags.Bool("yes") || a.Flags.Bool("careful") || a.Flags.Bool("allow-changed")
	return a.InTerminal && !a.JSON && !isDecided
}

// HasLosses tells whether a merge without conflicts omits an edit, or overwrites a value that no MERGE RULE has decided.
func HasLosses(m repo.MergeResult) bool {
	replayOverwrites := len(m.Overwritten) > 0 && m.Kind != branch.Consistent.String()
	return len(m.Conflicts) == 0 && (m.Losses > 0 || replayOverwrites)
}

// ConfirmLosses shows what a dry run would overwrite or omit, and asks whether to go on. older is the branch that has the overwritten
// values, and all is the command that lists all of them.
func ConfirmLosses(a *command.Context, tried repo.MergeResult, older, all string) error {
	if !HasLosses(tried) {
		return nil
	}
	a.Merges().ShortVerdicts(tried)
	if err := a.Merges().Overwritten(tried, "This would overwrite", older, all); err != nil {
		return err
	}
	return ConfirmLossCount(a, tried)
}

// ConfirmLossCount asks the question of ConfirmLosses.
func ConfirmLossCount(a *command.Context, tried repo.MergeResult) error {
	if tried.Losses == 0 { // a careful merge would not stop for these
		return a.Confirm(fmt.Sprintf("%s would be overwritten. Continue?", human.Plural(len(tried.Overwritten), "change")), "")
	}

	question := fmt.Sprintf("%s would overwrite a value or not arrive. Continue?", human.Plural(tried.Losses, "edit"))
	err := a.Confirm(question, "")
	if fault.Is(err, fault.Declined) {
		return fault.New(fault.Declined, "To decide about each of them, run the command again with --careful.", "you did not confirm, so nothing was changed")
	}
	return err
}
