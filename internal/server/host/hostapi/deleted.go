package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

// purge deletes the ledger at a place for good. If there is none, it purges the deleted ledgers that had the place.
func (c caller) purge(asked string) error {
	place, refusal := c.managed(asked, true)
	if refusal == nil {
		return c.host.Purge(place)
	}
	if !tenant.IsPlace(asked) {
		return refusal
	}

	exists, err := c.host.Exists(asked)
	if err != nil {
		return err
	}
	list, err := c.host.List(hosting.OwnerOf(asked), c.key)
	if err != nil {
		return err
	}
	if exists || !list.HasDeleted(asked) {
		return refusal
	}
	return c.host.PurgeDeleted(asked)
}

// restore brings a deleted ledger back, for whoever may create ledgers of its owner.
func (c caller) restore(place string) error {
	if err := tenant.CheckPlace(place); err != nil {
		return err
	}
	may, err := c.host.Administers(hosting.OwnerOf(place), c.key)
	if err != nil {
		return err
	}
	if !may {
		return tenant.NothingKept(place)
	}
	return c.host.Restore(place)
}
