package sqlcontract

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Reservation is the part of a transaction's header from which it generates keys. The keys depend on nothing else but the
// transaction's account and salt, so they are the same wherever the transaction runs.
type Reservation struct {
	// Seed replaces the transaction's salt as the source of UUIDs, and of the integer keys beyond Spans. It is set if the keys had to
	// be known before the salt, or must equal those of another transaction.
	Seed  objectstore.Hash `cbor:"1,keyasint,omitzero"`
	Spans []KeySpan        `cbor:"2,keyasint,omitempty"` // each sequence uses its spans in this order
}

// KeySpan is a run of consecutive keys of an identity column.
type KeySpan struct {
	_                       struct{} `cbor:",toarray"`
	Contract, Table, Column string   // as in SequenceName
	First, Count            int64
}

// Sequence returns the name of the sequence to which the keys belong.
func (s KeySpan) Sequence() SequenceName { return SequenceName{s.Contract, s.Table, s.Column} }

const (
	// reservationExtension is the key of a Reservation in Header.Extensions. It is even, because it decides results.
	reservationExtension = 10

	// maxSpans bounds the work of finding a sequence's spans, which costs no gas.
	maxSpans = 4096
)

// With returns the reservation with further keys. fits is false if a header has no room for them.
func (r Reservation) With(span KeySpan) (with Reservation, fits bool) {
	if span.Count == 0 {
		return r, true
	}
	r.Spans = slices.Clone(r.Spans)
	for i, last := range slices.Backward(r.Spans) {
		if last.Sequence() != span.Sequence() {
			continue
		}
		if last.First+last.Count == span.First {
			r.Spans[i].Count += span.Count
			return r, true
		}
		break
	}
	if fits = len(r.Spans) < maxSpans; fits {
		r.Spans = append(r.Spans, span)
	}
	return r, fits
}

// addTo returns extensions with the reservation added, unless it is empty.
func (r Reservation) addTo(e wire.Extensions) (wire.Extensions, error) {
	if r.Seed.IsZero() && len(r.Spans) == 0 {
		return e, nil
	}
	data, err := wire.Marshal(r)
	with := wire.Extensions{reservationExtension: data}
	maps.Copy(with, e)
	return with, err
}

// HasReservation tells whether the header has a Reservation.
func (h Header) HasReservation() bool { return h.Extensions[reservationExtension] != nil }

// Reservation returns what decides the keys that the transaction generates. Seed is always set, so another transaction of the same
// account generates the same keys with this reservation.
func (h Header) Reservation() (r Reservation, err error) {
	if data, ok := h.Extensions[reservationExtension]; ok {
		if err := wire.Unmarshal(data, &r); err != nil {
			return r, fmt.Errorf("its reservation of keys cannot be read: %w", err)
		}
	}
	if len(r.Spans) > maxSpans || slices.ContainsFunc(r.Spans, func(s KeySpan) bool { return s.Count < 1 || s.First > math.MaxInt64-s.Count }) {
		return r, errors.New("its reservation has too many spans of keys, or one that is empty or too long")
	}
	if r.Seed.IsZero() {
		r.Seed, err = keyHash("seed", h.Salt[:])
	}
	return r, err
}

// checkExtensions refuses the extensions that the header's version does not know, and a malformed reservation.
func (h *Header) checkExtensions() error {
	err := h.Extensions.Check(func(key uint64) bool { return key == reservationExtension && h.Version >= 2 })
	if err == nil && h.HasReservation() {
		_, err = h.Reservation()
	}
	return err
}

// keyHash hashes the inputs of a generated key. Its row begins with a text, and that of an idempotency key with bytes.
func keyHash(purpose string, inputs ...any) (objectstore.Hash, error) {
	row, err := wire.AppendRow(nil, append([]any{purpose}, inputs...))
	return objectstore.Sum(objectstore.KindSalt, row), err
}
