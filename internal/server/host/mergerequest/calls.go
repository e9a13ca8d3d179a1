package mergerequest

import (
	"cmp"
	"context"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func call(action string, args map[string]any) repo.Call {
	return repo.Call{Branch: Branch, Contract: Contract, Action: action, Args: args}
}

// Ask returns the call that opens a merge request for the head of a branch. If the account has an open one for the same two branches, the call
// updates that, and number is its number.
func (b *Book) Ask(ctx context.Context, by objectstore.Account, from, into, title, description string) (c repo.Call, number int64, err error) {
	source, err1 := b.l.Branch(from)
	target, err2 := b.l.Branch(into)
	list, err3 := b.List(ctx)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return c, 0, err
	}
	merged, err := b.l.History().IsAncestor(source.Head, target.Head)
	switch {
	case err != nil:
		return c, 0, err
	case merged:
		return c, 0, fault.New(fault.RequestDone, "Make your changes on a branch of your own: aergo switch -c NAME", "%s has nothing that %s lacks", source.Name, target.Name)
	case !target.Registered:
		return c, 0, fault.New(fault.InvalidArgument, "An admin can register it: aergo branch --register "+target.Name, "the target of a merge request must be a registered branch, and %s is not", target.Name)
	case source.Scratch:
		return c, 0, fault.New(fault.ScratchOnly, "", "%s is a scratch branch, whose calls cannot be merged", source.Name)
	}
	args := map[string]any{"title": title, "description": description, "source": source.Head.String()}
	for _, q := range list {
		if q.IsOpen() && q.Author == by && q.branch == source.ID && q.target == target.ID {
			args["number"] = q.Number
			return call("amend", args), q.Number, nil
		}
	}
	args["title"], args["branch"], args["name"], args["target"] = cmp.Or(title, source.Name), source.ID.String(), source.Name, target.ID.String()
	return call("open", args), 0, nil
}

// May fails unless an account can add an entry of a kind now. For Merged it checks the right to merge the request.
func (b *Book) May(q Request, kind Kind, by objectstore.Account) error {
	state, err := b.l.DD().Head()
	if err != nil {
		return err
	}
	if kind == Merged {
		kind = Refused // the same people decide both
	}
	return cmp.Or(b.allowed(q, Entry{Kind: kind, Author: by}, b.l.DD().Head), dd.Decide(state, dd.Question{Account: by, Right: dd.RightWrite, Branch: b.head.ID}))
}

// Comment returns the call that adds a comment. row is empty, or a path such as shop.item[tea].
func (b *Book) Comment(q Request, text, row string) (repo.Call, error) {
	if row != "" {
		at, err := request.ParsePath(row)
		if err != nil || at.Key == nil {
			return repo.Call{}, fault.New(fault.InvalidArgument, "--row 'shop.item[tea]'", "%q does not name a row", row)
		}
		c, _, err := b.l.Contract(q.Source, at.Contract)
		if err != nil {
			return repo.Call{}, err
		}
		if t := c.Table(at.Table); t == nil || len(t.Key) != len(at.Key) {
			return repo.Call{}, fault.New(fault.NoSuchEntry, "aergo contract show "+at.Contract, "%s has no table %s with such a key", at.Contract, at.Table)
		}
		row = at.String()
	}
	return call("comment", map[string]any{"number": q.Number, "body": text, "path": row}), nil
}

// Approval returns the call that shows an approval to the readers of the request.
func (q Request) Approval(effect objectstore.Hash) repo.Call {
	return call("approve", map[string]any{"number": q.Number, "source": q.Source, "effect": jsonview.ID(effect)})
}

// IsFinish reports whether an action is the one that records a merge.
func IsFinish(contract, action string) bool { return contract == Contract && action == "finish" }

// Close returns the call that ends a request without a merge. how is Refused or Withdrawn.
func (q Request) Close(how Kind, reason string) repo.Call {
	return call(map[Kind]string{Refused: "refuse", Withdrawn: "withdraw"}[how], map[string]any{"number": q.Number, "body": reason})
}

// Step is a call that gives a request another state.
type Step struct {
	Number int64
	Kind   Kind
	Call   repo.Call
}

// Finish returns the step that records the merge of a request.
func (q Request) Finish() Step {
	return Step{q.Number, Merged, call("finish", map[string]any{"number": q.Number, "source": q.Source})}
}

// Due returns the steps that record what follows from the branches, and that an account can sign: its open requests name the heads of their
// branches, and merged requests get their last entry.
func (b *Book) Due(ctx context.Context, by objectstore.Account) (steps []Step, err error) {
	list, err := b.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, q := range list {
		if q.closed || q.IsOpen() && q.Source == q.named {
			continue
		}
		step := q.Finish()
		if q.IsOpen() {
			step.Kind = Updated
			step.Call.Action = "amend"
		}
		refusal := cmp.Or(b.allowed(q, Entry{Kind: step.Kind, Author: by}, b.l.DD().Head), b.May(q, Commented, by))
		if refusal != nil && fault.Of(refusal) == nil {
			return nil, refusal
		}
		if refusal == nil {
			steps = append(steps, step)
		}
	}
	return steps, nil
}
