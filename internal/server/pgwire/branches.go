package pgwire

import (
	"cmp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/preview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// A tool can make branches of its own. There its key makes the blocks, so the repository asks of it what it asks of a person.

// isBranchStatement tells whether a statement is CALL aergo_branch.VERB(…). No contract can have this name.
func (w wordList) isBranchStatement() bool {
	return w.upper(0) == "CALL" && w.upper(1) == "AERGO_BRANCH" && w.op(2, ".") && w.op(4, "(") && w.close(4) == len(w)-1
}

// leftOut are the columns of the calls that a merge or rebase has excluded.
var leftOut = []column{{"excluded", typeText}, {"code", typeText}, {"reason", typeText}}

// branches runs such a statement. create and delete name their branch. The other statements change that of the session.
func (c *session) branches(w wordList, args []any) (*result, error) {
	given, err := c.argument(w[5:len(w)-1], args)
	if err != nil {
		return nil, err
	}
	r, key, verb := c.Repository, c.user.Key, w[3].name()
	switch verb {
	case "create":
		state, err := r.Ledger().DD().Head()
		// Only who may have the name learns whether it is taken.
		if err = cmp.Or(c.mayBranch(), err); err == nil {
			err = r.Ledger().MayWrite(state, c.account, branch.Record{Name: branch.Name(given)})
		}
		from, e := c.view.Ledger().Resolve(c.branch)
		if err = cmp.Or(err, e); err == nil {
			err = preview.MakeOwn(r, key, given, from.String())
		}
		return tagResult("CALL"), err
	case "delete":
		if err := c.owns(given); err != nil {
			return nil, err
		}
		return tagResult("CALL"), r.DeleteBranch(given, true)
	}
	id, err := c.view.Ledger().Resolve(given)
	if err = cmp.Or(c.owns(c.branch), err); err != nil {
		return nil, err
	}
	var verdicts []ledger.Verdict
	switch verb {
	case "reset":
		return tagResult("CALL"), preview.Reset(c.rowsCtx, r, key, c.branch, id.String())
	case "revert":
		res, err := r.Revert(c.rowsCtx, key, id.String(), repo.RevertOptions{Into: c.branch})
		if err == nil && len(res.Conflicts) > 0 {
			err = &sqlError{"40001", "nothing was reverted, because later blocks have changed the same rows", "To see their changes: aergo diff " + id.Short() + " " + c.branch}
		}
		return tagResult("CALL"), err
	case "merge":
		var merged repo.MergeResult
		merged, err = r.Merge(c.rowsCtx, key, id.String(), repo.MergeOptions{Into: c.branch, Automatic: true})
		verdicts = merged.Verdicts
	case "rebase":
		verdicts, err = preview.Rebase(c.rowsCtx, r, key, c.branch, id.String())
	default:
		err = &sqlError{"42883", "aergo_branch has no " + verb, "The procedures are create, delete, merge, rebase, reset and revert."}
	}
	var rows [][]any
	for _, v := range verdicts {
		if !v.Included {
			rows = append(rows, []any{v.Text, v.Code, v.Reason})
		}
	}
	return rowsResult("CALL", leftOut, rows), err
}

// argument returns the one text that an expression gives.
func (c *session) argument(w wordList, args []any) (string, error) {
	a, err := c.execute("SELECT "+w.String(), args)
	if err != nil {
		return "", err
	}
	defer a.close()
	row, err := a.next()
	if len(row) == 1 {
		if text, _ := row[0].(string); text != "" {
			if row, err = a.next(); row == nil {
				return text, err
			}
		}
	}
	return "", cmp.Or[error](err, &sqlError{"22023", "the call needs one text: a branch or a block", "CALL aergo_branch.create('trial')"})
}

// mayBranch fails if the session cannot change a branch now. A token with a list of calls never can: a merge runs any call.
func (c *session) mayBranch() error {
	switch {
	case c.user.May("", "*") != nil:
		return &sqlError{"42501", "only a token that may call all actions can manage branches", "aergo token edit " + c.name + " --call '*'"}
	case c.sql.InTransaction() || c.readsOnly():
		return &sqlError{"25001", "branches and tables cannot be changed inside a transaction or in a READ ONLY session", "Switch on autocommit."}
	}
	return nil
}

// owns fails unless the tool has made a branch, and nobody has registered it since.
func (c *session) owns(name string) error {
	rec, err := c.view.Ledger().Record(name)
	state, e := c.view.Ledger().DD().Head()
	if err = cmp.Or(c.mayBranch(), err, e); err != nil {
		return err
	}
	if _, registered, err := state.Branch(rec.ID); err != nil || registered || rec.Creator != c.account {
		return cmp.Or[error](err, &sqlError{"42501", name + " is not a branch that this token has created", "Create a branch, and connect to it: CALL aergo_branch.create('trial')"})
	}
	return c.Repository.Ledger().MayProduce(state, c.account, rec)
}
