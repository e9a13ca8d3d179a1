package repo

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
)

// Every exported method that writes begins with admitWrite or admit. A method that only reads needs no check of its
// own if it begins by reading the store, because a closed store refuses with ErrClosed. The rules about the content
// of a transaction are in write_rules.go.

// checkOpen fails once Close has begun.
func (r *Repository) checkOpen() error {
	if r.lifetime.Err() != nil {
		return context.Cause(r.lifetime)
	}
	return nil
}

// admit lets an operation begin that a view of As may run, too. It replaces each empty name among branches by that of
// the current branch, so that a Switch cannot redirect the rest of the operation.
func (r *Repository) admit(ctx context.Context, branches ...*string) error {
	if err := r.checkOpen(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	for _, name := range branches {
		if *name != "" {
			continue
		}
		current, err := r.ledger.Record("")
		if err != nil {
			return err
		}
		*name = string(current.Name)
	}
	return nil
}

// admitWrite is admit for an operation that writes.
func (r *Repository) admitWrite(ctx context.Context, branches ...*string) error {
	if err := r.admit(ctx, branches...); err != nil {
		return err
	}
	if isProvisional(r.ledger) {
		return fault.New(fault.ReadOnlyQuery, "Use the repository on which you have called Present.", "nothing was written, because this operation needs real blocks")
	}
	return r.checkNotReadOnlyView()
}

// admitWriteUnless is admitWrite for an operation that has a dry run.
func (r *Repository) admitWriteUnless(ctx context.Context, dryRun bool, branches ...*string) error {
	if dryRun {
		return r.admit(ctx, branches...)
	}
	return r.admitWrite(ctx, branches...)
}

// checkNotReadOnlyView fails in a view of As.
func (r *Repository) checkNotReadOnlyView() error {
	if r.reader == nil {
		return nil
	}
	if err := r.ledger.CheckUnrestricted("write through its view"); err != nil {
		return err
	}
	return fault.New(fault.ReadOnlyQuery, "Write through the repository on which you have called As.",
		"nothing was written, because a view of As is read-only")
}

// checkSameBranch fails if the name with which a transaction began has passed to another branch.
func checkSameBranch(l *ledger.Ledger, name string, began branch.ID) error {
	now, err := l.Record(name)
	if err != nil {
		return err
	}
	if now.ID != began {
		return fault.New(fault.SerializationFailure, "Run the transaction again, from BEGIN.",
			"nothing was committed, because another branch has taken the name %s since BEGIN", name)
	}
	return nil
}

// untilClosed returns a context that also ends when the repository is closed. Whatever waits uses it.
func (r *Repository) untilClosed(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	forget := context.AfterFunc(r.lifetime, cancel)
	return ctx, func() {
		forget()
		cancel()
	}
}

// interruptible is untilClosed for a method that returns an error. The method defers finish, which reports an
// interruption by Close as ErrClosed.
func (r *Repository) interruptible(ctx context.Context) (_ context.Context, finish func(*error)) {
	ctx, release := r.untilClosed(ctx)
	return ctx, func(err *error) {
		release()
		if closed := r.checkOpen(); closed != nil && errors.Is(*err, context.Canceled) {
			*err = closed
		}
	}
}
