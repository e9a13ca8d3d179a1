package merging

import (
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
)

// numberIn returns the number in the first argument. Without arguments it returns that of the current branch's request.
func (e Reviewer) numberIn(c *ucli.Context) (int64, error) {
	if c.NArg() == 0 {
		return e.Current()
	}
	n, err := strconv.ParseInt(c.Args().First(), 10, 64)
	if err != nil {
		return 0, fault.New(fault.InvalidArgument, "To list them: aergo request", "%q is not the number of a merge request", c.Args().First())
	}
	return n, nil
}

// numberAndText reads the arguments [NUMBER] TEXT.
func (e Reviewer) numberAndText(c *ucli.Context) (number int64, text string, err error) {
	number, err = e.numberIn(c)
	switch {
	case c.NArg() > 1:
		return number, c.Args().Get(1), err
	case err == nil:
		return 0, "", fault.New(fault.InvalidArgument, "aergo request "+c.Command.Name+" NUMBER TEXT", "an argument is missing after the number %d", number)
	}
	number, err = e.Current()
	return number, c.Args().First(), err
}

// Open opens a merge request, or updates the one that the user has for these branches.
func (e Reviewer) Open(from, into, title, description string) error {
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	if err := p.DeliverInterrupted(e.Ctx); err != nil { // one of them may open this request
		return err
	}
	key, err := e.app.Key()
	if err != nil {
		return err
	}
	signed, err := client.SignAgain(e.Ctx, e.Repo, key, from, into)
	if err != nil {
		return e.app.BranchError(e.Repo, from, err)
	}
	e.app.Merges().Adopted(signed, false)

	step, err := p.Open(e.Ctx, review.Opening{From: from, Into: into, Title: title, Description: description})
	if err != nil {
		return err
	}

	if from == e.Repo.Ledger().Current() {
		if err := copies.NoteUncommitted(e.app); err != nil {
			return err
		}
	}

	done := "is open"
	if step.Number != 0 {
		done = "is updated"
	}
	err = e.run(step, done)
	if fault.Is(err, fault.NotProducer) && !client.Produces(e.Repo, e.app.Account(), from) {
		next := fault.Advise(fault.MakeRequest, "To take over its work on a branch of your own: aergo switch -c NAME %s, then: aergo request open", human.ShellWord(from))
		return fault.Advised(fault.NotProducer, next, "somebody else makes the blocks of %s, so you cannot open a merge request for it", from)
	}
	return err
}

// Comment adds a comment to a merge request.
func (e Reviewer) Comment(c *ucli.Context) error {
	number, text, err := e.numberAndText(c)
	if err != nil {
		return err
	}
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.Comment(e.Ctx, number, text, c.String("row"))
	if err != nil {
		return err
	}
	return e.run(step, "has your comment")
}

// RequestChanges asks the author of a merge request for changes.
func (e Reviewer) RequestChanges(c *ucli.Context) error {
	number, text, err := e.numberAndText(c)
	if err != nil {
		return err
	}
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.RequestChanges(e.Ctx, number, review.Seen{}, text)
	if err != nil {
		return err
	}
	return e.run(step, "has your request for changes")
}

// WithdrawReview withdraws the user's approval or request for changes.
func (e Reviewer) WithdrawReview(c *ucli.Context) error {
	number, err := e.numberIn(c)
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

// Withdraw closes the user's own merge request.
func (e Reviewer) Withdraw(c *ucli.Context) error {
	number, err := e.numberIn(c)
	if err != nil {
		return err
	}
	return e.Close(number, mergerequest.Withdrawn)
}

// Close refuses or withdraws a merge request.
func (e Reviewer) Close(number int64, how mergerequest.Kind) error {
	p, err := e.fetchedParticipant()
	if err != nil {
		return err
	}
	step, err := p.Close(e.Ctx, number, how, e.app.Message)
	if err != nil {
		return err
	}
	return e.run(step, "is "+string(how))
}

// Enable turns merge requests on.
func (e Reviewer) Enable(*ucli.Context) error {
	key, err := e.app.Key()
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
	return e.app.Document(map[string]string{"branch": mergerequest.Branch})
}

// suggestValidators tells the user if main has validators, and the merge requests have not.
func (e Reviewer) suggestValidators() error {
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
func (e Reviewer) CatchUp() error {
	if _, err := mergerequest.Open(e.Repo); review.IsUnavailable(err) {
		return nil
	}
	wasUnpushed := e.app.Unpushed
	p, err := e.participant()
	if err != nil {
		return err
	}
	recorded, err := p.CatchUp(e.Ctx)
	if len(recorded) == 0 {
		e.app.Unpushed = wasUnpushed
	}
	e.sayRecorded(recorded)
	return err
}

func (e Reviewer) sayRecorded(steps []mergerequest.Step) {
	for _, s := range steps {
		e.Done("Merge request %d is %s.", s.Number, s.Kind)
	}
}

// SayTooLate names the pushed branches whose last request was merged without their newest blocks.
func (e Reviewer) SayTooLate(sent []repo.SentBranch) error {
	early, err := review.MergedWithout(e.Ctx, e.Repo, sent)
	for _, q := range early {
		e.Say("  Merge request %d is merged already. Newer work on %s needs another one: aergo request open", q.Number, human.Clean(q.From))
	}
	return err
}
