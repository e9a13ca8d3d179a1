package cli

import (
	"cmp"
	"crypto"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/hostcmd"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func (a *app) publishCommand() *ucli.Command {
	return &ucli.Command{
		Name: "publish", Usage: "store this ledger on a host, which then makes its blocks", ArgsUsage: "HOST/OWNER/NAME | --revoke", Category: "start", Action: a.inRepo(a.publish),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "revoke", Usage: "make the blocks with your own key again"}},
	}
}

func (a *app) publish(c *ucli.Context, r *repo.Repository) error {
	switch {
	case a.forwarded != nil:
		return fault.New(fault.LedgerLocked, "Stop it, and run the command again.", "aergo serve has this ledger open, and its producer cannot change meanwhile")
	case c.Bool("revoke") && c.NArg() > 0:
		return fault.New(fault.InvalidArgument, "aergo publish --revoke", "--revoke takes no address")
	case c.Bool("revoke"):
		return a.takeBack(r)
	}
	at, err := a.hosts().Locate(c.Args().First())
	if err == nil {
		at, err = a.publishAt(r, at)
	}
	if err != nil {
		return err
	}
	a.Done("Published as %s. The host makes its blocks, and people still sign every change.", at.Address().URL)
	a.Next("aergo invite NAME --role writer")
	return a.document(servingJSON{Ledger: jsonview.ID(at.Ledger), Clone: at.Address().String()})
}

// publishAt hands a ledger to a host, which becomes its origin.
func (a *app) publishAt(r *repo.Repository, at hostcmd.Place) (hostcmd.Place, error) {
	remotes, err := a.readRemotes()
	if err := cmp.Or(err, at.NeedLedger()); err != nil {
		return at, err
	}
	at.Ledger = r.Ledger().ID()
	origin := daemon.Remote{Name: defaultRemote, Address: at.Address().String()}
	err = a.hosts().With(at, func(s hostcmd.Session) error {
		to := &sync.Client{Address: at.Address(), Key: s.Key}
		defer to.Close()
		return s.Publish(a.ctx, r, at.Path(), func() error {
			return a.pushProducer(s.Key, to, repo.FetchOptions{Remote: remoteID(origin.Address)})
		}, a.changeAll)
	})
	if err != nil {
		return at, err
	}
	if i := slices.IndexFunc(remotes, func(r daemon.Remote) bool { return r.Name == defaultRemote }); i >= 0 {
		if remoteID(remotes[i].Address) != remoteID(origin.Address) {
			a.Note("The remote origin was %s, and is now the host.", human.Clean(remotes[i].Address))
		}
		remotes = slices.Delete(remotes, i, i+1)
	}
	return at, a.setRemotes(append(remotes, origin))
}

// pushProducer pushes the directory, and the registered branches that the user produces. Until a change of the producer has arrived, the host
// announces the heads of the earlier one.
func (a *app) pushProducer(key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
	state, err1 := a.repo.Ledger().DD().Head()
	branches, err2 := a.repo.Ledger().Branches()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	var names []string
	for _, b := range branches {
		if known, _, err := state.Branch(b.ID); err != nil {
			return err
		} else if known.Producer == a.account() && !b.Deleted {
			names = append(names, b.Name)
		}
	}
	did, err := a.repo.PushRequests(a.ctx, key, to, names, o)
	did.Branches = slices.DeleteFunc(did.Branches, func(b repo.FetchedBranch) bool { return fault.Is(b.Refused, fault.StaleBranch) })
	return cmp.Or(err, did.Err())
}

// changeAll makes changes of the directory, and fails if others must sign one first.
func (a *app) changeAll(list []dd.Change) error {
	waits, err := a.changes(a.repo, list)
	if a.unpushed = false; waits && err == nil {
		err = fault.New(fault.ApprovalsMissing, "When the request has run, repeat this command.", "other admins must sign a change first")
	}
	return err
}

// takeBack makes the user the producer in place of the host. It also works if the host is gone.
func (a *app) takeBack(r *repo.Repository) error {
	if hosted, err := r.Ledger().Hosted(); !hosted {
		return cmp.Or[error](err, fault.New(fault.NoChange, "", "no host makes the blocks of this ledger"))
	}
	unreached := a.refresh()
	if unreached != nil {
		a.Note("The newest blocks cannot be fetched, so those that only the host has would be left out: %s", human.CleanLines(unreached.Error()))
		if err := a.confirm("Go on with the blocks of this replica?", "aergo publish --revoke --yes"); err != nil {
			return err
		}
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	list, err := change.Dismiss(r.Ledger(), state.Producer(), a.account())
	if err == nil {
		err = a.changeAll(list)
	}
	if err == nil && unreached == nil && a.hasServer() {
		err = a.withOrigin(a.pushProducer)
	}
	if err != nil {
		return err
	}
	a.Done("Your key makes the blocks again. The host only stores what you push, and the requests of others.")
	return a.document(map[string]any{"producer": a.account()})
}
