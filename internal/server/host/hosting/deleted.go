package hosting

import (
	"slices"
	"time"
)

// The operations for a host that keeps deleted ledgers. Their request is a place.
const (
	OpPurge   Operation[string, None] = "purge"   // deletes the ledger for good, or else the deleted ones that had its place
	OpRestore Operation[string, None] = "restore" // brings back the ledger that was deleted there last
)

// Deleted is a ledger that was deleted from a host.
type Deleted struct {
	Place string    `json:"place"`
	Until time.Time `json:"until,omitzero"` // when the host purges it; zero if that has happened already
}

// HasDeleted reports whether the person may restore a ledger at a place.
func (l Listing) HasDeleted(place string) bool {
	return slices.ContainsFunc(l.Deleted, func(d Deleted) bool { return d.Place == place })
}
