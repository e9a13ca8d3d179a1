package remote

import (
	"cmp"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func PublishCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "publish", Usage: "store this ledger on a host, which then makes its blocks", ArgsUsage: "HOST/OWNER/NAME | --revoke", Category: "start", Action: a.InRepo(runPublish),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "revoke", Usage: "make the blocks with your own key again"}},
		Description: `The host stores the ledger and makes its blocks, so that merges and invitations take effect without
your machine. It cannot sign a call or grant a role. It becomes the remote origin. If you have
joined only one host, OWNER/NAME is enough. The name of a remote stands for its address. If you
are the first admin of the host, a new OWNER becomes an organisation.`,
	}
}

func runPublish(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	switch {
	case a.Forwarded != nil:
		return fault.New(fault.LedgerLocked, "Stop it, and run the command again.", "aergo serve has this ledger open, and its producer cannot change meanwhile")
	case c.Bool("revoke") && c.NArg() > 0:
		return fault.New(fault.InvalidArgument, "aergo publish --revoke", "--revoke takes no address")
	case c.Bool("revoke"):
		return takeBack(a, r)
	}
	place := c.Args().First()
	remote, err := places.RemoteNamed(a, place)
	if err != nil {
		return err
	}
	if command.IsServer(remote.Address) {
		place = remote.Address
	}

	wasHosted, err := r.Ledger().Hosted()
	if err != nil {
		return err
	}
	at, err := hosts.LocateOnHost(a, place)
	if err == nil {
		at, err = rights.PublishAt(a, r, at)
	}
	if err != nil {
		return err
	}
	a.Done("Published as %s. The host makes its blocks, and people still sign every change.", at.Address().URL)
	if wasHosted {
		a.Warn("Whoever was removed while the host lacked this ledger still has their role in it. Check its people: aergo team")
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if err := hosts.WarnOfFewAdmins(a, state, at.Path()); err != nil {
		return err
	}
	a.Next("aergo invite NAME --role editor")
	return a.Document(serving.ServingJSON{Ledger: jsonview.ID(at.Ledger), Clone: at.Address().String()})
}

// takeBack makes the user the producer in place of the host. It also works if the host is gone.
func takeBack(a *command.Context, r *repo.Repository) error {
	if hosted, err := r.Ledger().Hosted(); !hosted {
		return cmp.Or[error](err, fault.New(fault.NoChange, "", "no host makes the blocks of this ledger"))
	}
	unreached := sending.Refresh(a)
	if unreached != nil {
		a.Warn("The newest blocks cannot be fetched, so those that only the host has would be left out: %s", human.CleanLines(unreached.Error()))
		if err := a.Confirm("Go on with the blocks of this replica?", "aergo publish --revoke --yes"); err != nil {
			return err
		}
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	list, err := change.Dismiss(r.Ledger(), state.Producer(), a.Account())
	if err == nil {
		err = rights.ChangeAll(a, list)
	}
	if err == nil && unreached == nil && places.HasServer(a) {
		err = hosts.WithOrigin(a, func(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
			return rights.PushProducer(a, key, to, o)
		})
	}
	if err != nil {
		return err
	}

	if unreached == nil {
		a.Done("Your key makes the blocks again. The host only stores what you push, and the requests of others.")
	} else {
		a.Done("Your key makes the blocks again, but only in this replica. Nothing has changed on the host, or for those who work there.")
		a.Say("  If you were removed from the ledger, the team accepts none of your blocks.")
	}
	return a.Document(map[string]any{"producer": a.Account()})
}
