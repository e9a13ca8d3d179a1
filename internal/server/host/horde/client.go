package horde

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// allowed fails unless the job's client is an admin of the ledger. The hub cannot know that: any client can offer any id.
// An admin who has changed keys in the ledger is accepted only with the current keys.
func (j Job) allowed(r *repo.Repository) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	admins, err := state.Admins()
	if err != nil {
		return err
	}
	signer := cmp.Or(j.By, j.Client)
	for _, admin := range admins {
		by, err := state.By(admin)
		if err != nil || by == signer || by == "" && (admin == j.Client || admin == signer) {
			return err
		}
		described, err := state.Described(admin)
		if err != nil {
			return err
		}
		d, err := sign.ParseDescriptor(described) // it fails if the directory does not know the keys
		if err == nil && d.Threshold() == 1 && slices.ContainsFunc(d.Keys(), func(k []byte) bool { return keys.Account(keys.Public(k)) == signer }) {
			return nil
		}
	}
	return fault.New(fault.NotProducer, "The owner of the ledger runs: aergo node use URL", "only an admin of a ledger can assign it to nodes, and %s is not one of its admins", j.Client)
}

// MayOffer fails if the nodes would refuse a job for a ledger from the client's key, or if another client has offered the ledger.
func (h Hub) MayOffer(ctx context.Context, r *repo.Repository) error {
	state, err := h.Ledger().DD().Head()
	if err != nil {
		return err
	}
	var j Job
	if j.Client, err = h.Ledger().AccountFor(h.Client.Key); err != nil {
		return err
	}
	if j.By, err = state.By(j.Client); err != nil {
		return err
	}
	if err := j.allowed(r); err != nil {
		return err
	}
	id := r.Ledger().ID().String()
	rows, err := h.Query(ctx, "main", "SELECT client FROM horde.job WHERE ledger = ?1", id) // Read leaves some jobs out
	if err != nil {
		return err
	}
	defer rows.Close()
	holder := string(j.Client)
	if rows.Next() {
		err = rows.Scan(&holder)
	}
	if err = errors.Join(err, rows.Err()); err != nil || objectstore.Account(holder) == j.Client {
		return err
	}
	return fault.New(fault.InvalidJob, "A hub accepts each ledger from only one client. That client can end the job, or the owner of the hub runs:\naergo call horde.dismiss ledger="+id, "another client has offered this ledger: %s", holder)
}
