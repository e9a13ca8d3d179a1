package hostapi

import (
	"crypto/rand"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// leases puts the commands that change the rights of an owner in one order. It is in memory, so that a removal also works on a full disk.
type leases struct {
	prefix string // begins each id, and is random

	mu     sync.Mutex           // guards newest
	newest map[string]heldLease // by owner; an entry stays after its end, so that an earlier holder learns of it
}

type heldLease struct {
	id    string
	until time.Time
}

func newLeases() *leases {
	return &leases{
		prefix: rand.Text(),
		newest: map[string]heldLease{},
	}
}

// take leases all owners or none, so that no two commands wait for each other.
func (l *leases) take(owners []string, now time.Time) hosting.Lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.ContainsFunc(owners, func(owner string) bool { return now.Before(l.newest[owner].until) }) {
		return hosting.Lease{}
	}
	id := l.prefix + rand.Text()
	for _, owner := range owners {
		l.newest[owner] = heldLease{id, now.Add(hosting.LeaseLife)}
	}
	return hosting.Lease{
		ID:     id,
		Owners: owners,
	}
}

// setEnd renews or ends a lease. It fails if another command has taken one of its owners since.
func (l *leases) setEnd(lease hosting.Lease, until time.Time) (err error) {
	if !strings.HasPrefix(lease.ID, l.prefix) { // it is from before a restart, or from another host of the store
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, owner := range lease.Owners {
		if l.newest[owner].id == lease.ID {
			l.newest[owner] = heldLease{lease.ID, until}
		} else {
			err = hosting.ErrLeaseLost
		}
	}
	return err
}

func (c caller) lease(request hosting.LeaseRequest) (hosting.Lease, error) {
	owners, err := c.ownersToLease(request)
	if err != nil {
		return hosting.Lease{}, err
	}
	slices.Sort(owners)
	return c.leases.take(slices.Compact(owners), time.Now()), nil
}

func (c caller) renewLease(lease hosting.Lease) error {
	return c.leases.setEnd(lease, time.Now().Add(hosting.LeaseLife))
}

func (c caller) endLease(lease hosting.Lease) error { return c.leases.setEnd(lease, time.Time{}) }

// ownersToLease returns those owners of a request in whose ledgers the caller can change something. So a stranger delays nobody.
func (c caller) ownersToLease(request hosting.LeaseRequest) (owners []string, err error) {
	if request.Joining {
		invitation, err := c.own(request.Owner)
		for _, step := range invitation.Steps {
			owners = append(owners, hosting.OwnerOf(step.Place))
		}
		return owners, err
	}

	list, err := c.ledgers.List(request.Owner, c.key)
	for _, l := range list.Ledgers {
		if l.Member {
			owners = append(owners, hosting.OwnerOf(l.Place))
		}
	}
	return append(owners, list.Owners...), err
}
