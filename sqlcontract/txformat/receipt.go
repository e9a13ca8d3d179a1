package txformat

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Status is the result of a transaction. aergo_seen has the same numbers.
type Status uint8

// The statuses of a receipt.
const (
	StatusOK       Status = 1
	StatusFailed   Status = 2
	StatusExcluded Status = 3 // excluded by a merge
)

func (s Status) String() string {
	switch s {
	case StatusOK:
		return "ok"
	case StatusFailed:
		return "failed"
	case StatusExcluded:
		return "excluded"
	}
	return fmt.Sprintf("status %d", uint8(s))
}

// Receipt is the answer to one transaction: leaf i of a block's receipt list answers leaf i of its
// transaction list. A receipt has nothing that may differ between nodes: only a code and the
// contract's own REQUIRE text, never a message of SQLite.
//
// The field Said has the contract's [Output]. The encoded receipt has only its hash, so it can be
// erased while the receipt stays proven.
type Receipt struct {
	Transaction object.Hash `cbor:"1,keyasint"`
	Status      Status      `cbor:"2,keyasint"`
	Code        string      `cbor:"3,keyasint,omitempty"` // "AG0410"
	SaidHash    []byte      `cbor:"4,keyasint,omitempty"` // hash of Said; empty: no answer
	Gas         uint64      `cbor:"5,keyasint"`
	Changed     uint64      `cbor:"6,keyasint"`           // net changed rows, system rows included
	Fee         uint64      `cbor:"7,keyasint,omitempty"` // billionths of a coin
	Payer       string      `cbor:"8,keyasint,omitempty"` // who paid Fee: the signer, or a sponsor
	Said        `cbor:"-"`

	encodedOutput []byte // encoded Said
	local         Local
}

// Local is what only the process that has executed a transaction knows about it. It is not encoded.
type Local struct {
	Rows            int   // how many rows an ad-hoc statement has matched, if HasRows
	Key             int64 // the key that it has generated, if HasKey
	HasRows, HasKey bool
	Cause           error // of a failure
}

// Local returns the part of the receipt that is not encoded.
func (r *Receipt) Local() *Local { return &r.local }

// Output is what the contracts of a transaction return, emit, or give as the reason for a refusal. It may contain anything that
// they were given or have read.
type Output struct {
	Text    string // text of REQUIRE; for other codes a name, such as the constraint's table or the invariant
	Columns []string
	Rows    [][]any
	Events  []Event
}

// Said is the name of the field of type Output in a Receipt.
type Said = Output

// outputForm is the encoding of an Output. The salt prevents guessing a short answer from its hash. It
// derives from the transaction's blind, so every node that executes the transaction has the same
// salt, and a node without the arguments cannot compute it.
type outputForm struct {
	_       struct{} `cbor:",toarray"`
	Salt    []byte
	Text    string
	Columns []string
	Rows    [][]any
	Events  []Event
}

// Event is one EMIT, in order.
type Event struct {
	Contract string   `cbor:"1,keyasint"`
	Name     string   `cbor:"2,keyasint"`
	Fields   []string `cbor:"3,keyasint"`
	Values   []any    `cbor:"4,keyasint"`
}

// Map gives the event's fields by name.
func (e Event) Map() map[string]any {
	m := make(map[string]any, len(e.Fields))
	for i, name := range e.Fields {
		m[name] = e.Values[i]
	}
	return m
}

// SetOutput sets the answer to a transaction with this blind.
func (r *Receipt) SetOutput(said Output, blind []byte) error {
	r.Said = said
	if said.Text == "" && len(said.Columns) == 0 && len(said.Rows) == 0 && len(said.Events) == 0 {
		return nil
	}
	salt := object.Sum(object.KindSaid, blind)
	var err error
	if r.encodedOutput, err = wire.Marshal(outputForm{Salt: salt[:], Text: said.Text, Columns: said.Columns, Rows: said.Rows, Events: said.Events}); err != nil {
		return fmt.Errorf("encoding the result of %s: %w", r.Transaction.Short(), err)
	}
	hash := object.Sum(object.KindSaid, r.encodedOutput)
	r.SaidHash = hash[:]
	return nil
}

// Erased tells whether the receipt had an answer that was erased.
func (r Receipt) Erased() bool { return len(r.SaidHash) > 0 && len(r.encodedOutput) == 0 }

// Encode gives the canonical bytes, the hashed data of the leaf.
func (r Receipt) Encode() ([]byte, error) {
	b, err := wire.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encoding the receipt of %s: %w", r.Transaction.Short(), err)
	}
	return b, nil
}

// Leaf gives the receipt as a leaf of a block's list.
func (r Receipt) Leaf() (object.Leaf, error) {
	data, err := r.Encode()
	return object.Leaf{Data: data, Beside: r.encodedOutput}, err
}

// DecodeReceipt decodes a receipt and refuses every encoding but the canonical one. Said must match
// the hash in the receipt.
func DecodeReceipt(l object.Leaf) (Receipt, error) {
	var r Receipt
	fail := func(err error) (Receipt, error) { return Receipt{}, fmt.Errorf("decoding a receipt: %w", err) }
	if err := wire.UnmarshalLimit(l.Data, &r, MaxReceipt); err != nil {
		return fail(err)
	}
	if r.Status < StatusOK || r.Status > StatusExcluded {
		return fail(fmt.Errorf("status %d is unknown", r.Status))
	}
	if n := len(r.SaidHash); n != 0 && n != object.HashSize {
		return fail(fmt.Errorf("the hash of its result has %d bytes", n))
	}
	if len(l.Beside) == 0 {
		return r, nil
	}
	if hash := object.Sum(object.KindSaid, l.Beside); !bytes.Equal(r.SaidHash, hash[:]) {
		return fail(errors.New("the stored result does not match the hash in the receipt"))
	}
	var f outputForm
	if err := wire.UnmarshalLimit(l.Beside, &f, MaxReceipt); err != nil {
		return fail(err)
	}
	for _, row := range f.Rows {
		if err := CheckCells(row); err != nil {
			return fail(err)
		}
	}
	for _, e := range f.Events {
		if err := CheckCells(e.Values); err != nil {
			return fail(err)
		}
	}
	r.Said, r.encodedOutput = Output{f.Text, f.Columns, f.Rows, f.Events}, l.Beside
	return r, nil
}

// CheckCells refuses values that are not cells.
func CheckCells(cells []any) error {
	for _, v := range cells {
		if !wire.IsCell(v) {
			return fmt.Errorf("a value has the type %T, which no cell has", v)
		}
	}
	return nil
}
