package client

import (
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// OriginOf returns the address of a repository's origin, or "".
func OriginOf(r *repo.Repository) (string, error) {
	if r.Dir() == "" {
		return "", nil
	}
	remotes, err := tracking.ReadFile(r.Dir())
	if err != nil {
		return "", err
	}
	origin := slicesx.Find(remotes, func(r tracking.Remote) bool { return r.Name == tracking.Origin })
	return origin.Address, nil
}

// SetRemotes replaces the remotes of a repository.
func SetRemotes(r *repo.Repository, list []tracking.Remote) error {
	if err := tracking.WriteFile(r.Dir(), list); err != nil {
		return err
	}
	return TrackRemotes(r)
}

// RememberOrigin makes an address the origin of a repository, unless that has an origin, or knows the address by another name.
// It stores no login.
func RememberOrigin(r *repo.Repository, address string) (isAdded bool, err error) {
	list, err := tracking.ReadFile(r.Dir())
	if err != nil {
		return false, err
	}
	isKnown := slices.ContainsFunc(list, func(known tracking.Remote) bool {
		return known.Name == tracking.Origin || tracking.SourceOf(known.Address) == tracking.SourceOf(address)
	})
	if isKnown {
		return false, nil
	}

	list = append(list, tracking.Remote{Name: tracking.Origin, Address: tracking.WithoutLogin(address)})
	if err := SetRemotes(r, list); err != nil {
		return false, err
	}
	return true, nil
}

// TrackRemotes copies the names of the remotes from their file to the store, where the revision REMOTE/BRANCH finds them. A store that
// cannot be written gets them before its next fetch or push.
func TrackRemotes(r *repo.Repository) error {
	list, err := tracking.ReadFile(r.Dir())
	if err != nil {
		return err
	}
	remotes := tracking.Remotes{}
	for _, remote := range list {
		remotes[remote.Name] = tracking.SourceOf(remote.Address)
	}

	store := r.Ledger().Store()
	stored, err := tracking.ReadRemotes(store)
	if err != nil {
		return err
	}
	isWritable := store.Writable() == nil
	if maps.Equal(stored, remotes) || !isWritable {
		return nil
	}
	if err := store.Update(func(b objectstore.Batch) error { return tracking.WriteRemotes(b, stored, remotes) }); err != nil {
		return err
	}
	return forgetLogins(store, stored)
}

// forgetLogins completes the replacement of the sources that an earlier release has stored with their logins.
func forgetLogins(store *objectstore.DB, replaced tracking.Remotes) error {
	for _, old := range replaced {
		source := tracking.SourceOf(old)
		if source == old {
			continue
		}
		heads, err := tracking.ReadHeads(store, old)
		if err != nil {
			return err
		}
		stored, err := tracking.ReadHeads(store, source)
		if err != nil {
			return err
		}
		if err := store.Update(func(b objectstore.Batch) error { return tracking.WriteHeads(b, source, stored, heads) }); err != nil {
			return err
		}
		if err := store.Compact(context.Background()); err != nil { // the files of the database still have the login
			return err
		}
	}
	return nil
}
