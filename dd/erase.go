package dd

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Reason says why something was erased. There is no free text: it could repeat what was erased.
type Reason uint64

// The reasons. Values are part of the format.
const (
	ReasonPerson  Reason = 1 // the person concerned asked for it
	ReasonLaw     Reason = 2 // a law or a court demands it
	ReasonSecret  Reason = 3 // it was a secret, such as a password
	ReasonMistake Reason = 4 // it was written by mistake
	ReasonExpired Reason = 5 // the retention period is over
)

// Reasons has the names of the reasons, in their order from 1.
var Reasons = []string{"person", "law", "secret", "mistake", "expired"}

func (r Reason) String() string {
	if r < 1 || int(r) > len(Reasons) {
		return "unknown"
	}
	return Reasons[r-1]
}

// ParseReason returns the reason with a name.
func ParseReason(name string) (Reason, error) {
	if i := slices.Index(Reasons, name); i >= 0 {
		return Reason(i + 1), nil
	}
	return 0, fault.New(fault.InvalidValue, "Use "+strings.Join(Reasons, ", ")+".", "%q is not a reason for erasing something", name)
}

// Erase erases the arguments and answers of transactions, values of rows, and files. Every copy deletes them, and a copy is
// complete without them. The directory stores only ids, and does not check that they exist. Erase needs the right Admin on
// everything.
type Erase struct {
	Reason       Reason        `cbor:"1,keyasint"`
	Transactions []object.Hash `cbor:"2,keyasint,omitempty"` // ascending
	Values       []object.Hash `cbor:"3,keyasint,omitempty"` // ascending; see sqlcontract.ValueID
	Files        []object.Hash `cbor:"4,keyasint,omitempty"` // ascending
	// Intended has the transactions that the author erases although later values of their rows stay. It is signed beside the
	// change, see Operation.Intended.
	Intended []object.Hash `cbor:"-"`
}

func keyErased(id object.Hash) []any { return []any{"erased", id[:]} }

// Erased reports whether a transaction or the value of a row is erased.
func (s State) Erased(id object.Hash) (bool, error) { return s.hasRecord(keyErased(id)) }

// ErasedBy returns the number of the directory block that erased a transaction or value, or 0.
func (s State) ErasedBy(id object.Hash) (number uint64, err error) {
	key, err := encodeKey(keyErased(id))
	if err != nil {
		return 0, err
	}
	data, erased, err := s.value(key)
	if err == nil && erased {
		err = wire.Unmarshal(data, &number)
	}
	return number, err
}

// ErasedIDs returns all erased ids, ascending.
func (s State) ErasedIDs() (ids []object.Hash, err error) {
	from, err := encodeKey([]any{"erased"})
	if err != nil {
		return nil, err
	}
	err = s.values(from, wire.KeyPrefixEnd(from), func(key, _ []byte) error {
		tuple, err := wire.DecodeKey(key)
		if err == nil && len(tuple) == 2 {
			if id, ok := tuple[1].([]byte); ok && len(id) == object.HashSize {
				ids = append(ids, object.Hash(id))
				return nil
			}
		}
		return fmt.Errorf("directory record %x: %w", key, errors.Join(err, errors.New("it names no id")))
	})
	return ids, err
}

func (Erase) kind() OperationKind { return KindErase }

func (c Erase) records(s State, op Operation) ([]record, error) {
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
		return nil, err
	}
	if c.Reason < 1 || int(c.Reason) > len(Reasons) {
		return nil, fault.New(fault.InvalidValue, "", "%d is not a reason for erasing something", uint64(c.Reason))
	}
	if n := len(c.Transactions) + len(c.Values) + len(c.Files); n == 0 || n > MaxErased {
		return nil, fault.New(fault.InvalidValue, "", "one operation erases from 1 to %d values, not %d", MaxErased, n)
	}
	var list []record
	for _, ids := range [][]object.Hash{c.Transactions, c.Values, c.Files} {
		for i, id := range ids {
			if i > 0 && bytes.Compare(ids[i-1][:], id[:]) >= 0 {
				return nil, fault.New(fault.InvalidValue, "", "the ids of the values to erase must be in ascending order")
			}
			if known, err := s.Erased(id); err != nil {
				return nil, err
			} else if !known {
				list = append(list, record{keyErased(id), s.block.Number + 1})
			}
		}
	}
	if len(list) == 0 {
		return nil, fault.New(fault.NoChange, "", "this data is erased already")
	}
	return list, nil
}
