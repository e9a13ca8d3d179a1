package workcopy

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// program is the workingcopy.Session of a Go program. It asks nothing, prints nothing, and uses no network.
type program struct {
	message     string
	allowsEmpty bool
	references  plainrules.Answer

	ctx      context.Context
	r        *repo.Repository
	key      crypto.Signer
	branch   string
	warnings []string
}

func (p *program) Warn(text string) { p.warnings = append(p.warnings, text) }

func (p *program) ConfirmEmptied(path, database string) error {
	if p.allowsEmpty {
		return nil
	}
	return fault.New(fault.StateConflict, "To commit that, set AllowEmpty. To get the content back, call Checkout with Force.",
		"%s has become empty, and a commit would delete all of %s on this branch", path, database)
}

func (p *program) AcceptsSuspects(database string, suspects []plainrules.Suspect) (bool, error) {
	err := p.references.Check(database, suspects, "Set FollowReferences if they are, or NotReferences if they are not.")
	return p.references == plainrules.Follow, err
}

func (p *program) ChooseKey(q tabletext.KeyQuestion) ([]string, error) { return q.Likely(), nil }

func (p *program) Queue(revision string) workingcopy.Queue {
	if !p.r.IsAhead() {
		return nil
	}
	return func() ([]sqlcontract.Transaction, error) {
		l := p.r.Ledger().Real()
		if _, err := l.Record(revision); err != nil && !fault.IsLocalFailure(err) { // nothing waits for a tag or a block
			return nil, nil
		}
		account, err := p.account()
		if err != nil {
			return nil, err
		}
		return workingcopy.Waiting(p.r, revision, account)
	}
}

// account returns the account for which the key signs, or "" if there is no key.
func (p *program) account() (objectstore.Account, error) {
	if p.key == nil {
		return "", nil
	}
	return p.r.Ledger().AccountFor(p.key)
}

func (p *program) Submit(call repo.Call) (repo.Result, error) {
	if err := p.checkKey(); err != nil {
		return repo.Result{}, err
	}
	r := p.r
	if p.message != "" {
		r = r.WithMessage(p.message)
	}
	return r.Call(p.ctx, p.key, call)
}

func (p *program) RequireBlock(_, database string) error {
	return fault.New(fault.StateConflict, "Sync, and try again.", "the file was not written, because changes of %s that are not its commits wait for a sync", database)
}

func (p *program) PlanWork(file *workingcopy.Copy) error {
	if err := p.checkKey(); err != nil {
		return err
	}
	database, err := p.r.Plain(p.branch, file.Name)
	if err != nil {
		return err
	}
	plan, err := database.PlanWork(p.ctx, p.key, repo.PushOptions{})
	if err != nil {
		return err
	}
	return plan.Err
}

func (p *program) checkKey() error {
	if p.key == nil {
		return fault.New(fault.ReadOnlyQuery, "Open the ledger with a key.", "nothing was written, because there is no key to sign with")
	}
	return nil
}
