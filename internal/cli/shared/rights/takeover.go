package rights

import (
	"cmp"
	"crypto"
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TakeOverBranch makes an account the producer of a branch.
func TakeOverBranch(a *command.Context, r *repo.Repository, b ledger.Branch, key crypto.Signer, as objectstore.Account) error {
	list, epoch, lost, err := change.TakeOver(r.Ledger(), b.Name, as)
	if err != nil {
		return err
	}
	if a.Request != nil { // the directory's producer is there to run the request
		list = list[len(list)-1:]
	}
	if err := AcceptLost(a, lost, epoch); err != nil {
		return err
	}
	for _, change := range list {
		if done, err := changeBy(a, r, key, as, change); done || err != nil {
			return err
		}
		if _, ok := change.(dd.TakeDirectory); ok {
			a.Done("The producer of the directory is now %s.", a.Who(as))
		}
	}
	return SayEpoch(a, r, b.Name, epoch)
}

// NamedStandbys returns the accounts that the flags --standby name. A single empty one names nobody.
func NamedStandbys(a *command.Context, names []string) ([]objectstore.Account, error) {
	if len(names) == 1 && names[0] == "" {
		return nil, nil
	}
	return a.AccountsOf(names)
}

// Standby returns the key that acts for a stand-by: the user's key or, if this machine is the stand-by,
// the key of its folder.
func Standby(a *command.Context, r *repo.Repository, standbys []objectstore.Account) (key crypto.Signer, as objectstore.Account, err error) {
	if key, as, err = signing.Asks(a); err != nil {
		return nil, "", err
	}
	if as == "" {
		if as, err = r.Ledger().AccountFor(key); err != nil {
			return nil, "", err
		}
	}
	if a.Request != nil || slices.Contains(standbys, as) {
		return key, as, nil
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return nil, "", err
	}
	if account := keys.Account(machine); slices.Contains(standbys, account) {
		return machine, account, nil
	}
	return key, as, nil
}

// AbandonBlocksFlag returns the flag that answers the question of AcceptLost.
func AbandonBlocksFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "abandon-blocks", Usage: "go on even if this replica lacks a block that is known to be published"}
}

// AcceptLost fails if a new epoch leaves a published block behind, unless the user accepts that.
func AcceptLost(a *command.Context, lost string, epoch dd.BeginEpoch) error {
	if lost == "" {
		return nil
	}
	loss := fmt.Sprintf("%s, is missing before block #%d %s and is abandoned", lost, epoch.Number, epoch.Block.Short())
	next := "Fetch it from a replica that has it, or add --abandon-blocks. Such a replica can then repeat its calls with aergo fetch and aergo push."
	return a.AcceptLoss(loss, "abandon-blocks", next)
}

// SayEpoch prints who makes the blocks of a branch now.
func SayEpoch(a *command.Context, r *repo.Repository, name string, epoch dd.BeginEpoch) error {
	b, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	if pending, err := validatorset.HandoverPending(r.Ledger(), b.ID); err != nil {
		return err
	} else if pending {
		a.Done("The next producer of %s will be %s.", name, a.Who(epoch.Producer))
		return cmp.Or(a.SayHandover(r, b), a.Document(jsonview.BranchOf(b)))
	}
	a.Done("The producer of %s is now %s, after block #%d %s.", name, a.Who(epoch.Producer), b.Number, b.Head.Short())
	if b.Head != epoch.Block && a.Flags.IsSet("at") {
		a.SayNote("  Block #%d %s is the anchor, but --at removes no block: this replica keeps the later ones. To undo their changes: aergo revert BLOCK", epoch.Number, epoch.Block.Short())
	}
	return a.Document(jsonview.BranchOf(b))
}

// SayLeft prints which blocks of this copy a branch has left, and what happens to their calls.
func SayLeft(a *command.Context, b repo.FetchedBranch) {
	l := b.Left
	blocks := fmt.Sprintf("Block #%d of %s is", l.From, human.Clean(b.Name))
	if l.To != l.From {
		blocks = fmt.Sprintf("Blocks #%d to #%d of %s are", l.From, l.To, human.Clean(b.Name))
	}
	why, verb := fmt.Sprintf("another producer continues after block #%d: %s", l.From-1, a.Who(l.Producer)), "push"
	if last, err := a.Repo.Ledger().History().Read(l.Head); err == nil && last.Producer == l.Producer { // otherwise the general reason stays
		why = fmt.Sprintf("the admins have chosen another history after block #%d", l.From-1)
	}
	if l.Producer == "" {
		why, verb = "a takeover has removed the rights under which they were made", "submit"
	}
	a.SayNote("  %s abandoned, because %s.", blocks, why)
	if l.Calls > 0 {
		a.Say("  To repeat %s of these blocks: aergo %s", human.Plural(l.Calls, "call"), verb)
	}
	if l.Lost > 0 {
		a.SayNote("  %s in these blocks cannot be repeated, because the signatures are for the old blocks. To read them: aergo log %s", human.Plural(l.Lost, "other change"), l.Head.Short())
	}
	if l.Unread > 0 {
		a.SayNote("  This replica has only the headers of %s of them, so it does not know their calls.", human.Plural(l.Unread, "block"))
	}
}
