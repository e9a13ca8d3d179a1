package tenant

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Locate returns the place of a ledger that a client knows by an earlier place and by its id. Unlike Current, it also finds a renamed
// ledger after another one has taken its old name.
func (h *Host) Locate(place string, id objectstore.Hash) (string, error) {
	current, err := h.Current(place)
	if err != nil {
		return "", err
	}
	return h.placeAfterReuse(current, id)
}

// placeAfterReuse returns the place of a ledger among those of the same owner if a place has another ledger, and otherwise that place.
func (h *Host) placeAfterReuse(place string, id objectstore.Hash) (string, error) {
	there, _, err := h.index.get(place)
	if err != nil || there.Ledger.IsZero() || there.Ledger == id {
		return place, err
	}
	produced, err := h.ProducedAt(id)
	if err != nil {
		return place, err
	}

	h.mu.Lock()
	candidates := append([]string{produced}, h.places[id.String()]...)
	h.mu.Unlock()
	i := slices.IndexFunc(candidates, func(other string) bool { return hosting.OwnerOf(other) == hosting.OwnerOf(place) })
	if i < 0 {
		return place, nil
	}
	return candidates[i], nil
}

// ProducedAt returns the place at which the host makes or has made the blocks of a ledger, or "".
func (h *Host) ProducedAt(id objectstore.Hash) (string, error) {
	place, err := h.Records.Get(producesPrefix + id.String())
	return string(place), err
}

// DirectoryHead returns the newest directory block of the ledger at a place as the index has it, or zero. It opens no ledger.
func (h *Host) DirectoryHead(place string) (objectstore.Hash, error) {
	e, _, err := h.index.get(place)
	return e.Directory, err
}

// NoteMoved records the address that the ledger at a place has on another host.
func (h *Host) NoteMoved(place, address string) error {
	return h.Records.replace(RecordsOf(place)+movedName, address)
}

// ExpectLedger lets the request reach a renamed ledger whose old name another one has taken.
func (l *lease) ExpectLedger(id objectstore.Hash) {
	place, err := l.h.placeAfterReuse(l.place, id)
	if err != nil { // opening the ledger needs the index too, and reports its errors
		l.h.log.Error("looking for a renamed ledger", "place", l.place, "error", err)
		return
	}
	l.place, l.renamed = place, place != l.place
}

// Location returns the address of the open ledger on the host that makes its blocks now, or else its place if the client has used an
// earlier one, or else "".
func (l *lease) Location() (string, error) {
	state, err := l.opened.r.Ledger().DD().Head()
	if err != nil {
		return "", err
	}
	if isProduced := l.h.Key != nil && state.Producer() == keys.Account(l.h.Key); !isProduced {
		address, err := l.h.Records.Get(RecordsOf(l.place) + movedName)
		if err != nil || address != nil {
			return string(address), err
		}
	}
	if l.renamed {
		return l.place, nil
	}
	return "", nil
}
