package txlock

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A pause keeps the writers of a branch out for a task. Pauses of one branch begin in the order in which they were asked for, and the writers
// that have waited for one go before the next. A pause never takes a lock from a writer, however long that is idle.
type pause struct {
	table  *Table
	task   *Task
	branch [32]byte

	begun, ended chan struct{}

	// Table.mu guards the following fields.
	isActive  bool
	nextSince time.Time // when it became the first of its branch
}

// awaitPause returns a new pause when it has begun.
func (t *Table) awaitPause(ctx context.Context, task *Task, branch [32]byte) (*pause, error) {
	p := &pause{table: t, task: task, branch: branch, begun: make(chan struct{}), ended: make(chan struct{})}
	t.mu.Lock()
	t.pauses = append(t.pauses, p)
	t.mu.Unlock()

	defer yield(ctx)()
	for since := time.Now(); ; {
		isLate := time.Since(since) > Timeout
		isUrgent := task.IsAwaited != nil && (isLate || task.IsAwaited())
		if isUrgent && p.beginNow() {
			return p, nil
		}
		if err := t.checkPauses(ctx, isLate); err != nil {
			p.end()
			return nil, err
		}
		select {
		case <-p.begun:
			return p, nil
		case <-time.After(poll):
		case <-ctx.Done():
		}
	}
}

// beginNow begins a pause ahead of the open transactions and of the waiting pauses, unless another one is active.
func (p *pause) beginNow() (hasBegun bool) {
	t := p.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if first := t.firstPause(p.branch); first.isActive {
		return first == p
	}

	others := slices.DeleteFunc(t.pauses, func(other *pause) bool { return other == p })
	t.pauses = slices.Insert(others, 0, p)
	p.isActive = true
	close(p.begun)
	return true
}

// checkPauses begins the pauses that are due. It fails if a waiting task must give up.
func (t *Table) checkPauses(ctx context.Context, isLate bool) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed != nil {
		return t.closed
	}
	if isLate {
		return fault.New(fault.LockTimeout, "Commit or roll back the open transactions, and try again.",
			"the branch was not changed, because other writers have kept it busy for more than %s", Timeout)
	}
	t.beginPauses()
	return ctx.Err()
}

// end ends a pause, or gives it up before it has begun.
func (p *pause) end() {
	t := p.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range t.queue {
		if p.isActive && o.wantsBranch(p.branch) {
			o.hasWaitedForPause = true
		}
	}
	t.pauses = slices.DeleteFunc(t.pauses, func(other *pause) bool { return other == p })
	t.endedPauses++
	close(p.ended)
	t.wakeNext()
}

// firstPause returns the pause of a branch that is active or will be next, or nil.
func (t *Table) firstPause(branch [32]byte) *pause {
	for _, p := range t.pauses {
		if p.branch == branch {
			return p
		}
	}
	return nil
}

// beginPauses begins the first pause of each branch that has no writers.
func (t *Table) beginPauses() {
	for _, p := range t.pauses {
		if p.isActive || t.firstPause(p.branch) != p {
			continue
		}
		if p.nextSince.IsZero() {
			p.nextSince = time.Now()
		}
		if !t.hasWriters(p.branch) {
			p.isActive = true
			close(p.begun)
		}
	}
}

// hasWriters reports whether a pause of a branch has to wait. It takes the locks of transactions that have only read for too long.
func (t *Table) hasWriters(branch [32]byte) bool {
	for k, o := range t.holders {
		if k.Branch != branch {
			continue
		}
		if o.mode != Read || !o.isAbandoned() {
			return true
		}
		delete(t.holders, k)
	}

	keepsRows := func(x keeper) bool { return x.key.Branch == branch }
	goesFirst := func(o *Owner) bool { return o.hasWaitedForPause && o.wantsBranch(branch) }
	return hasKeyOf(t.sharers, branch) || hasKeyOf(t.members, branch) ||
		slices.ContainsFunc(t.keepers, keepsRows) || slices.ContainsFunc(t.queue, goesFirst)
}

func hasKeyOf[V any](locks map[Key]V, branch [32]byte) bool {
	for k := range locks {
		if k.Branch == branch {
			return true
		}
	}
	return false
}

func (o *Owner) wantsBranch(branch [32]byte) bool {
	return len(o.wants) > 0 && o.wants[0].Branch == branch
}

// isPaused reports whether a pause keeps a waiter out. One that has not begun holds back only new transactions, so that the open ones can end.
// It does so only briefly, because an open transaction may be waiting for a new one in its program.
func (t *Table) isPaused(o *Owner) bool {
	if len(t.pauses) == 0 || len(o.wants) == 0 {
		return false
	}
	p := t.firstPause(o.wants[0].Branch)
	if p == nil || p.task == o.task {
		return false
	}
	if p.isActive {
		return true
	}
	if t.holders[delayKey(p.branch)] != nil { // its holder may be this waiter
		return false
	}

	isNew := o.began.IsZero() && slices.ContainsFunc(o.wants, func(k Key) bool { return k.Contract != "" })
	return isNew && !o.hasWaitedForPause && time.Since(p.nextSince) < Brief
}

func delayKey(branch [32]byte) Key { return Key{Branch: branch, Contract: "the next pause"} }

// DelayPauses waits for the pause of a branch, and lets no other begin until release. It is for a writer that reads for a long time before it
// takes a lock, so it keeps no transaction out. Its callers take turns.
func (t *Table) DelayPauses(ctx context.Context, branch [32]byte) (release func(), err error) {
	owner := t.NewOwner()
	owner.Busy()
	if err := owner.Lock(ctx, delayKey(branch), Write); err != nil {
		owner.Release()
		return nil, err
	}
	return owner.Release, nil
}

// ReadBetweenPauses calls read until no other task has paused a branch meanwhile, but waits no longer than [Timeout].
func (t *Table) ReadBetweenPauses(ctx context.Context, branch [32]byte, read func() error) error {
	for deadline := time.Now().Add(Timeout); ; {
		_, endedBefore := t.activePause(branch)
		err := read()
		if err != nil || time.Now().After(deadline) {
			return err
		}

		p, ended := t.activePause(branch)
		switch {
		case p == nil && ended == endedBefore, p != nil && p.task == TaskOf(ctx):
			return nil
		case p == nil:
			continue
		}
		select {
		case <-p.ended:
		case <-time.After(time.Until(deadline)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// activePause returns the active pause of a branch or nil, and the number of all pauses that have ended.
func (t *Table) activePause(branch [32]byte) (_ *pause, ended int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.firstPause(branch); p != nil && p.isActive {
		return p, t.endedPauses
	}
	return nil, t.endedPauses
}
