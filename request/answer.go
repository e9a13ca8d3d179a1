package request

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// KeepAnswer stores the answer that this copy gave to a stored call. Drop deletes it with the call.
func KeepAnswer(b objectstore.Batch, given sqlcontract.Receipt) error {
	leaf, err := given.Leaf()
	if err != nil || len(leaf.Beside) == 0 {
		return err
	}
	data, err := wire.Marshal([][]byte{leaf.Data, leaf.Beside})
	if err != nil {
		return err
	}
	return b.SetRef(refAhead+given.Transaction.String(), nil, data)
}

// KeptAnswer returns the receipt that KeepAnswer stored, or the zero receipt.
func KeptAnswer(l *ledger.Ledger, id objectstore.Hash) (given sqlcontract.Receipt, err error) {
	data, err := l.Store().Ref(refAhead + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return given, nil
	}
	var leaf [2][]byte
	if err == nil {
		err = wire.Unmarshal(data, &leaf)
	}
	if err != nil {
		return given, err
	}
	return sqlcontract.DecodeReceipt(objectstore.Leaf{Data: leaf[0], Beside: leaf[1]})
}
