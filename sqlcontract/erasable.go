package sqlcontract

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Whole tells whether a leaf of a block's list has all its unhashed data (arguments and signatures,
// an answer, or row values), with the hashes that the leaf names. Pass it to objectstore.Options.
func Whole(kind objectstore.Kind, l objectstore.Leaf) bool {
	missing, err := Missing(kind, l)
	if err != nil || len(missing) > 0 || kind != objectstore.KindTransactionList {
		return err == nil && len(missing) == 0
	}
	t, err := FromLeaf(l)
	if err != nil {
		return false
	}
	h, err := DecodeHeader(t.Data)
	if err != nil {
		return false
	}
	// the directory knows whether the account had these keys
	had := func(objectstore.Account, []byte) (bool, error) { return true, nil }
	_, err = (&Verifier{ledger: h.Ledger, had: had}).Verify(t)
	return err == nil
}

// Missing returns the ids of the unhashed data that a leaf lacks. These are the ids with which the
// directory erases data: the id of the transaction whose arguments or answer are missing, and the
// ids of row values (ValueID). Missing does not verify signatures.
func Missing(kind objectstore.Kind, l objectstore.Leaf) (ids []objectstore.Hash, err error) {
	switch kind {
	case objectstore.KindTransactionList:
		t, err := FromLeaf(l)
		if err == nil && t.Erased() {
			ids = append(ids, t.ID())
		}
		return ids, err
	case objectstore.KindReceiptList:
		r, err := DecodeReceipt(l)
		if err == nil && r.Erased() {
			ids = append(ids, r.Transaction)
		}
		return ids, err
	case objectstore.KindChangeList:
		g, err := DecodeChanges(l)
		for _, r := range g.Rows {
			for _, value := range [][]byte{r.Old, r.New} {
				if _, erased := wire.ErasedHash(value); erased {
					ids = append(ids, ValueID(r.Key, value))
				}
			}
		}
		return ids, err
	}
	return nil, fmt.Errorf("a %s is not a list of a block", kind)
}

// ValueID gives the id by which the directory erases the value of a row. value may be erased already.
func ValueID(key, value []byte) objectstore.Hash {
	hash := HashOfValue(value)
	return objectstore.Sum(objectstore.KindRowValue, hash[:], key)
}

// Erase removes erased data from a leaf of a block's list: a transaction's arguments, its answer,
// or values of rows. gone tells whether the directory erases an id.
func Erase(kind objectstore.Kind, l objectstore.Leaf, gone func(id objectstore.Hash) bool) (objectstore.Leaf, error) {
	switch kind {
	case objectstore.KindTransactionList:
		t, err := FromLeaf(l)
		if err != nil || t.Erased() || !gone(t.ID()) {
			return l, err
		}
		return t.Bare().Leaf()
	case objectstore.KindReceiptList:
		r, err := DecodeReceipt(l)
		if err == nil && gone(r.Transaction) {
			l.Beside = nil
		}
		return l, err
	}
	return ReplaceValues(l, func(key, value []byte) []byte {
		if gone(ValueID(key, value)) {
			return nil
		}
		return value
	})
}

// ReplaceValues passes each value in a leaf of a change list through replace, which may get and return the mark of an erased value. A
// result of nil erases the value.
func ReplaceValues(l objectstore.Leaf, replace func(key, value []byte) []byte) (objectstore.Leaf, error) {
	g, err := DecodeChanges(l)
	if err != nil {
		return l, err
	}
	beside := wire.AppendArray(nil, 2*len(g.Rows))
	for _, r := range g.Rows {
		for _, value := range [][]byte{r.Old, r.New} {
			if len(value) > 0 {
				value = replace(r.Key, value)
			}
			if _, erased := wire.ErasedHash(value); erased {
				value = nil
			}
			beside = wire.AppendBytes(beside, value)
		}
	}
	return objectstore.Leaf{Data: l.Data, Beside: beside}, nil
}
