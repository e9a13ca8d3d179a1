package txlock

import (
	"context"
	"slices"
	"time"
)

// An Item is something in a contract that can be locked, such as a row or a value of a unique key.
type Item struct {
	Key
	Name string
}

// A Claim asks for the lock of an item. Shared claims exclude only those that are not shared.
type Claim struct {
	Item
	Shared bool
}

// hold is a claim that has been granted.
type hold struct {
	owner  *Owner
	shared bool
}

// Join waits until the owner may lock the items of a contract. Any number of owners can join it. Until they end, nobody else gets the lock
// of the whole contract.
func (o *Owner) Join(ctx context.Context, k Key) error {
	t, resume := o.table, func() {}
	defer func() { resume() }()
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Contains(o.joined, k) {
		return nil
	}

	if t.holders[k] != nil || len(t.queue) > 0 {
		resume = yield(ctx)
	}
	defer t.wakeNext()
	if _, err := t.await(ctx, o, joining, k); err != nil {
		return err
	}

	t.members[k] = append(t.members[k], o)
	o.joined, o.mode, o.keeps = append(o.joined, k), Write, true
	o.begin()
	return nil
}

// begin notes the time of the owner's first lock.
func (o *Owner) begin() {
	if o.began.IsZero() {
		o.began = time.Now()
	}
}

// TryClaims grants all claims if that needs no waiting, and otherwise none.
func (o *Owner) TryClaims(claims []Claim) bool {
	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range claims {
		if len(t.rivalsFor(o, c)) > 0 {
			return false
		}
	}

	for _, c := range claims {
		t.grant(o, c)
	}
	return true
}

// Claim waits for the claims in their order. The error is that of ctx, a timeout or a deadlock. The claims before it stay granted.
func (o *Owner) Claim(ctx context.Context, claims []Claim) error {
	if o.TryClaims(claims) {
		return nil
	}
	defer yield(ctx)()

	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.wakeNext()
	for _, c := range claims {
		if len(t.rivalsFor(o, c)) > 0 {
			o.wanted = c
			t.announceWaiter()
			if _, err := t.await(ctx, o, claiming); err != nil {
				return err
			}
		}
		t.grant(o, c)
	}
	return nil
}

// grant gives an owner a claim, unless it has one that is at least as strong.
func (t *Table) grant(o *Owner, c Claim) {
	covers := func(h hold) bool { return h.owner == o && (c.Shared || !h.shared) }
	if slices.ContainsFunc(t.items[c.Item], covers) {
		return
	}
	if t.items == nil {
		t.items = map[Item][]hold{}
	}
	t.items[c.Item] = append(t.items[c.Item], hold{o, c.Shared})
	o.claims = append(o.claims, c)
	o.begin()
}

// rivalsFor returns the owners for which a claim has to wait: those that hold its item, and those that have asked for it earlier.
func (t *Table) rivalsFor(o *Owner, c Claim) (rivals []*Owner) {
	excludes := func(other *Owner, shared bool) bool { return !(shared && c.Shared) && !(other.isCall && o.isCall) }
	isHolder := false
	for _, h := range t.items[c.Item] {
		if h.owner == o {
			isHolder = true
		} else if excludes(h.owner, h.shared) {
			rivals = append(rivals, h.owner)
		}
	}
	if isHolder { // the waiters may be waiting for it
		return rivals
	}

	for _, waiter := range t.queue {
		if waiter == o {
			break
		}
		if waiter.wantsAs == claiming && waiter.wanted.Item == c.Item && excludes(waiter, waiter.wanted.Shared) {
			rivals = append(rivals, waiter)
		}
	}
	return rivals
}

// Claims returns the number of the owner's claims, which is a mark for Rewind.
func (o *Owner) Claims() int {
	o.table.mu.Lock()
	defer o.table.mu.Unlock()
	return len(o.claims)
}

// Rewind gives up the claims that were granted after a mark.
func (o *Owner) Rewind(mark int) {
	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	t.dropClaims(o, mark)
	t.wakeNext()
}

func (t *Table) dropClaims(o *Owner, mark int) {
	mark = min(mark, len(o.claims))
	for _, c := range o.claims[mark:] {
		others := slices.DeleteFunc(t.items[c.Item], func(h hold) bool { return h == hold{o, c.Shared} })
		if len(others) == 0 {
			delete(t.items, c.Item)
		} else {
			t.items[c.Item] = others
		}
	}
	o.claims = o.claims[:mark]
}

// leave ends the owner's claims and its use of contracts.
func (t *Table) leave(o *Owner) {
	t.dropClaims(o, 0)
	for _, k := range o.joined {
		t.members[k] = slices.DeleteFunc(t.members[k], func(x *Owner) bool { return x == o })
		if len(t.members[k]) == 0 {
			delete(t.members, k)
		}
	}
	o.claims, o.joined = nil, nil
}
