package workcopy

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// operation is one call of this package. It has the working copies of the folder for itself.
type operation struct {
	session workingcopy.Session
	set     *workingcopy.Set
	branch  string
	result  Result
}

// run calls fn with an operation. Its session is that of the command if db is one, and otherwise p.
func run(ctx context.Context, db DB, p *program, fn func(*operation) error) (Result, error) {
	r, branch := db.Repository(), db.BranchName()
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	if _, err := r.Present(ctx); err != nil { // without revisions, it only checks that r is open
		return Result{}, err
	}

	op := &operation{branch: branch}
	if command, ok := db.(workingcopy.Session); ok {
		op.session = command
	} else {
		p.ctx, p.r, p.key, p.branch = ctx, r, db.Key(), branch
		op.session = p
	}
	err := workingcopy.With(ctx, r, branch, op.session, op.session.Queue(branch), func(s *workingcopy.Set) error {
		op.set = s
		return fn(op)
	})
	if err != nil {
		return Result{}, err
	}
	op.result.Warnings = p.warnings
	return op.result, nil
}

// runOnCopy is run for the working copy of a database.
func runOnCopy(ctx context.Context, db DB, p *program, database string, fn func(*operation, *workingcopy.Copy) error) (Result, error) {
	return run(ctx, db, p, func(op *operation) error {
		file := op.set.Named(database)
		if file == nil {
			return workingcopy.NoCopyError(database)
		}
		op.result = Result{Database: database, Path: file.File(), Tracked: true}
		return fn(op, file)
	})
}

// recording returns a submit that also notes in a result what it has signed.
func recording(submit workingcopy.Submit, result *Result) workingcopy.Submit {
	return func(call repo.Call) (repo.Result, error) {
		res, err := submit(call)
		result.Changed, result.Waiting = true, res.Block.IsZero()
		result.Migrated = result.Migrated || call.Action == ""
		return res, err
	}
}

// commit commits a file, and completes its result.
func (op *operation) commit(file *workingcopy.Copy, submit workingcopy.Submit, take workingcopy.Take, result *Result) error {
	err := op.withPlan(file, func() error { return file.Commit(recording(submit, result), take) })
	result.Notes = file.Notes()
	if fault.Is(err, fault.ContractOwnerChanged) && len(result.Notes) > 0 {
		op.session.Warn("the commit would change the schema:\n  " + strings.Join(result.Notes, "\n  "))
	}
	return err
}

// withPlan calls try. If that fails because waiting commits of the file no longer apply to the branch, it merges those as a push
// would, and tries again.
func (op *operation) withPlan(file *workingcopy.Copy, try func() error) error {
	if err := try(); !errors.Is(err, workingcopy.ErrCommitsWait) {
		return err
	}
	if err := op.session.PlanWork(file); err != nil {
		return err
	}
	return try()
}

// checkNoOtherWork fails if the waiting work of a revision changes a database by other means than the commits of its
// working copy. A file gets such work only from a real block.
func (op *operation) checkNoOtherWork(revision, database string) error {
	queue := op.session.Queue(cmp.Or(revision, op.branch))
	waits, err := op.set.WaitsBesideCopy(queue, database)
	if err != nil || !waits {
		return err
	}
	return op.session.RequireBlock(revision, database)
}
