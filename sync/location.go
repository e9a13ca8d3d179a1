package sync

import (
	"cmp"
	"net/http"

	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// ledgerHeader has the id of the ledger that a client means. With it, a host finds a renamed ledger whose old name another one has taken.
	ledgerHeader = "Aergo-Ledger"
	// LocationHeader tells a reader where a ledger is now, see [Client.Location].
	LocationHeader = "Aergo-Location"
)

// movable is a Repository of a host, on which ledgers change their places.
type movable interface {
	// ExpectLedger is called first, if the client has named the ledger that it means.
	ExpectLedger(id objectstore.Hash)
	// Location is called only after the client was admitted.
	Location() (string, error)
}

// Location returns where the ledger is now, if the server has said that in its answer to a Fetch. That is a place OWNER/NAME on the
// same host after a rename, or the address on another host. The text is not verified.
func (c *Client) Location() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.location
}

func (c *Client) noteLocation(response *http.Response) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.location = cmp.Or(response.Header.Get(LocationHeader), c.location)
}

func (c *Client) noteLedger(id objectstore.Hash) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ledger = id
}

func (c *Client) nameLedger(r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id := cmp.Or(c.ledger, c.Address.Ledger); !id.IsZero() {
		r.Header.Set(ledgerHeader, id.String())
	}
}

func (a *asked) expectLedger() {
	repository, isMovable := a.repository.(movable)
	id, notNamed := objectstore.ParseHash(a.Header.Get(ledgerHeader))
	if isMovable && notNamed == nil {
		repository.ExpectLedger(id)
	}
}

func (a *asked) tellLocation(w http.ResponseWriter) error {
	repository, isMovable := a.repository.(movable)
	if !isMovable {
		return nil
	}
	location, err := repository.Location()
	if location != "" {
		w.Header().Set(LocationHeader, location)
	}
	return err
}
