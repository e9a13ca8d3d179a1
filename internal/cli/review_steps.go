package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// reviewCommands returns the commands of aergo request that only merge requests have.
func reviewCommands(open func() (reviewer, error)) []*cmdline.Command {
	action := func(fn func(reviewer, *ucli.Context) error) ucli.ActionFunc {
		return func(c *ucli.Context) error {
			e, err := open()
			if err != nil {
				return err
			}
			return fn(e, c)
		}
	}
	return []*cmdline.Command{
		{
			Name: "list", Usage: "list the open merge requests", Action: action(func(e reviewer, c *ucli.Context) error { return e.List(c.Bool("all")) }),
			Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "all", Usage: "also list those that are merged, refused or withdrawn"}},
			Rights: connects,
		},
		{
			Name: "open", Usage: "push a branch, and open a merge request for it", ArgsUsage: "[BRANCH]",
			Flags: []ucli.Flag{
				&ucli.StringFlag{Name: "title", Usage: "the title `TEXT` (default: the name of the branch)"},
				&ucli.StringFlag{Name: "description", Usage: "explain the change with `TEXT`"},
				&ucli.StringFlag{Name: "into", Value: string(branch.Main), Usage: "ask for a merge into branch `B`, not main"},
			},
			Action: action(func(e reviewer, c *ucli.Context) error {
				return e.Open(cmp.Or(c.Args().First(), e.Ledger.Current()), c.String("into"), c.String("title"), c.String("description"))
			}),
			Rights: connects,
			Description: `Without BRANCH, the request is for the current branch. It then follows that branch: each push, and
each edit in a browser, becomes part of it and makes earlier approvals stale. If you have an open
merge request for the same branches, this updates it. If your devices have changed since you made
the changes, this command signs them again.`,
		},
		{
			Name: "comment", Usage: "comment on a merge request", ArgsUsage: "NUMBER TEXT", Action: action(reviewer.comment),
			Flags:  []ucli.Flag{&ucli.StringFlag{Name: "row", Usage: "the comment is about the row `PATH`, such as 'shop.item[tea]'"}},
			Rights: connects,
		},
		{
			Name: "changes", Usage: "ask the author of a merge request for changes", ArgsUsage: "NUMBER TEXT", Action: action(reviewer.requestChanges),
			Rights: connects,
			Description: `This replaces your approval. If the target requires review or approvals, the request cannot be merged
until its branch is edited, or you approve it or run aergo request unapprove.`,
		},
		{
			Name: "unapprove", Usage: "withdraw your approval, or your request for changes", ArgsUsage: "NUMBER", Action: action(reviewer.withdrawReview),
			Rights: connects,
		},
		{
			Name: "withdraw", Usage: "withdraw your merge request", ArgsUsage: "NUMBER", Action: action(reviewer.withdraw),
			TakesMessage: true, Rights: connects,
		},
		{
			Name: "enable", Usage: "turn on merge requests in a ledger that no host produces", Action: action(reviewer.enable),
			Description: `aergo publish does this for you. Merge requests are signed calls on the branch merge-requests, so
people need a role on it. Run this command as an admin, where the blocks are made.`,
		},
	}
}

func requestNumberIn(c *ucli.Context) (int64, error) {
	n, err := strconv.ParseInt(c.Args().First(), 10, 64)
	if err != nil {
		return 0, fault.New(fault.InvalidArgument, "To list them: aergo request", "%q is not the number of a merge request", c.Args().First())
	}
	return n, nil
}

// Open opens a merge request, or updates the one that the user has for these branches.
func (e reviewer) Open(from, into, title, description string) error {
	me, err := e.me()
	if err != nil {
		return err
	}
	book, err := e.book(false)
	if err != nil {
		return err
	}
	key, err := e.app.key()
	if err != nil {
		return err
	}
	signed, err := client.SignAgain(e.Ctx, e.Repo, key, from, into)
	if err != nil {
		return e.app.branchError(e.Repo, from, err)
	}
	e.app.merges().Adopted(signed, false)

	call, number, err := book.Ask(e.Ctx, me, from, into, title, description)
	if err != nil {
		return err
	}

	if from == e.Repo.Ledger().Current() {
		if err := e.app.noteUncommitted(); err != nil {
			return err
		}
	}

	done := "is open"
	if number != 0 {
		done = "is updated"
	}
	err = e.step(number, call, done, from)
	if fault.Is(err, fault.NotProducer) && !client.Produces(e.Repo, me, from) {
		return fault.New(fault.NotProducer, "To take over its work on a branch of your own: aergo switch -c NAME "+human.ShellWord(from)+", then: aergo request open",
			"somebody else makes the blocks of %s, so you cannot open a merge request for it", from)
	}
	return err
}

func (e reviewer) comment(c *ucli.Context) error {
	number, err := requestNumberIn(c)
	if err != nil {
		return err
	}
	q, err := e.get(number, false)
	if err != nil {
		return err
	}
	call, err := q.book.Comment(q.Request, c.Args().Get(1), c.String("row"))
	if err := cmp.Or(err, e.may(q, mergerequest.Commented)); err != nil {
		return err
	}
	return e.step(number, call, "has your comment")
}

// toReview returns the request that a command names, if the user may review it.
func (e reviewer) toReview(c *ucli.Context) (currentRequest, error) {
	number, err := requestNumberIn(c)
	if err != nil {
		return currentRequest{}, err
	}
	q, err := e.get(number, false)
	if err != nil {
		return q, err
	}
	return q, e.may(q, mergerequest.ChangesRequested)
}

func (e reviewer) requestChanges(c *ucli.Context) error {
	q, err := e.toReview(c)
	if err != nil {
		return err
	}
	call, err := q.RequestChanges(c.Args().Get(1))
	if err != nil {
		return err
	}
	return e.step(q.Number, call, "has your request for changes")
}

func (e reviewer) withdrawReview(c *ucli.Context) error {
	q, err := e.toReview(c)
	if err != nil {
		return err
	}
	me, err := e.me()
	if err != nil {
		return err
	}
	call, err := q.WithdrawReview(me)
	if err != nil {
		return err
	}
	return e.step(q.Number, call, "no longer has your review")
}

func (e reviewer) withdraw(c *ucli.Context) error {
	number, err := requestNumberIn(c)
	if err != nil {
		return err
	}
	return e.Close(number, mergerequest.Withdrawn)
}

// Close refuses or withdraws a merge request.
func (e reviewer) Close(number int64, how mergerequest.Kind) error {
	q, err := e.get(number, false)
	if err == nil {
		err = e.may(q, how)
	}
	if err != nil {
		return err
	}
	return e.step(number, q.Close(how, e.app.message), "is "+string(how))
}

func (e reviewer) enable(*ucli.Context) error {
	key, err := e.app.key()
	if err == nil {
		err = mergerequest.Enable(e.Ctx, e.Repo, key)
	}
	if err != nil {
		return err
	}
	e.Done("This ledger has merge requests, on its branch %s.", mergerequest.Branch)
	if err := e.suggestValidators(); err != nil {
		return err
	}
	e.Next("if others clone it from another machine: aergo push origin %s", mergerequest.Branch)
	return e.app.document(map[string]string{"branch": mergerequest.Branch})
}

// suggestValidators tells the user if main has validators, and the merge requests have not.
func (e reviewer) suggestValidators() error {
	state, err := e.Repo.Ledger().DD().Head()
	if err != nil {
		return err
	}
	registered, err := state.Branches()
	if err != nil {
		return err
	}

	hasValidators := map[string]bool{}
	for _, b := range registered {
		hasValidators[b.Name] = b.Together()
	}
	if hasValidators[string(branch.Main)] && !hasValidators[mergerequest.Branch] {
		e.app.Note("Only one server makes the blocks of %s, so its steps fail or wait on the other validators. To appoint all of them: aergo branch protect %[1]s --producers LIST",
			mergerequest.Branch)
	}
	return nil
}

// CatchUp signs the steps that follow from a push or a merge, see mergerequest.Book.Due.
func (e reviewer) CatchUp() error {
	return e.catchUp(func(int64) bool { return true })
}

// catchUp is CatchUp for a command that knows which requests it has merged. It marks those of earlier merges without a message.
func (e reviewer) catchUp(hasMerged func(number int64) bool) error {
	book, err := mergerequest.Open(e.Repo)
	if hasNoRequests(err) {
		return nil
	}
	if err != nil {
		return err
	}
	me, err := e.me()
	if err != nil {
		return err
	}
	steps, err := book.Due(e.Ctx, me)
	for _, s := range steps {
		answer, err := e.send(s.Call)
		if s.Kind == mergerequest.Merged && fault.Is(err, fault.RestoredFolder) { // it counts as merged anyway, and a later push marks it
			continue
		}
		if err != nil {
			return fmt.Errorf("merge request %d is not marked as %s: %w", s.Number, s.Kind, err)
		}
		isNews := s.Kind != mergerequest.Merged || hasMerged(s.Number)
		if !answer.Waiting && isNews {
			e.Done("Merge request %d is %s.", s.Number, s.Kind)
		}
	}
	return err
}

// sayTooLate names the pushed branches whose last request was merged without their newest blocks.
func (e reviewer) sayTooLate(sent []repo.SentBranch) error {
	if len(sent) == 0 {
		return nil
	}
	book, err := mergerequest.Open(e.Repo)
	if hasNoRequests(err) {
		return nil
	}
	if err != nil {
		return err
	}
	list, err := book.List(e.Ctx)
	if err != nil {
		return err
	}

	last := map[string]mergerequest.Request{}
	for _, q := range list {
		if q.Number > last[q.From].Number {
			last[q.From] = q
		}
	}
	for _, b := range sent {
		q := last[b.Name]
		if q.State != string(mergerequest.Merged) || q.Into == "" || b.Deleted || b.Blocks == 0 || q.Source == b.Head.String() {
			continue
		}
		target, err := e.Repo.Ledger().Resolve(q.Into)
		if err != nil {
			return err
		}
		isMerged, err := ledger.Before(e.Repo.Ledger().History(), b.Head, target) // as after a pull
		if err != nil {
			return err
		}
		if !isMerged {
			e.Say("  Merge request %d is merged already. Newer work on %s needs another one: aergo request open", q.Number, human.Clean(b.Name))
		}
	}
	return nil
}

// hasNoRequests reports whether mergerequest.Open has found none that this program can read. A push works without them.
func hasNoRequests(err error) bool {
	return errors.Is(err, mergerequest.ErrNoBook) || errors.Is(err, mergerequest.ErrUnknownContract)
}
