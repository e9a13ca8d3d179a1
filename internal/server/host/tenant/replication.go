package tenant

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Offers returns the ledgers that the holder of a key may read, without opening them.
func (h *Host) Offers(key []byte) ([]hosting.Offer, error) {
	all, err := h.indexed()
	if err != nil {
		return nil, err
	}
	offers := []hosting.Offer{}
	for _, o := range all {
		isMember, isPublic, err := h.index.readers(o.Place, key)
		if err != nil {
			return nil, err
		}
		if isMember || isPublic {
			offers = append(offers, o)
		}
	}
	return offers, nil
}

// indexed returns all whole ledgers. An organisation belongs to its host, and is left out.
func (h *Host) indexed() (all []hosting.Offer, err error) {
	err = h.index.each(func(place string, e entry) {
		if !e.Directory.IsZero() && !hosting.IsOrg(place) {
			all = append(all, hosting.Offer{Place: place, Ledger: e.Ledger, Stamp: e.Stamp})
		}
	})
	return all, err
}

// Find returns a ledger of this host by its id. The result is zero if the host lacks it.
func (h *Host) Find(id objectstore.Hash) hosting.Offer {
	h.mu.Lock()
	defer h.mu.Unlock()
	places := h.places[id.String()]
	if len(places) == 0 {
		return hosting.Offer{}
	}
	return hosting.Offer{Place: places[0], Ledger: id, Stamp: h.stamps[places[0]]}
}

// Adopt clones the ledger of another host to the place that it has there. It fails with AG0103 if that place is taken here.
func (h *Host) Adopt(ctx context.Context, o hosting.Offer, from repo.Source) error {
	if err := CheckPlace(o.Place); err != nil {
		return err
	}
	if err := hosting.CheckOrdinary(o.Place); err != nil {
		return err
	}
	now, err := h.Current(o.Place)
	if err != nil {
		return err
	}
	if now != o.Place || !h.isEmpty(o.Place) {
		return fault.New(fault.AlreadyExists, "Rename one of them: aergo db rename", "this host has another ledger at %s", o.Place)
	}
	if objectstore.CheckRoom(h.root) != nil {
		return DiskFullError()
	}
	if err := h.checkLedgerQuota(o.Place); err != nil {
		return err
	}
	if err := h.reserveBytes(o.Place, "", 0); err != nil {
		return err
	}
	return h.Clone(ctx, o.Place, o.Ledger, from)
}

// Receive runs fn on a ledger that is to get the blocks of another host. It fails if the ledger is archived, or has no room.
func (h *Host) Receive(place string, fn func(*repo.Repository) error) error {
	if err := h.checkNotArchived(place); err != nil {
		return err
	}
	if err := h.checkRoom(place); err != nil {
		return err
	}
	if err := h.reserveBytes(place, "", 0); err != nil {
		return err
	}
	r, done, err := h.Use(place)
	if err != nil {
		return err
	}
	defer done()
	return fn(r)
}

// DirectoryHeads returns the newest directory block of each ledger, without opening any.
func (h *Host) DirectoryHeads() (heads []hosting.DirectoryHead, err error) {
	err = h.index.each(func(place string, e entry) {
		if !e.Directory.IsZero() && !hosting.IsOrg(place) {
			heads = append(heads, hosting.DirectoryHead{Ledger: e.Ledger, Block: e.Directory})
		}
	})
	return heads, err
}

// Replacement returns ledger.Ledger.ExportReplacement for the holder of a key, or nil if the host lacks the ledger.
func (h *Host) Replacement(known hosting.DirectoryHead, key []byte) ([]byte, error) {
	place := h.Find(known.Ledger).Place
	if place == "" {
		return nil, nil
	}
	e, _, err := h.index.get(place)
	if err != nil || e.Directory.IsZero() || e.Directory == known.Block { // usually the ledger need not be opened
		return nil, err
	}

	is, err := h.use(place)
	if err != nil {
		return nil, err
	}
	defer h.unref(is)
	return hosting.ReplacementIn(is.r.Ledger(), known, key)
}
