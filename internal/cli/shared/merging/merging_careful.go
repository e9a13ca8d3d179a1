package merging

import (
	"cmp"
	"crypto"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// IsCarefulWith tells whether work must be combined carefully with that of a branch, because the user or the host wants it.
func IsCarefulWith(a *command.Context, name string) (bool, error) {
	if a.Flags.Bool("careful") {
		return true, nil
	}
	return sending.HostMergesCarefully(a, name)
}

// asksByConflicts tells whether a merge must become a careful one to ask about its losses. They depend on the choices for its conflicts,
// and the last choice completes it.
func asksByConflicts(a *command.Context, tried repo.MergeResult) bool {
	return sending.AsksAboutLosses(a) && len(tried.Conflicts) > 0
}

// ConfirmMerge asks on a terminal before a merge or a pull overwrites or omits anything. It returns the options with which to go on.
func ConfirmMerge(a *command.Context, r *repo.Repository, key crypto.Signer, source string, o repo.MergeOptions) (repo.MergeOptions, error) {
	if !sending.AsksAboutLosses(a) {
		return o, nil
	}
	dry := o
	dry.DryRun = true
	tried, err := r.Merge(a.Ctx, key, source, dry)
	if err != nil {
		return o, nil //nolint:nilerr // the merge itself reports this error, or asks its own question about it
	}
	if asksByConflicts(a, tried) {
		o.Careful = true
		return o, nil
	}

	if tried.Restarted {
		return o, sending.ConfirmLosses(a, tried, source, "aergo rebase "+human.ShellWord(source)+" --dry-run --json")
	}
	preview := fmt.Sprintf("aergo merge %s --into %s --dry-run --json", human.ShellWord(source), human.ShellWord(o.Into))
	return o, sending.ConfirmLosses(a, tried, o.Into, preview)
}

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

// The settings that make every merge a careful one: in this replica, and on the host of the ledger.
const (
	CarefulSetting     = "merge.careful"
	HostCarefulSetting = "host." + CarefulSetting
)
