package cli

import (
	"cmp"
	"fmt"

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

// confirmLosses shows what the dry run of a merge, pull or cherry-pick would overwrite or omit, and asks whether to go on.
func (a *app) confirmLosses(tried repo.MergeResult, into string) error {
	if tried.Losses == 0 || len(tried.Conflicts) > 0 {
		return nil
	}
	a.merges().ShortVerdicts(tried)
	if err := a.merges().Overwritten(tried, "This would overwrite", into, "the same command with --dry-run --json"); err != nil {
		return err
	}
	return a.confirmLossCount(tried.Losses)
}

func (a *app) confirmLossCount(edits int) error {
	question := fmt.Sprintf("%s would overwrite a value or not arrive. Continue?", human.Plural(edits, "edit"))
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
