package sso

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
)

const (
	// syncInterval is how often the identity provider is asked for the groups of all known users.
	syncInterval = 5 * time.Minute
	// retryAfter replaces syncInterval after a check that has failed.
	retryAfter = 30 * time.Second
	// checkTimeout is the timeout for the query about one user.
	checkTimeout = 15 * time.Second
	// maxSilence is how long a user keeps the roles after the last usable response of the identity provider.
	maxSilence = time.Hour
	// parallelChecks is how many users are checked at once, so that timeouts do not add up.
	parallelChecks = 16

	checkTask = "checking logins"
	// healthFile, in the folder .aergo, has the error of the last check.
	healthFile = "login-failures"
)

// Run keeps the roles of all known users in sync with their groups, until ctx ends.
func (d *Provider) Run(ctx context.Context) {
	for {
		err := d.SyncRoles(ctx)
		if ctx.Err() != nil {
			return
		}
		d.health.Report(checkTask, err)
		pause := syncInterval
		if err != nil {
			pause = retryAfter
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// Failed returns the error of the last check that Run has made, or nil.
func (d *Provider) Failed() error { return d.health.Err() }

// Failed returns the error of the last check that any server has made for the folder .aergo, or nil.
func Failed(dir string) error { return boardIn(dir).Err() }

func boardIn(dir string) *health.Board { return health.InFile(filepath.Join(dir, healthFile)) }

// SyncRoles refreshes the groups of all known users once. A user loses the roles that this Provider granted, in one block, after a
// definite response of the identity provider, or after maxSilence without a usable one.
func (d *Provider) SyncRoles(ctx context.Context) error {
	people, err := d.usersToCheck()
	errs := make([]error, len(people))
	var checks errgroup.Group
	checks.SetLimit(parallelChecks)
	for i, p := range people {
		checks.Go(func() error { errs[i] = d.syncUser(ctx, p); return nil })
	}
	err = errors.Join(err, checks.Wait())
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) > 0 {
		err = errors.Join(fmt.Errorf("%d of %d users cannot be checked: %w", len(errs), len(people), errs[0]), err)
	}
	if len(people) == 0 {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return errors.Join(err, d.save())
}

// usersToCheck returns all users. An account that has a role from this Provider and no record, because the file was lost, gets a record
// without an issuer. Nobody can be asked about it, so it keeps its roles for maxSilence.
func (d *Provider) usersToCheck() ([]userRecord, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	grants, err := d.Repository.Ledger().Grants()
	if err != nil {
		return slices.Clone(d.users), err
	}
	granted := map[string]bool{}
	for _, g := range grants {
		if g.By != d.registrar {
			continue
		}
		granted[string(g.Account)] = true
		if !slices.ContainsFunc(d.users, func(p userRecord) bool { return p.Account == g.Account }) {
			d.users = append(d.users, userRecord{Subject: string(g.Account), Account: g.Account})
		}
	}
	d.users = slices.DeleteFunc(d.users, func(p userRecord) bool { return p.Issuer == "" && !granted[p.Subject] })
	return slices.Clone(d.users), nil
}

// syncUser checks one user, and sets the roles.
func (d *Provider) syncUser(ctx context.Context, p userRecord) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	before := p
	err := d.refresh(ctx, &p)
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.indexOf(p)
	if i < 0 || d.users[i].Refresh != before.Refresh || !d.users[i].Answered.Equal(before.Answered) {
		return nil // the user has logged in again meanwhile
	}
	now := time.Now().UTC()
	if err == nil || p.Answered.IsZero() || p.Answered.After(now) { // an earlier release stored no time, or the clock was set back
		p.Answered = now
	}
	d.users[i] = p
	var unsaved error
	if p.Refresh != before.Refresh { // the issuer takes each token once
		unsaved = d.save()
	}
	_, isRefusal := errors.AsType[refusal](err)
	switch deadline := p.Answered.Add(maxSilence); {
	case err == nil:
	case errors.Is(err, errGone):
		p.groups, err = nil, nil
	case isRefusal:
		p.groups, err = nil, fault.New(fault.IdentityProviderRefused, "Correct .aergo/login.toml, its secret or the settings at the identity provider. After a change here, restart the server. The roles then return by themselves.",
			"%s has no roles, because the identity provider refuses to report the groups: %w", d.nameOf(p), err)
	case ctx.Err() != nil: // the server is stopping, so the provider had no chance to answer
		return errors.Join(err, unsaved)
	case now.Before(deadline):
		return errors.Join(fault.New(fault.IdentityProviderSilent, silenceAdvice, "%s keeps the roles until %s: %w", d.nameOf(p), deadline.Format(time.RFC3339), err), unsaved)
	default:
		p.groups, err = nil, fault.New(fault.IdentityProviderSilent, silenceAdvice, "%s has no roles, because there was no response from the identity provider since %s: %w", d.nameOf(p), p.Answered.Format(time.RFC3339), err)
	}
	if failed := d.applyRoles(p, nil); failed != nil && !fault.Is(failed, fault.AccountRevoked) { // AG0525: an admin has revoked the account
		return errors.Join(fmt.Errorf("the roles of %s cannot be changed: %w", d.nameOf(p), failed), unsaved)
	}
	return errors.Join(err, unsaved)
}

const silenceAdvice = "Check that this server reaches the identity provider. The roles return by themselves when it answers."

func (d *Provider) nameOf(p userRecord) string { return d.Repository.Ledger().NameOf(p.Account) }

// refresh asks the identity provider about a user.
func (d *Provider) refresh(ctx context.Context, p *userRecord) error {
	if p.Issuer == "" {
		return fmt.Errorf("%s has no record of the login: log in again, or run aergo revoke", usersFile)
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	return d.backend.refresh(ctx, p)
}
