package cli

import (
	"cmp"
	"crypto"
	"errors"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A clone has one present: its real blocks, and then the work that waits for a push. A command either works on that, or sends the work
// first, because it needs real blocks.

// realLedger returns the open ledger without provisional blocks.
func (a *app) realLedger() *ledger.Ledger { return a.repo.Ledger().Real() }

// leavesWaiting reports whether the user expects a clone of release 1.1. Only its queries included the waiting work, and no command
// pushed that to get a real block.
func (a *app) leavesWaiting() (bool, error) { return compatmode.SecondApplies(a.ctx, a.realLedger()) }

// waitingAt returns the waiting transactions that a revision includes.
func (a *app) waitingAt(rev string) []sqlcontract.Transaction {
	if ledger.CountsFromHead(rev) {
		rev = ""
	}
	list, _ := a.waitingTransactions(rev) // an error means that rev is no branch, or the command meets it again
	return list
}

func (a *app) hasWaiting(rev string) bool { return len(a.waitingAt(rev)) > 0 }

// present returns a view of the repository with the waiting work that some revisions include. That is r if there is none, or if this
// replica lacks the rows to run it.
func (a *app) present(r *repo.Repository, revisions ...string) (*repo.Repository, error) {
	revisions = slices.DeleteFunc(slices.Clone(revisions), func(rev string) bool { return !a.hasWaiting(rev) })
	if len(revisions) == 0 {
		return r, nil
	}
	present, err := r.Via(repo.Origin{}).Present(a.ctx, revisions...)
	if fault.Is(err, branch.ShallowCode) {
		return r, nil
	}
	return present, err
}

// shownPresent is present for a command that prints what it reads. It says once that waiting work is included.
func (a *app) shownPresent(r *repo.Repository, revisions ...string) (*repo.Repository, error) {
	present, err := a.present(r, revisions...)
	if err != nil || present == r || a.toldAhead {
		return present, err
	}
	for _, rev := range revisions {
		waiting := a.waitingAt(rev)
		if len(waiting) == 0 {
			continue
		}
		how, err := a.onTheWay(waiting[len(waiting)-1].ID())
		if err != nil {
			return nil, err
		}
		a.Note("The result includes %s not yet in a block. %s", human.Plural(len(waiting), "change"), cmp.Or(how, "To send them to the producer: "+a.sendBy()))
		a.toldAhead = true
		if err := a.warnOfOmittedCalls(present.Ledger(), rev, len(waiting)); err != nil {
			return nil, err
		}
		return present, a.warnOfOutdatedImports(present, rev)
	}
	return present, nil
}

// warnOfOmittedCalls warns if the provisional blocks of a revision's branch lack some of the calls that wait for it.
func (a *app) warnOfOmittedCalls(present *ledger.Ledger, rev string, waiting int) error {
	omitted, err := countOmitted(present, rev, waiting)
	if err != nil {
		return err
	}
	if omitted > 0 {
		a.Note("Warning: the result lacks the changes of %d of them, which would fail now. To see why: aergo push --dry-run", omitted)
	}
	return nil
}

// countOmitted returns how many of the calls that wait for a revision's branch are in none of its provisional blocks.
func countOmitted(present *ledger.Ledger, rev string, waiting int) (int, error) {
	if ledger.CountsFromHead(rev) {
		rev = ""
	}
	head, err := present.Resolve(rev)
	if err != nil {
		return 0, err
	}
	omitted := waiting
	for block, err := range present.History().Walk(true, head) {
		if err != nil {
			return 0, err
		}
		isReal, err := present.Real().Store().Has(block.ID)
		if err != nil {
			return 0, err
		}
		if isReal {
			break
		}
		omitted -= int(block.Transactions.Count)
	}
	return omitted, nil
}

// ahead is shownPresent for a query, which meets an error of the waiting work again.
func (a *app) ahead(r *repo.Repository, rev string) *repo.Repository {
	present, err := a.shownPresent(r, rev)
	if err != nil {
		return r.Ahead()
	}
	return present
}

// openPresent replaces the open repository by its present. A command that declares ShowsWaiting gets that from open.
func (a *app) openPresent() (*repo.Repository, error) {
	leavesWaiting, err := a.leavesWaiting()
	if err != nil || leavesWaiting {
		return a.repo, err
	}
	present, err := a.shownPresent(a.repo, namedRevisions(a.cmd)...)
	if err != nil {
		return nil, err
	}
	a.repo = present
	return present, nil
}

// namedRevisions returns the words of a command line that may be revisions, and "" unless a flag replaces the current branch.
func namedRevisions(c *ucli.Context) []string {
	revisions := []string{cmp.Or(c.String("at"), c.String("branch"))}
	for _, word := range c.Args().Slice() {
		for rev := range strings.SplitSeq(word, "..") {
			revisions = append(revisions, strings.TrimPrefix(rev, "."))
		}
	}
	return revisions
}

// deliverFirst is deliverWaiting for a command that needs real blocks, and that took the last real one in release 1.1.
func (a *app) deliverFirst(r *repo.Repository, revisions ...string) error {
	leavesWaiting, err := a.leavesWaiting()
	if err != nil || leavesWaiting {
		return err
	}
	return a.deliverWaiting(r, nil, revisions...)
}

// deliverForBranch is deliverFirst for the start of a new branch. A terminal asks, because nobody expects a local branch to publish work.
func (a *app) deliverForBranch(r *repo.Repository, start string) error {
	leavesWaiting, err := a.leavesWaiting()
	if err != nil || leavesWaiting {
		return err
	}
	confirm := func() error {
		err := a.confirmOnTerminal("To begin the branch with your waiting changes, they must be pushed, and aergo undo cannot remove them then. Push them?")
		if fault.Is(err, fault.Declined) {
			a.pushDeclined = true
			next := "To begin the branch without them: aergo branch NAME " + human.ShellWord(a.branchOfRevision(start)+"~0")
			return fault.New(fault.Declined, next, "you did not confirm, so nothing was pushed, and no branch was made")
		}
		return err
	}
	return a.deliverWaiting(r, confirm, start)
}

// deliverWaiting pushes the user's waiting work if one of some revisions includes it. It fails if that work does not get its block.
// confirm, which may be nil, can refuse the push.
func (a *app) deliverWaiting(r *repo.Repository, confirm func() error, revisions ...string) error {
	for _, rev := range revisions {
		if !a.hasOwnWaiting(rev) {
			continue
		}
		validates, err := a.validatesBranch(r, rev)
		if err != nil {
			return err
		}
		if validates { // what waits here is the calls of other commands, which the validators have already
			continue
		}

		if countsBack(rev) || !a.hasServer() || !a.mayLogIn() {
			return a.needsBlockError(rev, nil)
		}
		if confirm != nil {
			if err := confirm(); err != nil {
				return err
			}
		}
		err = a.pushWaiting(r)
		if fault.Is(err, fault.PermissionDenied) {
			return deniedDelivery{a.needsBlockError(rev, err)}
		}
		if err != nil {
			return a.needsBlockError(rev, err)
		}
		if a.hasOwnWaiting(rev) {
			return a.needsBlockError(rev, errors.New("the server keeps them for their producer"))
		}
	}
	return nil
}

// A deniedDelivery is the error of deliverFirst if the origin does not let the user in, as after a removal.
type deniedDelivery struct{ error }

func (d deniedDelivery) Unwrap() error { return d.error }

// deliverOrWarn is deliverForBranch for a command that can go on with the last real block.
func (a *app) deliverOrWarn(r *repo.Repository, start string) error {
	return a.warnIfUndelivered(start, a.deliverForBranch(r, start))
}

// warnIfUndelivered replaces the error of a delivery by a warning, if the revision only names a head and its work has got no block.
func (a *app) warnIfUndelivered(rev string, err error) error {
	if !fault.Is(err, fault.StateConflict) || countsBack(rev) {
		return err
	}
	a.Note("Warning: your waiting changes are not included, because they could not be pushed. The last real block is used.")
	return nil
}

// countsBack reports whether a revision names an ancestor. A push would change what that is, because it puts several commands into one block.
func countsBack(rev string) bool { return strings.ContainsAny(rev, "~^") }

// hasOwnWaiting reports whether a revision includes waiting transactions of the user.
func (a *app) hasOwnWaiting(rev string) bool {
	return slices.ContainsFunc(a.waitingAt(rev), func(t sqlcontract.Transaction) bool {
		h, err := sqlcontract.DecodeHeader(t.Data)
		return err == nil && a.signsFor(h.Account)
	})
}

// pushWaiting pushes to the origin. It prints only what that overwrites, and fails if anything is refused.
func (a *app) pushWaiting(r *repo.Repository) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	return a.withOrigin(func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) error {
		options := client.Options{PushOptions: a.pushOptions()}
		options.FetchOptions = o
		did, err := client.Clone{Repository: r, Key: key, Remote: to}.Push(a.ctx, options)
		if err != nil {
			return err
		}
		if err := errors.Join(a.sayPlans(did.Plans, false), repo.Pushed{Answers: did.Answers}.Err()); err != nil {
			return err
		}
		switch pushed := len(did.Answers); {
		case pushed == 0:
		case a.waitingBranch != "":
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

// pushAdvice adds to an error about a name that the user has changes of the directory which do not count yet, such as a new tag or identity.
func (a *app) pushAdvice(err error) error {
	cause := fault.Of(err)
	if cause.Class() != fault.ClassNotFound || a.repo == nil || !a.hasServer() {
		return err
	}
	changeWaits := slices.ContainsFunc(keptIn(a.repo), func(st request.Status) bool {
		return st.Request.Kind == request.Change && st.Ready && st.Account == a.account()
	})
	if !changeWaits {
		return err
	}
	return fault.New(cause.ID, strings.TrimSpace(cause.Next+"\nYour new tags, identities and rights count only after a push: aergo push"), "%w", err)
}

// branchOfRevision returns the branch of a revision that includes waiting work.
func (a *app) branchOfRevision(rev string) string {
	if ledger.CountsFromHead(rev) {
		return a.realLedger().Current()
	}
	return rev
}

// needsBlockError says that a command has stopped, because the work that a revision includes is in no block. cause may be nil.
func (a *app) needsBlockError(rev string, cause error) error {
	name := a.branchOfRevision(rev)
	next := "Send them, and repeat the command: " + cmp.Or(a.sendBy(), "aergo push") + ". To go on without them, name the last real block: " + name + "~0"
	text := "this command needs a real block, but your last changes of " + name + " are not in one yet"
	if cause == nil {
		return fault.New(fault.StateConflict, next, "%s", text)
	}
	return fault.New(fault.StateConflict, next, "%s: %s", text, cause)
}
