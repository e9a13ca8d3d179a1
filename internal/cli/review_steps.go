package cli

import (
	"cmp"
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/review"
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
	p, err := e.fetchedParticipant()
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

	step, err := p.Open(e.Ctx, review.Opening{From: from, Into: into, Title: title, Description: description})
	if err != nil {
		return err
	}

	if from == e.Repo.Ledger().Current() {
		if err := e.app.noteUncommitted(); err != nil {
			return err
		}
	}

	done := "is open"
	if step.Number != 0 {
		done = "is updated"
	}
	err = e.run(step, done)
	if fault.Is(err, fault.NotProducer) && !client.Produces(e.Repo, e.app.account(), from) {
		next := fault.Advise(fault.MakeRequest, "To take over its work on a branch of your own: aergo switch -c NAME %s, then: aergo request open", human.ShellWord(from))
		return fault.Advised(fault.NotProducer, next, "somebody else makes the blocks of %s, so you cannot open a merge request for it", from)
	}
	return err
}

func (e reviewer) comment(c *ucli.Context) error {
	number, err := requestNumberIn(c)
	if err != nil {
		return err
	}
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.Comment(e.Ctx, number, c.Args().Get(1), c.String("row"))
	if err != nil {
		return err
	}
	return e.run(step, "has your comment")
}

func (e reviewer) requestChanges(c *ucli.Context) error {
	number, err := requestNumberIn(c)
	if err != nil {
		return err
	}
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.RequestChanges(e.Ctx, number, review.Seen{}, c.Args().Get(1))
	if err != nil {
		return err
	}
	return e.run(step, "has your request for changes")
}

func (e reviewer) withdrawReview(c *ucli.Context) error {
	number, err := requestNumberIn(c)
	if err != nil {
		return err
	}
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.WithdrawReview(e.Ctx, number)
	if err != nil {
		return err
	}
	return e.run(step, "no longer has your review")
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
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.Close(e.Ctx, number, how, e.app.message)
	if err != nil {
		return err
	}
	return e.run(step, "is "+string(how))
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

// CatchUp records what follows from a push or a merge in the merge requests, if the ledger has any.
func (e reviewer) CatchUp() error {
	if _, err := mergerequest.Open(e.Repo); review.IsUnavailable(err) {
		return nil
	}
	wasUnpushed := e.app.unpushed
	p, err := e.participant()
	if err != nil {
		return err
	}
	recorded, err := p.CatchUp(e.Ctx)
	if len(recorded) == 0 {
		e.app.unpushed = wasUnpushed
	}
	e.sayRecorded(recorded)
	return err
}

func (e reviewer) sayRecorded(steps []mergerequest.Step) {
	for _, s := range steps {
		e.Done("Merge request %d is %s.", s.Number, s.Kind)
	}
}

// sayTooLate names the pushed branches whose last request was merged without their newest blocks.
func (e reviewer) sayTooLate(sent []repo.SentBranch) error {
	early, err := review.MergedWithout(e.Ctx, e.Repo, sent)
	for _, q := range early {
		e.Say("  Merge request %d is merged already. Newer work on %s needs another one: aergo request open", q.Number, human.Clean(q.From))
	}
	return err
}
