package sequence

import (
	"errors"
	"fmt"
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
	Spans []Span           `cbor:"2,keyasint,omitempty"` // each sequence uses its spans in this order
}

// Span is a run of consecutive keys of an identity column.
type Span struct {
	_                       struct{} `cbor:",toarray"`
	Contract, Table, Column string   // as in Name
	First, Count            int64
}

// Sequence returns the name of the sequence to which the keys belong.
func (s Span) Sequence() Name { return Name{s.Contract, s.Table, s.Column} }

// maxSpans bounds the work of finding a sequence's spans, which costs no gas.
const maxSpans = 4096

// With returns the reservation with further keys. fits is false if a header has no room for them.
func (r Reservation) With(span Span) (with Reservation, fits bool) {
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

// Decode reads the reservation of a transaction with this salt, and always sets its Seed. data is nil if the transaction has none.
func Decode(data []byte, salt objectstore.Hash) (r Reservation, err error) {
	if data != nil {
		if err := wire.Unmarshal(data, &r); err != nil {
			return r, fmt.Errorf("its reservation of keys cannot be read: %w", err)
		}
	}
	if len(r.Spans) > maxSpans || slices.ContainsFunc(r.Spans, func(s Span) bool { return s.Count < 1 || s.First > math.MaxInt64-s.Count }) {
		return r, errors.New("its reservation has too many spans of keys, or one that is empty or too long")
	}
	if r.Seed.IsZero() {
		r.Seed, err = hash("seed", salt[:])
	}
	return r, err
}

// hash hashes the inputs of a generated key. Its row begins with a text, and that of an idempotency key with bytes.
func hash(purpose string, inputs ...any) (objectstore.Hash, error) {
	row, err := wire.AppendRow(nil, append([]any{purpose}, inputs...))
	return objectstore.Sum(objectstore.KindSalt, row), err
}
