package hook

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"
)

// attempt is one run of a program, or one request to a URL. It has a goroutine of its own, which touches no state of the follower.
type attempt struct {
	message Message
	ended   context.Context // the fields below may be read when it is done

	calls []json.RawMessage
	said  string
	err   error
}

// overtaken is an attempt for which later events no longer wait.
//
// Invariant: its event is stored under number among the failed events, so it comes again after a crash.
type overtaken struct {
	*attempt
	number int
	event  Failed
}

// deliver gives a message to the hook, and makes the calls that its program prints. keep stores t. If the hook is slow, deliver
// returns the running attempt, which the caller has to finish.
func (f *follower) deliver(ctx context.Context, m Message, t *Trial, keep func()) (slow *attempt, err error) {
	h := f.hook
	if m.ID == h.Skip {
		return nil, nil
	}
	if t.Message == m.ID && t.Stopped.Before(h.Again) && !t.Stopped.IsZero() { // the user lets the chain go on
		m.Chain.Hooks = nil
	}
	if t.Message == m.ID && t.Calls != nil {
		return nil, f.makeCalls(ctx, m, t)
	}
	if h.Signs {
		if done, err := f.Ledger.Done(h, m.ID); done || err != nil {
			return nil, err
		}
	}
	if err := f.chains.check(h, m.Chain); err != nil {
		return nil, err
	}
	a := f.start(ctx, m)
	if !f.scheduled && h.On != Block { // blocks keep their order, and scheduled runs never overlap
		select {
		case <-a.ended.Done():
			f.wait = maxWait
		case <-time.After(f.wait):
			f.wait = max(f.wait/2, minWait)
			return a, nil
		}
	}
	return nil, f.finish(ctx, a, t, keep)
}

func (f *follower) start(ctx context.Context, m Message) *attempt {
	ended, end := context.WithCancel(context.Background())
	a, m := &attempt{message: m, ended: ended}, f.continued(m)
	go func() {
		defer end()
		switch {
		case f.hook.URL != "":
			a.err = f.post(ctx, f.hook, m)
		case f.hook.Witness != nil && f.Strangers:
			a.calls, a.err = f.Stamp(ctx, f.hook, publicOnly)
		case f.hook.Witness != nil:
			a.calls, a.err = f.Stamp(ctx, f.hook, nil)
		default:
			a.calls, a.said, a.err = f.Runner.run(ctx, f.hook, m)
		}
	}()
	return a
}

// continued adds this hook to the chain of a message. Nothing can trigger a scheduled hook, so it is part of no chain.
func (f *follower) continued(m Message) Message {
	if !f.scheduled {
		m.Chain = m.Chain.Then(f.hook.Name, m.ID)
	}
	return m
}

// finish waits for an attempt, and makes its calls.
func (f *follower) finish(ctx context.Context, a *attempt, t *Trial, keep func()) error {
	<-a.ended.Done()
	if no, ok := errors.AsType[*rejection](a.err); ok && no.hold.outlasts(f.state.Hold) {
		f.state.Hold = no.hold
	}
	if t.Said = a.said; a.err != nil || f.hook.URL == "" && len(a.calls) == 0 {
		return a.err
	}
	f.chains.add(a.message.Chain.Root, max(len(a.calls), 1)) // a webhook may become a call of another ledger
	if f.hook.URL != "" {
		return nil
	}
	t.Message, t.Calls, t.Printed = a.message.ID, a.calls, time.Now().UTC()
	keep()
	return f.makeCalls(ctx, a.message, t)
}

func (f *follower) makeCalls(ctx context.Context, m Message, t *Trial) error {
	refused, err := f.Ledger.Make(ctx, f.hook, f.continued(m), t.Calls)
	if refused != "" && f.hook.Witness != nil { // nobody would notice that stamps are missing
		return errors.New(refused)
	} else if refused != "" {
		f.log.Warn("a contract refused the call of a hook", "error", refused)
		t.Said = refused
	}
	return err
}

// finishOvertaken finishes the overtaken attempts that have ended. After the end of ctx it waits for all of them.
func (f *follower) finishOvertaken(ctx context.Context) {
	f.overtaken = slices.DeleteFunc(f.overtaken, func(o overtaken) bool {
		if o.ended.Err() == nil && ctx.Err() == nil {
			return false
		}
		err := f.finish(ctx, o.attempt, &o.event.Trial, func() { f.keep(o.number, o.event) })
		f.settle(ctx, o.number, o.event, err)
		f.save()
		return true
	})
	if len(f.overtaken) == 0 {
		f.wait = maxWait
	}
}

// maxAttempts is how many attempts of this hook may run at the same time.
func (f *follower) maxAttempts() int {
	switch {
	case f.Strangers:
		return maxStrangerAttempts
	case f.hook.Sandboxed():
		return maxModuleAttempts
	}
	return maxAttempts
}
