package membudget

import (
	"fmt"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Options configure a Budget.
type Options struct {
	// Total is the budget in bytes. Zero selects half of the memory that the process may use.
	Total int64
	// PerOwner is the share of each owner in bytes. Zero selects half of what the other owners leave if ManyOwners is set, or else no limit.
	PerOwner   int64
	ManyOwners bool
}

// Budget is the memory for the work of a server's clients. It is safe for concurrent use.
type Budget struct {
	options Options

	mu       sync.Mutex // guards the following fields, and those of the accounts
	limit    int64      // what the process may use
	scarce   bool       // the process is close to its limit, whatever the accounts have declared
	held     int64
	owners   map[string]ownerUse // Invariant: no entry is zero.
	freed    chan struct{}       // closed when bytes become free; nil while nobody waits
	refusals uint64
}

// ownerUse is the part of the budget that the clients of one owner's ledgers hold.
type ownerUse struct{ all, visitors int64 }

// Owner says whose share an account uses.
type Owner struct {
	Name string
	// Member is set if the client has a role in the ledger. All other clients together get half of the share.
	Member bool
}

// scarceDivisor gives an owner's part of the budget while memory is scarce.
const scarceDivisor = 16

// New returns a budget. Run Watch while the server runs.
func New(o Options) *Budget {
	return &Budget{options: o, limit: readLimits(0).forWork(), owners: map[string]ownerUse{}}
}

// total returns the size of the budget. The caller holds mu.
func (b *Budget) total() int64 {
	if b.options.Total > 0 {
		return b.options.Total
	}
	return b.limit / 2
}

// share returns how much the clients of an owner may hold. The caller holds mu.
func (b *Budget) share(use ownerUse) int64 {
	switch {
	case b.options.PerOwner > 0:
		return b.options.PerOwner
	case b.options.ManyOwners:
		return max(0, fairshare.Share(use.all, b.held, b.total()))
	}
	return b.total()
}

// checkRoom fails unless an owner's clients may hold more bytes. The caller holds mu.
func (b *Budget) checkRoom(owner Owner, more int64) error {
	use, total := b.owners[owner.Name], b.total()
	share := b.share(use)
	switch {
	case use.all+more > share && share < total:
		return refusal("owner-memory", "the work on this owner's ledgers needs more than its share of %s of the server's memory budget", megabytes(share))
	case b.held+more > total:
		return refusal("memory", "the work on this server needs more than its memory budget of %s", megabytes(total))
	case !owner.Member && use.visitors+more > share/2:
		return refusal("owner-memory", "the work of clients without a role needs more than their share of %s of the server's memory budget", megabytes(share/2))
	case b.scarce && use.all+more > total/scarceDivisor:
		return refusal("memory", "the server is close to its memory limit of %s, so it has reduced its memory budget", megabytes(b.limit))
	}
	return nil
}

func refusal(setting, format string, args ...any) error {
	what := fmt.Sprintf(format, args...)
	return fault.Mark(fmt.Errorf("%s (the setting serve.%s)", what, setting), fault.OverMemoryBudget,
		"Use smaller statements and transactions, or try again when other work has ended. The operator can change serve."+setting+" in .aergo/config.toml.")
}

func megabytes(bytes int64) string { return fmt.Sprintf("%d MB", bytes/1e6) }

// add changes what an owner's clients hold. The caller holds mu.
func (b *Budget) add(owner Owner, bytes int64) {
	use := b.owners[owner.Name]
	use.all += bytes
	if !owner.Member {
		use.visitors += bytes
	}
	b.held += bytes

	if use.all == 0 {
		delete(b.owners, owner.Name)
	} else {
		b.owners[owner.Name] = use
	}
	if bytes < 0 && b.freed != nil {
		close(b.freed)
		b.freed = nil
	}
}

// Usage is the state of a budget. Sizes are in bytes.
type Usage struct {
	Limit        int64 // what the process may use
	Total        int64 // the budget
	Held         int64
	LargestOwner int64 // the most that the clients of one owner hold
	Refusals     uint64
}

// Usage returns the state of the budget.
func (b *Budget) Usage() Usage {
	b.mu.Lock()
	defer b.mu.Unlock()
	u := Usage{Limit: b.limit, Total: b.total(), Held: b.held, Refusals: b.refusals}
	for _, use := range b.owners {
		u.LargestOwner = max(u.LargestOwner, use.all)
	}
	return u
}
