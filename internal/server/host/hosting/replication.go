package hosting

import "github.com/aergo-git/aergo-git/objectstore"

// The operations of a host that replicates with others. Any other host has nothing to offer, and returns no key.
const (
	OpOffers     Operation[None, Offers]   = "offers"     // the ledgers that the caller may read
	OpReplicator Operation[string, []byte] = "replicator" // returns the public key with which the host fetches the ledger
)

// Offers is what a host has for another one.
type Offers struct {
	Host    objectstore.Account `json:"host"` // with which it makes blocks; empty if it does not replicate
	Ledgers []Offer             `json:"ledgers"`
}

// An Offer is a ledger that another host can fetch.
type Offer struct {
	Place  string           `json:"place"`
	Ledger objectstore.Hash `json:"ledger"`
	Stamp  string           `json:"stamp"` // changes whenever the ledger does
}
