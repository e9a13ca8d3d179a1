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

// DeployOptions are the optional parts of a deploy.
type DeployOptions struct {
	Origin  string              // where the source comes from, such as the URL of a commit
	Modules sqlcontract.Modules // of its functions; [sqlcontract.PinModules] returns them with the source
	// DryRun makes Repository.Deploy run the deploy on the stored rows and roll it back. Deploy then needs no key, and
	// returns the error that the owner would get.
	DryRun bool
	// Replaces, if set, is the number of the version from which the source was made, or 0 if there was none. Repository.Deploy
	// then fails (AG0729) if another version is active.
	Replaces *int64
	// Brief leaves out Result.Changes if more than 10,000 rows change. It takes some 500 bytes for each.
	Brief bool
}

// Deploy deploys a contract, or a new version of it. Use Plan to see the effect first.
func (r *Repository) Deploy(ctx context.Context, key crypto.Signer, branch, contract, source string, opts ...DeployOptions) (Result, error) {
	r = r.live()
	dryRun := slices.ContainsFunc(opts, func(o DeployOptions) bool { return o.DryRun })
	if !dryRun {
		var err error
		if branch, err = r.branchInUnit(branch); err != nil {
			return Result{}, err
		}
	}
	if err := r.admitWriteUnless(ctx, dryRun, &branch); err != nil {
		return Result{}, err
	}

	present, err := r.Present(ctx, branch)
	if err != nil {
		return Result{}, err
	}
	q, err := present.deployRequest(branch, contract, source, opts...)
	if err != nil {
		return Result{}, err
	}
	if dryRun {
		return Result{}, present.tryDeploy(branch, q)
	}
	by, err := r.unrestrictedSigner(key, branch, "deploy")
	if err != nil {
		return Result{}, err
	}
	member := Call{Contract: contract, Args: q.Args, GasLimit: q.GasLimit, commitOf: commitOf{kind: q.Kind, deployOptions: opts}}
	if r.collecting != nil {
		return Result{}, r.collecting.add(member, nil)
	}

	change := delivery[Result]{
		by: by, pace: atOnce,
		produce: func() (Result, error) { return by.produceDeploy(ctx, q, opts) },
		request: func(to courier) (Result, error) { return by.requestDeploy(ctx, to, q, opts) },
	}
	state, err := present.ledger.HeadState(by.record.ID)
	if err != nil {
		return Result{}, err
	}
	unit, err := groupIfTeamTable(r.ledger, state, member)
	if err != nil {
		return Result{}, err
	}
	if unit.IsGroup() && r.holding == nil {
		change.produce = func() (Result, error) { return by.produceTeamTable(ctx, unit, q, opts) }
		change.request = func(to courier) (Result, error) { return by.requestGroup(ctx, to, unit) }
	}
	return deliver(ctx, change)
}

// requestDeploy signs a deploy for another producer.
func (s signer) requestDeploy(ctx context.Context, to courier, q sqlcontract.Request, opts []DeployOptions) (Result, error) {
	if to.queues() {
		_, res, err := s.r.queueTransaction(ctx, to, compiledDeploy{string(s.record.Name), q, opts})
		return res, err
	}
	t, err := s.signDeploy(q, opts)
	if err != nil {
		return Result{}, err
	}
	return to.sendTransaction(ctx, t)
}

// produceDeploy runs a deploy in a block that this replica makes.
func (s signer) produceDeploy(ctx context.Context, q sqlcontract.Request, opts []DeployOptions) (Result, error) {
	series := s.r.holding
	if series != nil {
		s.state = series.lastBlock().State
	}

	// The transaction names the version that it replaces. So it is signed, if possible, only when the parent of its block is known.
	sign := func(d *draft) (sqlcontract.VerifiedTransaction, error) { return d.signDeploy(q, opts) }
	if commit.IsRemote(s.key) {
		t, err := s.signDeploy(q, opts)
		if err != nil {
			return Result{}, err
		}
		sign = signedAlready(t)
	}
	if series != nil {
		return s.deployHeld(ctx, q, sign)
	}

	var maxChanges uint64 = allRows
	if slices.ContainsFunc(opts, func(o DeployOptions) bool { return o.Brief }) {
		maxChanges = maxListedRows
	}
	return s.r.enqueueOwn(ctx, s, "", maxChanges, func(d *draft) (outcome, error) { return d.deploy(ctx, sign) })
}

// signDeploy signs a deploy, unless it would replace another version than DeployOptions.Replaces names.
func (s signer) signDeploy(q sqlcontract.Request, opts []DeployOptions) (none sqlcontract.VerifiedTransaction, err error) {
	p, err := s.prepareCall(q, preparation{})
	if err != nil {
		return none, err
	}
	if err := checkReplaced(q.Contract, p.request.Replaces, opts); err != nil {
		return none, err
	}
	return p.sign(nil)
}

// deploy runs a deploy in a block of its own.
func (d *draft) deploy(ctx context.Context, sign signFunc) (outcome, error) {
	if d.Session().Len() > 0 {
		return outcome{}, sqlcontract.ErrFull
	}
	if err := d.WaitForParent(); err != nil {
		return outcome{}, err
	}
	t, err := sign(d)
	if err != nil {
		return notAdmitted(err), nil
	}

	d.Cut()
	out, err := d.runTransaction(t, d.r.timeout)
	if err != nil {
		return outcome{}, err
	}
	if out.admitted() && ctx.Err() != nil { // a migration can take long enough to be interrupted
		return notAdmitted(ctx.Err()), d.Restart(nil)
	}
	return out, nil
}

// tryDeploy runs a deploy as the contract's owner, and rolls it back.
func (r *Repository) tryDeploy(branch string, request sqlcontract.Request) error {
	if err := r.ledger.CheckUnrestricted("deploy"); err != nil {
		return err
	}
	by, err := r.previewSigner(branch)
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
	if err := d.Session().AssumeOwner(&q); err != nil {
		return err
	}
	receipt, _, err := d.Session().Try(q, false)
	if err != nil {
		return err
	}
	return receiptError(receipt)
}

// deployRequest compiles a source and loads its functions, to return their errors in full: a receipt would have only a code.
func (r *Repository) deployRequest(branch, contract, source string, opts ...DeployOptions) (sqlcontract.Request, error) {
	q := sqlcontract.Request{Kind: sqlcontract.KindDeploy, Contract: contract, Args: map[string]any{"source": source}, GasLimit: sqlcontract.MaxGas}
	var modules sqlcontract.Modules
	for _, o := range opts {
		if modules = append(modules, o.Modules...); o.Origin != "" {
			q.Args[sqlcontract.OriginArg] = o.Origin
		}
	}
	c, err := r.ledger.Engine().Compile(contract, source)
	if err != nil {
		return q, err
	}
	q.GasLimit = sqlcontract.DeployGas(c)
	if len(c.Functions) == 0 {
		return q, nil
	}
	rec, err := r.ledger.Record(branch)
	if err != nil {
		return q, err
	}
	state, err := r.ledger.HeadState(rec.ID)
	if err != nil {
		return q, err
	}
	deployed, err := r.ledger.Engine().ContractAt(state, contract)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return q, err
	}
	modules.Without(deployed).AddTo(q.Args)
	return q, r.ledger.Engine().CheckFunctions(state, c, modules, r.timeout)
}

// Plan compares the source of a contract with the deployed version on a branch. It needs no
// permission and writes nothing.
func (r *Repository) Plan(ctx context.Context, branch, contract, source string) (sqlcontract.Plan, error) {
	r, err := r.presentFor(ctx, branch)
	if err != nil {
		return sqlcontract.Plan{}, err
	}
	if err := r.ledger.CheckUnrestricted("plan a deploy"); err != nil {
		return sqlcontract.Plan{}, err
	}
	if err := r.ledger.CheckWritable(); err != nil {
		return sqlcontract.Plan{}, err
	}
	rec, err := r.ledger.Record(branch)
	if err != nil {
		return sqlcontract.Plan{}, err
	}
	tree, err := readTree(r.ledger, branch)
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
