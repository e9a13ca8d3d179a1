package request

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A unit asks a producer to admit several signed transactions, its members, in order, or none of them. Blocks do not record units.
//
// A unit has the id of its last member. Nobody signs the list of members, so different requests can have that id. Therefore a stored
// unit is never joined with another request, and the refusal of a unit covers its members.

// OfUnit returns the request to admit all of the transactions or none. They must be signed, and have one branch. They must also have one
// account, unless one key has signed them all. For a single transaction it returns the same as Of.
func OfUnit(members []sqlcontract.Transaction) (Request, error) {
	if len(members) == 0 {
		return Request{}, errors.New("a unit needs a transaction")
	}
	if len(members) == 1 {
		return Of(members[0])
	}

	data := encodeMembers(members)
	if err := CheckUnitSize(len(data)); err != nil {
		return Request{}, err
	}
	if _, err := summarize(members); err != nil {
		return Request{}, err
	}
	return New(Unit, data), nil
}

// InOrder returns a request for each list of transactions. Waiting requests run in the order of their age, so a list that would overtake the
// one before it is joined with that one.
func InOrder(lists [][]sqlcontract.Transaction) ([]Request, error) {
	var joined [][]sqlcontract.Transaction
	var places []sqlcontract.Header // of the oldest member of each joined list
	for _, members := range lists {
		summary, err := summarize(members)
		if err != nil {
			return nil, err
		}

		place := summary.oldest
		for last := len(places) - 1; last >= 0; last-- {
			if compareAge(places[last].Created, place.Created, places[last].Salt, place.Salt) < 0 {
				break
			}
			members = slices.Concat(joined[last], members)
			joined, places = joined[:last], places[:last]
		}
		joined, places = append(joined, members), append(places, place)
	}

	requests := make([]Request, len(joined))
	for i, members := range joined {
		q, err := OfUnit(members)
		if err != nil {
			return nil, err
		}
		requests[i] = q
	}
	return requests, nil
}

// CheckUnitSize fails with AG0762 if transactions of this many bytes do not fit one unit.
func CheckUnitSize(bytes int) error {
	if bytes <= maxUnit {
		return nil
	}
	return fault.New(fault.UnitTooLarge, "Make the change in smaller parts. Or make it on a branch of your own, and merge that: aergo switch -c NAME",
		"nothing was written: this change must be sent in one request, and it has more than the %d MiB that a request can hold", maxUnit>>20)
}

// Members returns the transactions of a unit in order. They are unverified, and share memory with the request. It returns nil for
// other kinds, and for a damaged unit, which Parse and Look refuse.
func (r Request) Members() []sqlcontract.Transaction {
	if r.Kind != Unit {
		return nil
	}
	members, err := decodeMembers(r.Data)
	if err != nil {
		return nil
	}
	return members
}

// Transactions is Members, but it also returns the transaction of a request that has only one. That lacks its seal.
func (r Request) Transactions() []sqlcontract.Transaction {
	if r.Kind == Transaction {
		return []sqlcontract.Transaction{r.transaction()}
	}
	return r.Members()
}

// HasTransactions tells whether the request is a transaction or a unit, which run in ordinary blocks.
func (r Request) HasTransactions() bool { return r.Kind == Transaction || r.Kind == Unit }

// lastMember returns the transaction that gives a unit its id. It is empty if the unit is damaged.
func (r Request) lastMember() sqlcontract.Transaction {
	members := r.Members()
	if len(members) == 0 {
		return sqlcontract.Transaction{}
	}
	return members[len(members)-1]
}

// memberFields is the number of byte strings in the encoding of a member.
const memberFields = 4

func encodeMembers(members []sqlcontract.Transaction) []byte {
	data := wire.AppendArray(nil, len(members))
	for _, t := range members {
		data = wire.AppendArray(data, memberFields)
		for _, field := range [memberFields][]byte{t.Data, t.Seal, t.Blind, t.Arguments} {
			data = wire.AppendBytes(data, field)
		}
	}
	return data
}

// decodeMembers reads the data of a unit from foreign bytes. It copies nothing, so it is quick even for the largest unit.
func decodeMembers(data []byte) ([]sqlcontract.Transaction, error) {
	if err := CheckUnitSize(len(data)); err != nil {
		return nil, err
	}
	count, rest, err := wire.ReadArray(data)
	if err != nil {
		return nil, err
	}
	if count < 2 || count > maxMembers {
		return nil, fmt.Errorf("a unit has %d members, and must have between 2 and %d", count, maxMembers)
	}

	members := make([]sqlcontract.Transaction, count)
	for i := range members {
		if members[i], rest, err = decodeMember(rest); err != nil {
			return nil, fmt.Errorf("member %d of the unit: %w", i+1, err)
		}
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("%d bytes follow the last member of the unit", len(rest))
	}
	return members, nil
}

func decodeMember(data []byte) (t sqlcontract.Transaction, rest []byte, err error) {
	count, rest, err := wire.ReadArray(data)
	if err != nil {
		return t, nil, err
	}
	if count != memberFields {
		return t, nil, fmt.Errorf("it has %d fields instead of %d", count, memberFields)
	}
	for _, field := range [memberFields]*[]byte{&t.Data, &t.Seal, &t.Blind, &t.Arguments} {
		if *field, rest, err = wire.ReadBytes(rest); err != nil {
			return t, nil, err
		}
	}
	return t, rest, nil
}

// RefusalID returns the hash that a refusal of the request names: its id, or for a unit the hash of its members.
func (r Request) RefusalID() objectstore.Hash {
	if r.Kind == Unit {
		return sha256.Sum256(r.Data)
	}
	return r.ID()
}

// CheckSameUnit fails if a request with the id of r is stored, one of the two is a unit, and they differ.
func CheckSameUnit(l *ledger.Ledger, r Request) error {
	stored, err := Stored(l, r.ID())
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}

	involvesUnit := r.Kind == Unit || stored.Kind == Unit
	if involvesUnit && !bytes.Equal(r.Data, stored.Data) {
		return fault.New(fault.InvalidRequest, "Wait until the stored request has run, or sign the last transaction anew.",
			"another request that ends with transaction %s is stored already", r.ID().Short())
	}
	return nil
}
