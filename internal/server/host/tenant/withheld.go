package tenant

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
)

// When a public ledger becomes private, a host that it has not admitted can no longer fetch it, and so never gets that change. It notices
// that the ledger's own host has stopped offering it, and then shows its copy only to the members.

// OpenReplicas returns the ledgers that are public by their directories here, and whose blocks this host does not make.
func (h *Host) OpenReplicas() (list []hosting.Offer, err error) {
	all, err := h.indexed()
	if err != nil {
		return nil, err
	}
	records, err := h.Records.List(producesPrefix)
	if err != nil {
		return nil, err
	}
	isProduced := slicesx.Set(records)
	for _, o := range all {
		if isProduced[o.Ledger.String()] {
			continue
		}
		_, isPublic, err := h.index.readers(o.Place, nil)
		if err != nil {
			return nil, err
		}
		mark, err := h.Records.Get(RecordsOf(o.Place) + withheldName)
		if err != nil {
			return nil, err
		}
		if isPublic || mark != nil {
			list = append(list, o)
		}
	}
	return list, nil
}

// Withhold hides a ledger from strangers, or ends that, if an account makes the blocks of its directory. It reports whether that is a change.
func (h *Host) Withhold(place string, producer objectstore.Account, isWithheld bool) (isChanged bool, err error) {
	is, err := h.use(place)
	if err != nil {
		return false, err
	}
	defer h.unref(is)
	state, err := is.r.Ledger().DD().Head()
	if err != nil || state.Producer() != producer {
		return false, err
	}
	was, err := h.isWithheld(place, state)
	if err != nil || was == isWithheld {
		return false, err
	}
	name := RecordsOf(place) + withheldName
	if isWithheld {
		err = h.Records.replace(name, string(producer))
	} else {
		err = h.Records.Delete(name)
	}
	if err != nil {
		return false, err
	}

	is.indexMu.Lock()
	defer is.indexMu.Unlock()
	e, _, err := h.index.get(place)
	if err != nil {
		return false, err
	}
	if e.Readers, err = h.readersAt(place, state); err != nil {
		return false, err
	}
	return true, h.index.put(place, &e)
}

// isWithheld reports whether the present producer of a ledger has stopped offering it.
func (h *Host) isWithheld(place string, state dd.State) (bool, error) {
	producer, err := h.Records.Get(RecordsOf(place) + withheldName)
	return string(producer) == string(state.Producer()), err
}

// readersAt is readersOf for the ledger at a place.
func (h *Host) readersAt(place string, state dd.State) ([]objectstore.Account, error) {
	readers, err := readersOf(state)
	if err != nil || h.store != nil { // a host with a store does not replicate
		return readers, err
	}
	isWithheld, err := h.isWithheld(place, state)
	if isWithheld {
		readers = slices.DeleteFunc(readers, func(a objectstore.Account) bool { return a == "" || a == dd.Strangers })
	}
	return readers, err
}
