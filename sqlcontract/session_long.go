package sqlcontract

import (
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"time"
)

// A LongCall is the error of Run for a call that has yielded, see [Session.YieldIf]. The call was undone, and the session can go on. Start it in
// the background, make blocks of the calls that are Independent, and Adopt it in a later block. Close it in any case, before the tree gets any other use.
type LongCall struct {
	tx       VerifiedTransaction
	timeout  time.Duration
	observer Observer
	client   context.Context // see Session.ChargeTo; may be nil
	checked  bool            // it came from RunIf, whose check needs written

	fork     *fork // nil unless it is started
	written  []RowChange
	closing  atomic.Bool
	finished chan struct{}
}

func (*LongCall) Error() string { return "the call takes long, and waits for a later block" }

// longCalls is the part of a Session that deals with long calls.
type longCalls struct {
	wanted    func() bool // see YieldIf
	candidate bool        // the running transaction may yield
	readBlock bool        // the running call has read the number or the time of its block
	yielded   bool        // the running call was stopped by yields
	beside    bool        // the tree may have started calls
	adopted   *LongCall
	running   *LongCall // in the session of its fork
}

// allContracts is the key in Tree.reserved of a call that has lost its footprint by a deploy.
const allContracts = "*"

var errBeside = errors.New("a long call that depends on it is running")

// YieldIf lets the following calls of a new block end with a [LongCall], if they have worked for some milliseconds and wanted returns true. A call
// whose result may be another one in a later block does not yield. wanted is called often; nil means never.
func (s *Session) YieldIf(wanted func() bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.long.wanted = wanted
}

// executeOrYield is execute for a transaction that may be or become a long call.
func (s *Session) executeOrYield(tx VerifiedTransaction, accept func([]RowChange) string) (recorded, *failure, error) {
	if c := s.long.adopted; c != nil && c.fork != nil && c.tx.id == tx.id && s.fresh() && c.checked == (accept != nil) {
		defer c.Close()
		if r := c.fork.results[0]; c.checked && r.failure == nil && r.err == nil && accept(c.written) != "" {
			return recorded{}, declined, nil
		}
		return s.take(c.fork)
	}
	if s.long.beside && (tx.header.Kind != KindCall || !s.independent(&Header{Kind: KindCall, Contract: tx.header.Contract})) {
		return recorded{}, nil, errBeside
	}
	s.long.candidate, s.long.readBlock = s.long.wanted != nil, false
	done, f, err := s.execute(tx, accept)
	if s.long.yielded && err == nil {
		f, err = nil, &LongCall{tx: tx, timeout: s.timeout, observer: s.observer, client: s.memory.ctx, checked: accept != nil}
		s.observer.discard(tx)
	}
	s.long.candidate, s.long.yielded = false, false
	return done, f, err
}

// yields reports whether the running transaction has to stop. Its meter asks from longWork on.
func (r *run) yields() bool {
	s, l, h := r.s, &r.s.long, r.header
	if l.running != nil {
		l.yielded = l.readBlock || l.running.closing.Load()
	} else if l.candidate && !l.readBlock && l.wanted() {
		f := s.footprint(h)
		l.candidate, l.yielded = false, f != nil && s.forkable() && !f.ReadsBlock(h.Contract, h.Action)
	}
	return l.yielded
}

// readBlock returns the block for a run whose result depends on its number or time.
func (r *run) readBlock() *Block {
	if r.s != nil {
		r.s.long.readBlock = true
	}
	return &r.block
}

// Independent reports whether calls to a contract can run beside the long calls that are started.
func (s *Session) Independent(contract string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.independent(&Header{Kind: KindCall, Contract: contract})
}

func (s *Session) independent(h *Header) bool {
	f := s.footprint(h)
	s.tree.mu.Lock()
	defer s.tree.mu.Unlock()
	for name := range s.tree.reserved {
		if f == nil || f[name] != nil || name == allContracts {
			return false
		}
	}
	return true
}

// Start executes a long call on another goroutine, which calls finished at its end. It returns false, and starts nothing, if the call depends
// on one that is started or the session has run a transaction.
func (s *Session) Start(c *LongCall, finished func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.fresh() || !s.independent(&c.tx.header) {
		return false
	}
	f, footprint := s.newFork(), s.footprint(&c.tx.header)
	f.s.timeout, f.s.observer, f.s.long.running = c.timeout, c.observer, c
	f.s.memory.chargeUntilDone(c.client)
	c.fork, c.finished, s.long.beside = f, make(chan struct{}), true
	c.closing.Store(false)
	s.tree.mu.Lock()
	if footprint == nil {
		s.tree.reserved[allContracts] = f.s
	}
	for name := range footprint {
		s.tree.reserved[name] = f.s
	}
	s.tree.mu.Unlock()
	var accept func([]RowChange) string
	if c.checked {
		accept = func(written []RowChange) string { c.written = written; return "" }
	}
	possible := footprint != nil && s.forkable() && s.admit(c.tx) == nil // much may have changed since it yielded
	go func() {
		defer finished()
		defer close(c.finished)
		if possible {
			f.run(c.tx, accept)
		}
	}()
	return true
}

// Adopt waits for a started call. Run it next, as the first transaction of the block: Run takes its result if that holds in this block, and otherwise
// executes it again.
func (s *Session) Adopt(c *LongCall) {
	<-c.finished
	s.mu.Lock()
	defer s.mu.Unlock()
	if f := c.fork; len(f.results) == 0 || f.s.long.readBlock || f.s.block.Engine != s.block.Engine || !s.forkable() {
		c.Close()
	}
	s.long.adopted = c
}

// Close stops and undoes a started call, unless a block has taken its result. Afterwards it can be started again.
func (c *LongCall) Close() {
	f := c.fork
	if f == nil {
		return
	}
	c.closing.Store(true)
	if <-c.finished; f.s.touched != nil { // it was not taken
		c.observer.discard(c.tx)
	}
	f.discard()
	c.fork, c.written = nil, nil
	f.s.tree.mu.Lock()
	defer f.s.tree.mu.Unlock()
	maps.DeleteFunc(f.s.tree.reserved, func(_ string, by *Session) bool { return by == f.s })
}
