package sending

import (
	"cmp"
	"crypto"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Ahead is ShownPresent for a query, which meets an error of the waiting work again.
func Ahead(a *command.Context, r *repo.Repository, rev string) *repo.Repository {
	present, err := a.ShownPresent(r, rev)
	if err != nil {
		return r.Ahead()
	}
	return present
}

// DeliverFirst is DeliverWaiting for a command that needs real blocks, and that took the last real one in release 1.1.
func DeliverFirst(a *command.Context, r *repo.Repository, revisions ...string) error {
	leavesWaiting, err := a.LeavesWaiting()
	if err != nil || leavesWaiting {
		return err
	}
	return DeliverWaiting(a, r, nil, revisions...)
}

// DeliverForBranch is DeliverFirst for the start of a new branch. A terminal asks, because nobody expects a local branch to publish work.
func DeliverForBranch(a *command.Context, r *repo.Repository, start string) error {
	leavesWaiting, err := a.LeavesWaiting()
	if err != nil || leavesWaiting {
		return err
	}
	confirm := func() error {
		err := a.ConfirmOnTerminal("To begin the branch with your waiting changes, they must be pushed, and aergo undo cannot remove them then. Push them?")
		if fault.Is(err, fault.Declined) {
			a.PushDeclined = true
			next := "To begin the branch without them: aergo branch NAME " + human.ShellWord(branchOfRevision(a, start)+"~0")
			return fault.New(fault.Declined, next, "you did not confirm, so nothing was pushed, and no branch was made")
		}
		return err
	}
	return DeliverWaiting(a, r, confirm, start)
}

// DeliverWaiting pushes the user's waiting work if one of some revisions includes it. It fails if that work does not get its block.
// confirm, which may be nil, can refuse the push.
func DeliverWaiting(a *command.Context, r *repo.Repository, confirm func() error, revisions ...string) error {
	for _, rev := range revisions {
		if !HasOwnWaiting(a, rev) {
			continue
		}
		validates, err := validatesBranch(a, r, rev)
		if err != nil {
			return err
		}
		if validates { // what waits here is the calls of other commands, which the validators have already
			continue
		}

		if countsBack(rev) || !places.HasServer(a) || !mayLogIn(a) {
			return NeedsBlockError(a, rev, nil)
		}
		if confirm != nil {
			if err := confirm(); err != nil {
				return err
			}
		}
		err = pushWaiting(a, r)
		if fault.Is(err, fault.PermissionDenied) {
			return DeniedDelivery{NeedsBlockError(a, rev, err)}
		}
		if err != nil {
			return NeedsBlockError(a, rev, err)
		}
		if HasOwnWaiting(a, rev) {
			return NeedsBlockError(a, rev, errors.New("the server keeps them for their producer"))
		}
	}
	return nil
}

// A DeniedDelivery is the error of DeliverFirst if the origin does not let the user in, as after a removal.
type DeniedDelivery struct{ error }

func (d DeniedDelivery) Unwrap() error { return d.error }

// DeliverOrWarn is DeliverForBranch for a command that can go on with the last real block.
func DeliverOrWarn(a *command.Context, r *repo.Repository, start string) error {
	return WarnIfUndelivered(a, start, DeliverForBranch(a, r, start))
}

// WarnIfUndelivered replaces the error of a delivery by a warning, if the revision only names a head and its work has got no block.
func WarnIfUndelivered(a *command.Context, rev string, err error) error {
	if !fault.Is(err, fault.StateConflict) || countsBack(rev) {
		return err
	}
	a.Note("Warning: your waiting changes are not included, because they could not be pushed. The last real block is used.")
	return nil
}

// countsBack reports whether a revision names an ancestor. A push would change what that is, because it puts several commands into one block.
func countsBack(rev string) bool { return strings.ContainsAny(rev, "~^") }

// HasOwnWaiting reports whether a revision includes waiting transactions of the user.
func HasOwnWaiting(a *command.Context, rev string) bool {
	return slices.ContainsFunc(a.WaitingAt(rev), func(t sqlcontract.Transaction) bool {
		h, err := sqlcontract.DecodeHeader(t.Data)
		return err == nil && a.SignsFor(h.Account)
	})
}

// pushWaiting pushes to the origin. It prints only what that overwrites, and fails if anything is refused.
func pushWaiting(a *command.Context, r *repo.Repository) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	return hosts.WithOrigin(a, func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		options := client.Options{PushOptions: PushOptions(a)}
		options.FetchOptions = o
		did, err := client.Clone{Repository: r, Key: key, Remote: to}.Push(a.Ctx, options)
		if err != nil {
			return err
		}
		if err := errors.Join(SayPlans(a, did.Plans, false), repo.Pushed{Answers: did.Answers}.Err()); err != nil {
			return err
		}
		switch pushed := len(did.Answers); {
		case pushed == 0:
		case a.WaitingBranch != "":
			if err := a.Out.Flush(); err != nil { // the note follows the result
				return err
			}
			a.Note("This change has also been pushed, because a working copy gets it only from a real block.")
		default:
			a.Note("This needs a real block, so %s %s pushed first.", human.Plural(pushed, "waiting change"), human.Were(pushed))
		}
		return nil
	})
}

// PushAdvice adds to an error about a name that the user has changes of the directory which do not count yet, such as a new tag or identity.
func PushAdvice(a *command.Context, err error) error {
	cause := fault.Of(err)
	if cause.Class() != fault.ClassNotFound || a.Repo == nil || !places.HasServer(a) {
		return err
	}
	changeWaits := slices.ContainsFunc(places.KeptIn(a.Repo), func(st request.Status) bool {
		return st.Request.Kind == request.Change && st.Ready && st.Account == a.Account()
	})
	if !changeWaits {
		return err
	}
	return fault.New(cause.ID, strings.TrimSpace(cause.Next+"\nYour new tags, identities and rights count only after a push: aergo push"), "%w", err)
}

// branchOfRevision returns the branch of a revision that includes waiting work.
func branchOfRevision(a *command.Context, rev string) string {
	if ledger.CountsFromHead(rev) {
		return a.RealLedger().Current()
	}
	return rev
}

// NeedsBlockError says that a command has stopped, because the work that a revision includes is in no block. cause may be nil.
func NeedsBlockError(a *command.Context, rev string, cause error) error {
	name := branchOfRevision(a, rev)
	next := "Send them, and repeat the command: " + cmp.Or(a.SendBy(), "aergo push") + ". To go on without them, name the last real block: " + name + "~0"
	text := "this command needs a real block, but your last changes of " + name + " are not in one yet"
	if cause == nil {
		return fault.New(fault.StateConflict, next, "%s", text)
	}
	return fault.New(fault.StateConflict, next, "%s: %s", text, cause)
}
