package repo

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// AsUnit makes the deploys and Writers of fn one unit for another producer, who takes all of it or nothing. fn gets a view that only
// collects them, and whose queries do not see them. The Writers report their calls when fn has returned. The result names the last block,
// unless the unit waits for Push.
//
// If this replica makes the blocks of the branch alone, fn gets r, its changes take effect as they come, and the result is empty.
func (r *Repository) AsUnit(ctx context.Context, key crypto.Signer, branch string, fn func(*Repository) error) (Result, error) {
	r = r.live()
	if err := r.admitWrite(ctx, &branch); err != nil {
		return Result{}, err
	}
	by, err := r.signer(key, branch)
	if err != nil {
		return Result{}, err
	}

	return deliver(ctx, delivery[Result]{
		by: by, pace: atOnce,
		produce: func() (Result, error) { return Result{}, fn(r) },
		request: func(to courier) (Result, error) { return by.requestCollected(ctx, to, fn) },
	})
}

// requestCollected collects the changes of fn, and hands them to a courier as one unit.
func (s signer) requestCollected(ctx context.Context, to courier, fn func(*Repository) error) (Result, error) {
	collected := &collector{}
	view := s.r.view()
	view.collecting = collected
	if err := fn(view); err != nil || len(collected.members) == 0 {
		return Result{}, err
	}

	unit := Call{commitOf: commitOf{members: collected.emit, unchanged: func(objectstore.Hash) error { return nil }}}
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
