package membudget

import "context"

// freeBytes is how much an account may hold whatever the others do. So small statements always run.
const freeBytes = 512 << 10

// Account is what one request or SQL connection holds of a budget. A nil Account has no limit. It is safe for concurrent use.
type Account struct {
	budget *Budget // its mutex guards the following fields
	owner  Owner
	held   int64
	closed bool
}

// Open returns a new account, or nil for a nil budget. Until SetOwner it counts as a client without a role. Close it.
func (b *Budget) Open() *Account {
	if b == nil {
		return nil
	}
	return &Account{budget: b}
}

// SetOwner moves the account, with all that it holds, to the share of an owner.
func (a *Account) SetOwner(owner Owner) {
	if a == nil {
		return
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(a.owner, -a.held)
	b.add(owner, a.held)
	a.owner = owner
}

// Close frees all that the account holds. Afterwards its holds do nothing.
func (a *Account) Close() {
	if a == nil {
		return
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(a.owner, -a.held)
	a.held, a.closed = 0, true
}

// HasRoom reports whether the account could hold so many more bytes now. It is for memory that is only useful, such as a cache, so
// without a budget it reports false.
func (a *Account) HasRoom(bytes int64) bool {
	if a == nil {
		return false
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.checkRoom(a.owner, bytes) == nil
}

// change adds bytes to the account, or frees them. If there is no room and mayWait is set, it also returns a channel that is closed when
// bytes have become free. The channel is nil if the account alone would exceed its share.
func (a *Account) change(bytes int64, mayWait bool) (freed <-chan struct{}, err error) {
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if a.closed {
		return nil, nil
	}
	if bytes > 0 && a.held+bytes > freeBytes {
		err = b.checkRoom(a.owner, bytes)
	}
	if err == nil {
		a.held += bytes
		b.add(a.owner, bytes)
		return nil, nil
	}

	couldFit := a.held+bytes <= min(b.total(), b.share(ownerUse{all: b.held}))
	if !mayWait || !couldFit {
		b.refusals++
		return nil, err
	}
	if b.freed == nil {
		b.freed = make(chan struct{})
	}
	return b.freed, err
}

type contextKey struct{}

// With returns a context whose work counts against an account.
func With(ctx context.Context, a *Account) context.Context {
	return context.WithValue(ctx, contextKey{}, a)
}

// From returns the account of a context, or nil.
func From(ctx context.Context) *Account {
	a, _ := ctx.Value(contextKey{}).(*Account)
	return a
}
