package login

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/fault"
)

const (
	// every is how often the company's server is asked for the groups of all known users.
	every = 5 * time.Minute
	// patience is the timeout for the query about one user.
	patience = 15 * time.Second
)

// Run keeps the roles of all known users in sync with their groups, until ctx ends.
func (d *Door) Run(ctx context.Context) {
	for {
		if err := d.Again(ctx); err != nil && ctx.Err() == nil {
			d.Log.Error("who cannot be asked about keeps the rights that he has", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(every):
		}
	}
}

// Again refreshes the groups of all known users once. A user who has left, or who logged in through another issuer than the
// configured one, loses the roles that this Door granted, in one block.
func (d *Door) Again(ctx context.Context) error {
	d.mu.Lock()
	people := slices.Clone(d.people)
	d.mu.Unlock()
	var trouble error
	for _, p := range people {
		if ctx.Err() != nil {
			return errors.Join(trouble, ctx.Err())
		}
		if err := d.ask(ctx, p); err != nil {
			trouble = errors.Join(trouble, err)
		}
	}
	grants, err := d.Repository.Ledger().Grants()
	for _, g := range grants {
		if g.By == d.by && !slices.ContainsFunc(people, func(p person) bool { return p.Account == g.Account }) {
			trouble = errors.Join(trouble, fmt.Errorf("%s is %s on %s by a login of which %s knows nothing: log in again, or aergo revoke", d.Repository.Ledger().NameOf(g.Account), g.Role, g.Pattern, file))
		}
	}
	return errors.Join(trouble, err)
}

func (d *Door) ask(ctx context.Context, p person) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	before := p.Refresh
	err := d.again(ctx, &p)
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.IndexFunc(d.people, func(o person) bool { return o.Issuer == p.Issuer && o.Subject == p.Subject })
	if d.people[i].Refresh != before || d.people[i].Account != p.Account {
		return nil // the user has logged in again meanwhile
	}
	if p.Refresh != before { // the issuer takes each token once
		if err := d.keep(p); err != nil {
			return err
		}
	}
	if errors.Is(err, errGone) {
		p.groups, err = nil, nil
	}
	if err != nil {
		return err
	}
	err = d.give(p, nil)
	if fault.Is(err, "AG0525") { // an admin has revoked the account
		return nil
	}
	return err
}
