package commit

import (
	"errors"
	"runtime"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// longCalls has the calls of a group commit that have yielded, so that they do not delay calls to other contracts. Each is executed again in the
// background, while blocks of independent calls are made, and then gets a block of its own. Only the queue's worker uses it.
type longCalls struct {
	yielded  []entry // not started, the oldest first
	started  []startedCall
	finished chan entry // of the started ones
	parked   []entry    // they may depend on a started call, and return to the queue when one ends
	// draining is set when the first started call has ended. No other one starts then, so that the branch gets unlocked.
	draining bool
}

type startedCall struct {
	entry
	unpin func() // releases the state that it reads
}

// runSerially makes a call that has yielded run inside a block after all.
func (t *ticket) runSerially() { t.long, t.serial = nil, true }

// pending reports whether the group commit has to go on for long calls.
func (l *longCalls) pending() bool { return len(l.started) > 0 || len(l.yielded) > 0 && !l.draining }

// run runs an entry, unless it has to wait or yields. It reports whether the entry belongs to the block.
//
// Whether an entry is parked depends only on its submission, and changes only while all blocks are stored. So a submission stays in order.
func (c *groupCommit) run(e entry) (ran bool, err error) {
	l, s := &c.long, c.builder.session
	if e.long == nil {
		if len(l.started) > 0 && !s.Independent(e.Contract) {
			l.parked = append(l.parked, e)
			return false, nil
		}
		if e.Len == 1 && e.Contract != "" && !e.serial {
			s.YieldIf(c.queue.isMixed)
			defer s.YieldIf(nil)
		}
		err = e.Run(c.builder, e.i)
		if e.long, _ = errors.AsType[*sqlcontract.LongCall](err); e.long == nil {
			return true, err
		}
	}
	l.yielded = append(l.yielded, e)
	return false, nil
}

// serveLongCalls builds blocks until no long call is pending. It returns early if the group commit has to end.
func (c *groupCommit) serveLongCalls() {
	l, q := &c.long, c.queue
	l.finished = make(chan entry, runtime.GOMAXPROCS(0))
	for ok := true; ok && l.pending() && c.wait() == nil; {
		c.respondDeferred(true)
		if len(l.yielded) > 0 && !l.draining {
			if !c.reopen() {
				return
			}
			if c.startLongCalls(); len(l.started) == 0 { // the branch has got a price since the call yielded
				l.yielded[0].runSerially()
				return
			}
		}
		arrived := q.arrived
		if len(l.parked)+len(l.yielded) >= MaxQueued/2 { // let the queue fill, so that it refuses more
			arrived = nil
		} else if q.waiting.Len() > 0 {
			q.signal()
		}
		select {
		case e := <-l.finished:
			ok = c.reopen() && c.adopt(e)
		case <-arrived:
			ok = q.waiting.Len() == 0 || c.reopen() && c.build(q.waiting.Take(BlockSize))
		}
	}
}

// startLongCalls starts the yielded calls that are independent, at most one for each core.
func (c *groupCommit) startLongCalls() {
	l, b := &c.long, c.builder
	l.yielded = slices.DeleteFunc(l.yielded, func(e entry) bool {
		if len(l.started) == cap(l.finished) || !b.session.Start(e.long, func() { l.finished <- e }) {
			return false
		}
		l.started = append(l.started, startedCall{e, b.p.ledger.States().Pin(b.parent.State)})
		return true
	})
}

// adopt makes the block of a finished call, and reports whether the group commit can go on.
func (c *groupCommit) adopt(e entry) bool {
	l, b := &c.long, c.builder
	i := slices.IndexFunc(l.started, func(s startedCall) bool { return s.entry == e })
	l.started[i].unpin()
	l.started, l.draining = slices.Delete(l.started, i, i+1), l.draining || i == 0
	c.queue.requeue(l.parked)
	l.parked = nil

	b.session.Adopt(e.long)
	err := e.Run(b, e.i)
	if e.long.Close(); err != nil {
		c.queue.respond([]entry{e}, objectstore.Hash{}, err)
		return false
	}
	c.entries = []entry{e}
	return c.finishBlock()
}

// close stops the started calls, and returns all entries to the queue.
func (l *longCalls) close(q *queue) {
	q.requeue(l.parked)
	q.requeue(l.yielded)
	for _, s := range l.started {
		s.long.Close()
		s.unpin()
		s.runSerially() // or the errors of others could stop it again and again
		q.requeue([]entry{s.entry})
	}
}
