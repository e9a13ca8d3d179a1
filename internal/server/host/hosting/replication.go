package hosting

import (
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The operations of a host that replicates with others. Any other host has nothing to offer, and returns no key.
const (
	OpOffers     Operation[None, Offers]   = "offers"     // the ledgers that the caller may read
	OpReplicator Operation[string, []byte] = "replicator" // returns the public key with which the host fetches the ledger
)

// OpReplacements tells a server that it no longer produces some of its ledgers. A server with one ledger answers it too. The result has a
// file of ledger.Ledger.ExportReplacement for each of them.
const OpReplacements Operation[[]DirectoryHead, []Replacement] = "replacements"

// A DirectoryHead is the newest block of a ledger's directory on one server.
type DirectoryHead struct {
	Ledger objectstore.Hash `json:"ledger"`
	Block  objectstore.Hash `json:"block"`
}

// A Replacement is a directory in which another producer has taken the place of the caller.
type Replacement struct {
	Ledger    objectstore.Hash `json:"ledger"`
	Directory []byte           `json:"directory"`
}

// ReplacementIn returns the directory of a Replacement for the holder of a key, or nil if there is none in a ledger.
func ReplacementIn(l *ledger.Ledger, known DirectoryHead, key []byte) ([]byte, error) {
	if l.ID() != known.Ledger {
		return nil, nil
	}
	account, err := l.AccountFor(keys.Public(key))
	if err != nil {
		return nil, err
	}
	return l.ExportReplacement(account, known.Block)
}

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
