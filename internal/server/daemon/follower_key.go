package daemon

import (
	"context"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sync"
)

// login is a replica as one key reaches it.
type login struct {
	sync.Pair
	client *sync.Client
}

// logins is a sync.Pair that connects with the operator's key, or with the machine's if the other replica refuses that one.
// The other replica decides, because this one may lack the block that restricts the operator.
type logins struct {
	operator  *login
	machine   *login // nil if the server has only one key
	asMachine atomic.Bool
}

func (l *logins) current() *login {
	if l.asMachine.Load() {
		return l.machine
	}
	return l.operator
}

// Watch implements sync.Pair. If the machine's key gets no answer either, it returns the refusal of the operator's.
func (l *logins) Watch(ctx context.Context, tell func(sync.News)) error {
	l.asMachine.Store(false)
	refusal := l.operator.Watch(ctx, tell)
	if l.machine == nil || !fault.Is(refusal, fault.Restricted) && !fault.Is(refusal, fault.PermissionDenied) {
		return refusal
	}
	err := l.machine.Watch(ctx, func(news sync.News) {
		l.asMachine.Store(true)
		tell(news)
	})
	if !l.asMachine.Load() {
		return refusal
	}
	return err
}

// Moved implements sync.Pair.
func (l *logins) Moved() <-chan struct{} { return l.current().Moved() }

// Settle implements sync.Pair.
func (l *logins) Settle(ctx context.Context, there *sync.News, anew bool) error {
	return l.current().Settle(ctx, there, anew)
}

func (l *logins) close() {
	l.operator.client.Close()
	if l.machine != nil {
		l.machine.client.Close()
	}
}
