package txlock

import (
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A Call has the locks of one signed call. It shares the locks of its branch and its contract. While transactions with row locks use that
// contract, the call must also claim the items that it writes. Calls do not exclude each other, because a block runs one after another.
type Call struct {
	table            *Table
	id               [32]byte
	branch, contract Key

	committer *Owner // the transaction that the call commits, or nil
	rows      *Owner // has its claims; nil if it needs none
}

// NewCall returns a call without locks. id is that of its signed transaction, or zero. committer, which may be nil, is the transaction
// that it commits. End the call.
func (t *Table) NewCall(id [32]byte, branch, contract Key, committer *Owner) *Call {
	if !committer.Of(t) {
		committer = nil
	}
	return &Call{table: t, id: id, branch: branch, contract: contract, committer: committer}
}

// Enter waits until the call may run. Call leave when its block is durable, or when it was not admitted.
func (c *Call) Enter(ctx context.Context) (leave func(), err error) {
	t := c.table
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.wakeNext()

	isCommitted := func(o *Owner) bool { return o == c.committer || c.id != [32]byte{} && o.commits == c.id }
	if i := slices.IndexFunc(t.members[c.contract], isCommitted); i >= 0 {
		c.committer, c.rows = t.members[c.contract][i], t.members[c.contract][i]
	}
	keys := slices.DeleteFunc([]Key{c.branch, c.contract}, func(k Key) bool { return t.has(k, isCommitted) })
	if c.rows != nil && c.rows == c.committer {
		keys = []Key{c.branch}
	}
	var began time.Time
	if c.rows != nil && c.rows != c.committer { // those in the queue may wait for a transaction that waits for its claims
		began = c.rows.began
	}
	if err := t.share(ctx, began, keys); err != nil {
		return nil, err
	}

	if c.rows == nil && t.locksRowsOf(c.contract) {
		c.rows = &Owner{table: t, isCall: true}
	}
	isUnclaimed := c.rows == nil
	if isUnclaimed {
		t.unclaimed[c.contract]++
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if isUnclaimed {
			t.countDown(t.unclaimed, c.contract)
		}
		t.unshare(keys)
	}, nil
}

// locksRowsOf reports whether a transaction has joined a contract, or waits to join it.
func (t *Table) locksRowsOf(k Key) bool {
	waits := func(o *Owner) bool { return o.wantsAs == joining && o.wants[0] == k }
	return len(t.members[k]) > 0 || slices.ContainsFunc(t.queue, waits)
}

// NeedsClaims reports whether the call has to claim what it writes. It is known after Enter.
func (c *Call) NeedsClaims() bool { return c.rows != nil }

// TryClaims is [Owner.TryClaims] for a call that needs claims.
func (c *Call) TryClaims(claims []Claim) bool { return c.rows.TryClaims(claims) }

// Await waits for the claims that TryClaims has refused. Leave first, and then enter again. The call has no effect yet, so it resolves a
// deadlock by giving up its claims, unless it commits a transaction.
func (c *Call) Await(ctx context.Context, claims []Claim) error {
	ctx = WithYield(ctx, nil) // whoever submits a call has yielded already
	for {
		err := c.rows.Claim(ctx, claims)
		if c.rows == c.committer || !fault.Is(err, fault.Deadlock) {
			return err
		}
		c.rows.Release()
	}
}

// End gives up the claims of the call. Those of a committing transaction stay until its own Release.
func (c *Call) End() {
	if c.rows != c.committer {
		c.rows.Release()
	}
}
