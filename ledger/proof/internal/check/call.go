package check

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore/object"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// CallProof has the leaves of a block's transaction list and receipt list at one position.
type CallProof struct {
	_         struct{} `cbor:",toarray"`
	Position  uint64
	Leaf      []byte // hashed part of the transaction
	Seal      []byte // signatures of the transaction
	Blind     []byte // blind of the arguments, needed to verify them; empty if erased
	Arguments []byte
	Path      []object.Hash
	Receipt   []byte
	Said      []byte        // readable part of the receipt; empty if erased
	Answer    []object.Hash // path of the receipt in its list
}

// Call is a proven transaction with its receipt.
type Call struct {
	ID object.Hash
	txformat.Header
	Args    map[string]any // nil if erased
	Keys    []byte         // descriptor of the keys that signed; nil for the account's first keys
	Receipt txformat.Receipt
}

// Included checks that the lists of a block have the transaction and its receipt. It does not read the transaction.
func (p *CallProof) Included(b header.Block) (receipt txformat.Receipt, err error) {
	if err := object.VerifyLeaf(b.Transactions.Root, p.Leaf, p.Position, b.Transactions.Count, p.Path); err != nil {
		return receipt, fmt.Errorf("the transaction: %w", err)
	}
	if err := object.VerifyLeaf(b.Receipts.Root, p.Receipt, p.Position, b.Receipts.Count, p.Answer); err != nil {
		return receipt, fmt.Errorf("the receipt: %w", err)
	}
	receipt, err = txformat.DecodeReceipt(object.Leaf{Data: p.Receipt, Beside: p.Said})
	if err == nil && receipt.Transaction != object.Sum(object.KindTransaction, p.Leaf) {
		err = errors.New("the receipt is for another transaction")
	}
	return receipt, err
}

// verify checks that a block has the transaction, and that its account has signed it with keys that it has or had in s.
func (p *CallProof) verify(b header.Block, s dd.State) (c Call, err error) {
	if c.Receipt, err = p.Included(b); err != nil {
		return c, err
	}
	c.ID = c.Receipt.Transaction
	if c.Header, err = txformat.DecodeHeader(p.Leaf); err != nil {
		return c, err
	}
	if c.Ledger != s.Ledger() || b.Ledger != s.Ledger() {
		return c, errors.New("its transaction belongs to another ledger")
	}
	if err := c.Extensions.Check(c.KnowsExtension); err != nil {
		return c, err
	}
	if len(p.Blind)+len(p.Arguments) > 0 {
		if c.Args, err = txformat.DecodeArguments(c.Arguments, p.Blind, p.Arguments); err != nil {
			return c, err
		}
		if err := txformat.CheckCells(slices.Collect(maps.Values(c.Args))); err != nil {
			return c, err
		}
	}
	seal, err := sign.ParseSeal(p.Seal)
	if err != nil {
		return c, err
	}
	if c.Keys, err = txformat.SigningKeys(seal, c.Account, c.By, s.Had); err != nil {
		return c, err
	}
	var signatures sign.Batch
	seal.AddTo(&signatures, sign.PurposeTransaction, c.Ledger, c.ID)
	return c, signatures.Verify()
}

// CheckCaller checks that the keys which signed a call were valid in the state that its block names.
func (h *Head) CheckCaller(then dd.State, c Call, seal []byte) error {
	ran := c.Receipt.Status != txformat.StatusExcluded
	if ran {
		h.Caller, h.CallerSeal = c.Account, seal
	}
	if sign.ParseImported(c.By).ID != "" {
		h.Note("", "the transaction was imported from format 0: the ledger's owner has signed it, not its account")
	} else if ran {
		return dd.Decide(then, dd.Question{Account: c.Account, Right: dd.RightSign, Keys: c.Keys})
	}
	return nil
}
