package hosting

import (
	"context"
	"crypto"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	// LeaseLife is how long after its last renewal another command can take a lease, so that a killed command blocks nobody for long.
	LeaseLife = 15 * time.Second

	leaseRenewal = 2 * time.Second
	leasePoll    = 100 * time.Millisecond
	// leaseWait is how long a command waits for a lease. Then it runs without one, because no member may be able to prevent a removal.
	leaseWait = 3 * LeaseLife
)

// LeaseRequest asks for the lease of an owner, or for those of all owners in whose ledgers the key has a role if Owner is empty.
type LeaseRequest struct {
	Owner   string `json:"owner"`
	Joining bool   `json:"joining"` // the one-time key asks for the owners of its invitation, and Owner is that of the link
}

// Lease is the exclusive right to change the people, teams and devices of some owners.
type Lease struct {
	ID     string   `json:"id"` // a secret; it is empty if another command holds one of the owners
	Owners []string `json:"owners"`
}

// ErrLeaseLost is the error of a command that may have worked with outdated directories.
var ErrLeaseLost = fault.New(fault.StateConflict, "Run the command again. Then check the rights of those whom it concerns: aergo access NAME",
	"another command has changed people, teams or devices at the same time, so this change may be incomplete")

// Exclusively runs fn while no other command changes the rights in the ledgers of an owner, or in all of the client's if owner is empty.
// fn must read the directories itself, and must not call Exclusively.
func (c *Client) Exclusively(ctx context.Context, owner string, fn func() error) error {
	return c.withLease(ctx, c.Key, LeaseRequest{Owner: owner}, fn)
}

// withLease is Exclusively for any key and request.
func (c *Client) withLease(ctx context.Context, key crypto.Signer, request LeaseRequest, fn func() error) error {
	if c.Single {
		return fn()
	}
	holder := &Client{
		Send: c.Send,
		Key:  key,
	}
	lease, err := holder.awaitLease(ctx, request)
	if err != nil {
		return err
	}
	if lease.ID == "" {
		if err := fn(); err != nil {
			return err
		}
		return ErrLeaseLost
	}

	c.Send = holder.renewing(lease)
	failed := fn()
	c.Send = holder.Send

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), LeaseLife)
	defer cancel()
	_, err = OpEndLease.Do(ctx, holder, lease)
	if failed == nil && fault.Is(err, fault.StateConflict) { // after any other error, the lease expires
		return err
	}
	return failed
}

// awaitLease returns a lease, which has no ID if the wait was too long.
func (c *Client) awaitLease(ctx context.Context, request LeaseRequest) (Lease, error) {
	for start := time.Now(); ; {
		lease, err := OpLease.Do(ctx, c, request)
		if err != nil || lease.ID != "" || time.Since(start) > leaseWait {
			return lease, err
		}
		select {
		case <-ctx.Done():
			return Lease{}, ctx.Err()
		case <-time.After(leasePoll):
		}
	}
}

// renewing returns a transport that renews a lease, and sends nothing once it is lost.
func (c *Client) renewing(lease Lease) Transport {
	renewed := time.Now()
	return func(ctx context.Context, key crypto.Signer, operation string, request []byte) ([]byte, error) {
		if now := time.Now(); now.Sub(renewed) > leaseRenewal {
			if _, err := OpRenewLease.Do(ctx, c, lease); err != nil {
				return nil, err
			}
			renewed = now
		}
		return c.Send(ctx, key, operation, request)
	}
}
