package repo

import (
	"context"
	"crypto"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/request"
)

// UnitOptions are the options of [Repository.AsUnit].
type UnitOptions struct {
	Branch string // empty: the current one
	// Resumable lets each change take effect as it comes, if this replica makes the blocks of the branch alone. They then stay after an
	// error, other calls do not wait for them, and the result is empty.
	Resumable bool
	// MergesWhole records the unit in its transactions, so that a later merge brings its deploys, statements and imported rows together or
	// not at all.
	MergesWhole bool
	// ReplacesList also records that the unit gives tables without a key all their rows. A merge then keeps a row once if both sides
	// have added it. It needs MergesWhole.
	ReplacesList bool
}

// AsUnit makes the deploys and Writers of fn one unit, of which all takes effect or nothing. They must write to the branch of the unit,
// one after the other, through the view that fn gets. Its queries do not see them. The result names the last block, unless the unit waits
// for Push. A deploy or a Writer that names another branch is refused (AG0704).
//
// If this replica makes the blocks, the Writers report their calls block by block, and the head moves when fn has succeeded. For another
// producer the view only collects the changes, and the Writers report them when fn has returned.
func (r *Repository) AsUnit(ctx context.Context, key crypto.Signer, o UnitOptions, fn func(*Repository) error) (Result, error) {
	r = r.live()
	name, err := r.branchInUnit(o.Branch)
	if err != nil {
		return Result{}, err
	}
	if err := r.admitWrite(ctx, &name); err != nil {
		return Result{}, err
	}
	if o.MergesWhole {
		if r, err = r.AsOneChange(ctx); err != nil {
			return Result{}, err
		}
		r.replacesList = o.ReplacesList
	}
	by, err := r.signer(key, name)
	if err != nil {
		return Result{}, err
	}

	return deliver(ctx, delivery[Result]{
		by: by, pace: atOnce,
		produce: func() (Result, error) {
			if o.Resumable {
				return Result{}, fn(r)
			}
			return by.produceHeld(ctx, fn)
		},
		request: func(to courier) (Result, error) { return by.requestCollected(ctx, to, fn) },
	})
}

// AsOneChange returns a view whose transactions claim to be one unit, although they take effect as they come. Adjacent blocks that have
// nothing else are one change of the history, see [ledger.Ledger.Continues].
func (r *Repository) AsOneChange(ctx context.Context) (view *Repository, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return nil, err
	}

	view = r.view()
	opaque.Store(&view.observer, opaque.Load(&r.observer))
	view.unit, err = r.newUnitID()
	return view, err
}

func (r *Repository) newUnitID() (id claims.Unit, err error) {
	if _, err := io.ReadFull(r.random, id[:]); err != nil {
		return id, fmt.Errorf("reading randomness for a unit: %w", err)
	}
	return id, nil
}

// requestCollected collects the changes of fn, and hands them to a courier as one unit.
func (s signer) requestCollected(ctx context.Context, to courier, fn func(*Repository) error) (Result, error) {
	collected := &collector{}
	view := s.r.view()
	view.unitBranch = &s.record
	view.collecting = collected
	if err := fn(view); err != nil || len(collected.members) == 0 {
		return Result{}, err
	}

	unit := Call{commitOf: commitOf{members: collected.emit, unchanged: onAnyState}}
	res, err := s.requestGroup(ctx, to, unit)
	collected.report(res, err)
	return res, err
}

// A collector has the changes of a unit that is not signed yet.
type collector struct {
	members []*member
	size    int // roughly, in bytes
}

// A member is a call or a deploy of a unit.
type member struct {
	call   Call
	done   func(Result, error) // may be nil
	result outcome             // of its trial
}

// bytesBesideArguments is about the size of a signed call without arguments.
const bytesBesideArguments = 300

// add adds a change. It fails as soon as the unit is certain to be too large.
func (c *collector) add(call Call, done func(Result, error)) error {
	c.size += bytesBesideArguments
	for _, value := range call.Args {
		switch value := value.(type) {
		case string:
			c.size += len(value)
		case []byte:
			c.size += len(value)
		}
	}
	if err := request.CheckUnitSize(c.size); err != nil {
		return err
	}

	m := &member{call: call, done: done}
	m.call.tried = func(out outcome) { m.result = out }
	c.members = append(c.members, m)
	return nil
}

func (c *collector) emit(run func(Call) error) error {
	for _, m := range c.members {
		if err := run(m.call); err != nil {
			return err
		}
	}
	return nil
}

// report tells the members what has become of them. Their results name no block. If the unit was refused, only the member that has caused
// it hears of that.
func (c *collector) report(unit Result, refusal error) {
	for _, m := range c.members {
		isCause := m.result.state == txRefused
		if m.done != nil && (refusal == nil || isCause) {
			m.result.result.Final = unit.Final
			m.done(m.result.report())
		}
	}
}
