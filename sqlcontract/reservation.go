package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// Reservation is the part of a transaction's header from which it generates keys: a seed, and spans of keys. The keys depend on nothing
// else but the transaction's account and salt, so they are the same wherever the transaction runs.
type Reservation = sequence.Reservation

// KeySpan is a run of consecutive keys of an identity column.
type KeySpan = sequence.Span

// reservationExtension is the key of a Reservation in Header.Extensions. It is even, because it decides results.
const reservationExtension = txformat.ReservationExtension

// withReservation returns extensions with a reservation added, unless it is empty.
func withReservation(e wire.Extensions, r Reservation) (wire.Extensions, error) {
	if r.Seed.IsZero() && len(r.Spans) == 0 {
		return e, nil
	}
	return e.With(reservationExtension, r)
}

// HasReservation tells whether the header has a Reservation.
func (h Header) HasReservation() bool { return h.Extensions[reservationExtension] != nil }

// Reservation returns what decides the keys that the transaction generates. Seed is always set, so another transaction of the same
// account generates the same keys with this reservation.
func (h Header) Reservation() (Reservation, error) {
	return sequence.Decode(h.Extensions[reservationExtension], h.Salt)
}

// checkExtensions refuses the extensions that the header's version does not know, and a malformed reservation.
func (h *Header) checkExtensions() error {
	err := h.Extensions.Check(func(key uint64) bool {
		return (*txformat.Header)(h).KnowsExtension(key) && (key != proposalExtension || h.ProposedTo() != "" && !IsSystem(h.Contract))
	})
	if err == nil && h.HasReservation() {
		_, err = h.Reservation()
	}
	return err
}
