package cli

import (
	"cmp"
	"crypto"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// change changes the directory. After aergo request, or if others must sign too, it stores a
// request instead, prints it, and returns done.
func (a *app) change(r *repo.Repository, change dd.Change) (done bool, err error) {
	key, as, err := a.asks()
	if err != nil {
		return false, err
	}
	return a.changeBy(r, key, as, change)
}

// changeBy is change with a key and the account for which it signs.
func (a *app) changeBy(r *repo.Repository, key crypto.Signer, as objectstore.Account, change dd.Change) (done bool, err error) {
	a.changed = append(a.changed, change)
	st, err := r.Ask(a.ctx, key, repo.Change{Change: change}, as)
	switch f := fault.Of(err); {
	case f != nil && f.ID == fault.NoChange:
		a.Done("Nothing to do: %s.", human.Clean(f.What))
		return true, a.document(map[string]any{"unchanged": f.What})
	case err != nil:
		return false, err
	case a.othersSign && st.Ready:
		return false, fault.New(fault.UnknownFlag, "Leave out -o, or write request before the command.", "nobody else has to sign this change, so -o has nothing to write")
	case a.request != nil:
		return true, a.leave(r, a.request.Output, st)
	case !st.Ready:
		return true, a.leave(r, "", st)
	}
	if !roles.ChangesAdmins(change) {
		return a.runChange(r, key, st, change)
	}
	return a.runChangeOfAdmins(r, key, st, change)
}

// runChange takes a change that has all its signatures to the directory's producer. It returns done if the change has to wait.
func (a *app) runChange(r *repo.Repository, key crypto.Signer, st request.Status, change dd.Change) (done bool, err error) {
	set, _ := change.(dd.SetProducer)
	takesOver := !set.After.IsZero() // only the new producer can run that
	if takesOver {
		a.unpushed = true
	} else if a.pushes() {
		r = r.Via(a.watchedOrigin(a.allowedOrigin()))
	}
	answers, err := r.Deliver(a.ctx, key, nil, st.Request)
	if hosting.TakesAccessAway(change) && a.isBlockedByHost(err) {
		return false, a.withdraw(st.Request)
	}
	if err == nil && answers[0].Waiting {
		a.unpushed = false
		return true, a.leave(r, "", st)
	}
	if takesOver && fault.Is(err, fault.NotDirectoryProducer) {
		return false, fault.New(fault.NotDirectoryProducer, "Ask the new producer: put aergo request -o FILE in front of the command and send FILE. The new producer runs: aergo submit FILE", "%w", err)
	}
	if fault.Is(err, fault.NotDirectoryProducer) {
		if state, failed := r.Ledger().DD().Head(); failed != nil || state.HasValidators() {
			return false, cmp.Or(failed, err) // err has the advice for validators
		}
		err = fault.New(fault.NotDirectoryProducer, "Ask the directory's producer: put aergo request -o FILE in front of the command and send FILE. The producer runs: aergo submit FILE", "%w", err)
	}
	return false, err
}

// changes makes several changes of the directory, one after another. If others must sign a change
// first, it stops and returns done.
func (a *app) changes(r *repo.Repository, list []dd.Change) (done bool, err error) {
	for _, c := range list {
		if done, err := a.change(r, c); done || err != nil {
			return done, err
		}
	}
	return false, nil
}

func (a *app) changeAndTell(r *repo.Repository, change dd.Change) error {
	key, as, err := a.asks()
	if err != nil {
		return err
	}
	return a.changeAndTellBy(r, key, as, change)
}

func (a *app) changeAndTellBy(r *repo.Repository, key crypto.Signer, as objectstore.Account, change dd.Change) error {
	if done, err := a.changeBy(r, key, as, change); done || err != nil {
		return err
	}
	var last dd.Entry
	err := r.Ledger().DirectoryLog(a.ctx, 0, func(o dd.Entry) error {
		last = o
		return fault.ErrEnough
	})
	if fault.Enough(err) != nil {
		return err
	}
	a.names = nil
	a.Done("Applied in directory block #%d: %s.", last.Number, human.Clean(last.Text(a.Who)))
	return a.document(jsonview.OperationOf(last))
}

// followValidators updates the shared tokens if the command has changed the validators of main, or their keys.
func (a *app) followValidators() error {
	if a.repo == nil || len(a.changed) == 0 {
		return nil
	}
	state, err := a.repo.Ledger().DD().Head()
	affected := false
	for i := 0; err == nil && !affected && i < len(a.changed); i++ {
		affected, err = sharedtoken.Affects(state, a.changed[i])
	}
	if err != nil || !affected {
		return err
	}
	if a.requested || a.request != nil {
		a.Note("After this request has run, a removed validator can still sign for tokens until a remaining one locks it out. If there are new validators, run for each token: aergo token edit NAME --validators")
		return nil
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	if a.atOnce && a.pushes() {
		return a.shareTokensWithValidators(a.repo, func(c dd.Change) error { return a.deliverChange(key, c) })
	}
	return a.shareTokensWithValidators(a.repo, func(c dd.Change) error { return a.repo.Change(a.ctx, key, c) })
}

// deliverChange takes a change that needs no other signature to the directory's producer, here or at the origin.
func (a *app) deliverChange(key crypto.Signer, change dd.Change) error {
	st, err := a.repo.Ask(a.ctx, key, repo.Change{Change: change}, "")
	if err != nil {
		return err
	}
	answers, err := a.deliver(nil, st)
	if err == nil && answers[0].Waiting {
		return fault.New(fault.OutcomeUnknown, "aergo push", "request %s waits in this replica", st.ID.Short())
	}
	return err
}
