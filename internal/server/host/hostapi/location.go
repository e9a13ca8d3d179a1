package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/sync"
)

// maxAddress is the largest size of the address of a moved ledger.
const maxAddress = 1 << 10

// locate returns the place of a ledger. It tells a new place only to the ledger's members.
func (c caller) locate(known hosting.Identified) (string, error) {
	place, err := c.host.Locate(known.Place, known.Ledger)
	if err != nil || place == known.Place {
		return place, err
	}
	err = c.member(place, func(string, *gateway.Session) error { return nil })
	if fault.Is(err, fault.PermissionDenied) {
		return known.Place, nil
	}
	return place, err
}

// moved records where an admin has published a ledger.
func (c caller) moved(m hosting.Moved) error {
	return c.admin(m.Place, func(place string, s *gateway.Session) error {
		to, err := sync.ParseAddress(m.Address)
		if err != nil {
			return err
		}
		if to.Ledger != s.Repository.Ledger().ID() || len(m.Address) > maxAddress {
			return fault.New(fault.InvalidArgument, "", "the new address must have the id of the ledger, and at most %d bytes", maxAddress)
		}
		return c.host.NoteMoved(place, to.String())
	})
}

// placeOfStep returns the place that the ledger of an invitation has now.
func (s *Service) placeOfStep(step hosting.Step) (string, error) {
	if s.host == nil {
		return s.ledgers.Current(step.Place)
	}
	return s.host.Locate(step.Place, step.Ledger())
}
