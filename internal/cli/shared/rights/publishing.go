package rights

import (
	"cmp"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// PublishAt hands a ledger to a host, which becomes its origin.
func PublishAt(a *command.Context, r *repo.Repository, at places.HostPlace) (places.HostPlace, error) {
	remotes, err := a.ReadRemotes()
	if err := cmp.Or(err, at.NeedLedger()); err != nil {
		return at, err
	}
	at.Ledger = r.Ledger().ID()
	origin := tracking.Remote{Name: tracking.Origin, Address: at.Address().String()}
	err = hosts.WithHost(a, at, func(s hosts.HostSession) error {
		if err := createMissingOrg(a, s); err != nil {
			return err
		}
		to := &sync.Client{Address: at.Address(), Key: s.Key}
		defer to.Close()
		return s.Publish(a.Ctx, r, at.Path(), func() error {
			return PushProducer(a, s.Key, to, repo.FetchOptions{Remote: tracking.SourceOf(origin.Address)})
		}, func(list []dd.Change) error { return ChangeAll(a, list) })
	})
	if err != nil {
		return at, err
	}
	if i := slices.IndexFunc(remotes, func(r tracking.Remote) bool { return r.Name == tracking.Origin }); i >= 0 {
		if tracking.SourceOf(remotes[i].Address) != tracking.SourceOf(origin.Address) {
			a.Note("The remote origin was %s, and is now the host.", human.Clean(remotes[i].Address))
			hosts.TellFormerHost(a, remotes[i].Address, at)
		}
		remotes = slices.Delete(remotes, i, i+1)
	}
	return at, client.SetRemotes(a.Repo, append(remotes, origin))
}

// createMissingOrg creates the organisation of a new ledger, if the host lacks it and lets the user create it. It does not replace one that
// the user has seen, which a restored host may have lost.
func createMissingOrg(a *command.Context, s hosts.HostSession) error {
	if _, isKnown := s.Known.Seen[hosting.OrgOf(s.Owner)]; isKnown || s.Known.Home == "" {
		return nil
	}
	_, denial := hosting.OpPrepare.Do(a.Ctx, s.Client, s.Path())
	if !fault.Is(denial, fault.PermissionDenied) {
		return denial
	}

	err := s.Exclusively(a.Ctx, "", func() error { return s.CreateOrg(a.Ctx, s.Owner) })
	if fault.Is(err, fault.PermissionDenied) {
		return denial
	}
	if err != nil {
		return err
	}
	a.Done("The organisation %s is new, and you are its admin.", s.Owner)
	return nil
}

// PushProducer pushes the directory, and the registered branches that the user produces. Until a change of the producer has arrived, the host
// announces the heads of the earlier one.
func PushProducer(a *command.Context, key crypto.Signer, to repo.Target, o repo.FetchOptions) error {
	state, err1 := a.Repo.Ledger().DD().Head()
	branches, err2 := a.Repo.Ledger().Branches()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	var names []string
	for _, b := range branches {
		if known, _, err := state.Branch(b.ID); err != nil {
			return err
		} else if known.Producer == a.Account() && !b.Deleted {
			names = append(names, b.Name)
		}
	}
	did, err := a.Repo.PushRequests(a.Ctx, key, to, names, o)
	did.Branches = slices.DeleteFunc(did.Branches, func(b repo.FetchedBranch) bool { return fault.Is(b.Refused, fault.StaleBranch) })
	return cmp.Or(err, did.Err())
}

// ChangeAll makes changes of the directory, and fails if others must sign one first.
func ChangeAll(a *command.Context, list []dd.Change) error {
	waits, err := Changes(a, a.Repo, list)
	if a.Unpushed = false; waits && err == nil {
		err = fault.New(fault.ApprovalsMissing, "When the request has run, repeat this command.", "other admins must sign a change first")
	}
	return err
}
