package merging

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/repo"
)

// ShowStop prints the conflicts of a merge that has stopped with err, and returns err. record is the command's result for --json.
func ShowStop(a *command.Context, m repo.MergeResult, record any, err error) error {
	if !fault.Is(err, fault.ReplayDiffers) {
		return err
	}
	if a.JSON {
		if len(m.Conflicts) == 0 {
			return err
		}
		return cmp.Or(a.Emit(record), err)
	}

	a.Merges().Between(m).ConflictLines(m.Conflicts)
	canAdopt := cmdline.CanonicalFlag(a.Flags.Command.Flags, "adopt") != "" && !a.Flags.Bool("adopt")
	if canAdopt && client.ExcludesForSigner(m) {
		way := "add --adopt"
		if len(m.Conflicts) > 0 {
			way = "aergo merge --abort, then " + way
		}
		a.Say("If you trust the work whose signer may not write here, you can sign it yourself: %s.", way)
	}
	return err
}
