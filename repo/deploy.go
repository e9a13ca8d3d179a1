package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// With is what a deploy may have besides its source.
type With struct {
	Origin  string              // where the source comes from, such as the URL of a commit
	Modules sqlcontract.Modules // of its functions; [sqlcontract.PinModules] returns them with the source
	// DryRun makes Repository.Deploy run the deploy on the stored rows and roll it back. Deploy then needs no key, and
	// returns the error that the owner would get.
	DryRun bool
}

// Deploy puts a contract, or a new version of it, in force. Use Plan to see the effect first.
func (r *Repository) Deploy(ctx context.Context, key crypto.Signer, branch, contract, source string, with ...With) (Result, error) {
	request, err := r.deployRequest(branch, contract, source, with...)
	if err != nil {
		return Result{}, err
	}
	if slices.ContainsFunc(with, func(w With) bool { return w.DryRun }) {
		return Result{}, r.tryDeploy(branch, request)
	}
	by, err := r.signer(key, branch)
	if err != nil {
		return Result{}, err
	}
	if together, err := r.sits(by.record.ID); err != nil {
		return Result{}, err
	} else if together {
		q, err := by.complete(request)
		if err != nil {
			return Result{}, err
		}
		t, err := r.ledger.Verifier().Sign(q, key, r.random)
		if err != nil {
			return Result{}, err
		}
		return r.callTogether(ctx, t)
	}
	return r.enqueueOwn(ctx, by, func(d *draft) (answer, error) { return d.deploy(ctx, request) })
}

// deploy signs a deploy and runs it in a block of its own. The transaction names the version that it replaces, so it is signed
// only now, when the parent of its block is known.
func (d *draft) deploy(ctx context.Context, q sqlcontract.Request) (answer, error) {
	if d.Session().Len() > 0 {
		return answer{}, sqlcontract.ErrFull
	}
	if err := d.WaitForParent(); err != nil {
		return answer{}, err
	}
	t, err := d.sign(q)
	if err != nil {
		return answer{err: err}, nil
	}
	d.Cut()
	out, err := d.runTransaction(t, d.r.patience)
	if err == nil && out.err == nil && ctx.Err() != nil { // a migration can take long enough to be interrupted
		return answer{err: ctx.Err()}, d.Restart(nil)
	}
	return out, err
}

// tryDeploy runs a deploy as the contract's owner, and rolls it back.
func (r *Repository) tryDeploy(branch string, request sqlcontract.Request) error {
	by, err := r.previewer(branch)
	if err != nil {
		return err
	}
	if _, info, err := r.ledger.Contract(branch, request.Contract); err == nil {
		by.account = info.Owner
	}
	d, err := r.begin(by, r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return err
	}
	defer d.Abort()
	q, err := d.complete(request)
	if err != nil {
		return err
	}
	receipt, _, err := d.Session().Try(q, false)
	if err != nil {
		return err
	}
	return refusal(receipt)
}

// deployRequest compiles a source and loads its functions, to return their errors in full: a receipt would have only a code.
func (r *Repository) deployRequest(branch, contract, source string, with ...With) (sqlcontract.Request, error) {
	q := sqlcontract.Request{Kind: sqlcontract.KindDeploy, Contract: contract, Args: map[string]any{"source": source}, GasLimit: sqlcontract.MaxGas}
	var modules sqlcontract.Modules
	for _, w := range with {
		if modules = append(modules, w.Modules...); w.Origin != "" {
			q.Args[sqlcontract.OriginArg] = w.Origin
		}
	}
	c, err := sqlcontract.Compile(contract, source)
	if err != nil || len(c.Functions) == 0 {
		return q, err
	}
	rec, err := r.ledger.Record(branch)
	if err != nil {
		return q, err
	}
	state, err := r.ledger.HeadState(rec.ID)
	if err != nil {
		return q, err
	}
	inForce, err := r.ledger.Engine().ContractAt(state, contract)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return q, err
	}
	modules.Without(inForce).AddTo(q.Args)
	return q, r.ledger.Engine().CheckFunctions(state, c, modules, r.patience)
}

// Plan compares the source of a contract with the version in force on a branch. It needs no
// permission and writes nothing.
func (r *Repository) Plan(_ context.Context, branch, contract, source string) (sqlcontract.Plan, error) {
	rec, err := r.ledger.Record(branch)
	if err != nil {
		return sqlcontract.Plan{}, err
	}
	tree, err := r.readTree(branch)
	if err != nil {
		return sqlcontract.Plan{}, err
	}
	defer tree.Close()
	plan, err := tree.Plan(contract, source)
	if err != nil {
		return plan, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return plan, err
	}
	keep, err := audit.KeepsInvariants(state, rec.ID)
	if keep {
		plan.KeepInvariants()
	}
	return plan, err
}
