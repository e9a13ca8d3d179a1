// Package lightclient checks what another ledger has published, without that ledger's directory. A [Head] proves a block to
// somebody who knows the signers of the branch. A [Row] proves a row under the state of a block that is known already. So
// one head serves many rows. A [Handover] proves who signs after a change of validators.
//
// The results depend on the bytes and the [Terms] alone. The engine writes the texts of the errors into receipts, so these
// texts belong to engine 1. docs/formats/link.md describes the bytes.
package lightclient

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

const (
	// MaxHeaders is the longest path from a published block down to the proven block.
	MaxHeaders = 256
	// maxSeals is the largest number of producers of a branch.
	maxSeals = 128
	// maxBytes is the size of a transaction, which no argument can exceed.
	maxBytes = 1 << 20
)

// Terms say whose signatures publish the blocks of a branch of another ledger.
type Terms struct {
	Ledger, Branch object.Hash
	// Signers has, for each producer, the account that its present keys would make.
	Signers []string
	// Quorum is the number of signers that make a block final. 0: one producer publishes by head statements.
	Quorum int64
	// Epoch is the epoch of the single producer, or the number of the directory block that has appointed the producers.
	Epoch int64
	// Began is the result of [Began] for the statements of the single producer. A rebase changes it, and may drop published rows.
	Began string
	// Format1 refuses the headers that version 1 of the format does not know, as engine 1 must.
	Format1 bool
}

// Began returns the block at which a branch began according to a head statement, in hex. It is empty for main.
func Began(st dd.Statement) string {
	if st.Begin.IsZero() {
		return ""
	}
	return st.Begin.String()
}

// Head proves that a block was published: by a head statement, or by the final ballots of a quorum. The seal of a block is
// not enough, because its producer can still undo the block.
type Head struct {
	_         struct{} `cbor:",toarray"`
	Headers   [][]byte // the published block, then its first parents down to the proven block
	Statement []byte   // empty on a branch with a validator set
	Epoch     uint64   // of the ballots
	Round     uint64   // of the ballots
	Seals     [][]byte // of the statement or the ballots
}

// Row proves that a state has a row, or lacks it, and which version of the row's contract is deployed there.
type Row struct {
	_      struct{} `cbor:",toarray"`
	Ledger object.Hash
	Number uint64 // of the block
	Key    []byte // of the row, in the state map
	Row    prolly.Proof
	// Contract is the encoded proof of the contract's row in aergo_contract.current. It is the same for all rows under a
	// block, so a checker can remember it without decoding it again.
	Contract []byte
}

var errMalformed = errors.New("it cannot be read")

// Check verifies an encoded [Head] and returns the proven block.
func (t Terms) Check(data []byte) (header.Block, error) {
	var h Head
	if wire.UnmarshalLimit(data, &h, maxBytes) != nil {
		return header.Block{}, errMalformed
	}
	return t.check(h)
}

func (t Terms) check(h Head) (header.Block, error) {
	if len(h.Headers) == 0 || len(h.Headers) > MaxHeaders || len(h.Seals) > maxSeals {
		return header.Block{}, errMalformed
	}
	var published, b header.Block
	for i, data := range h.Headers {
		next, err := header.DecodeBlock(data)
		switch {
		case err != nil, t.Format1 && (next.HasAncestors() || next.HasDefinitions()):
			return header.Block{}, errMalformed
		case next.Ledger != t.Ledger:
			return header.Block{}, errors.New("it belongs to another ledger")
		case i == 0:
			published = next
		case len(b.Parents) == 0 || b.Parents[0] != next.ID:
			return header.Block{}, errors.New("it is not on the line of the published block")
		}
		b = next
	}
	if err := t.verifySeals(h, published); err != nil {
		return header.Block{}, err
	}
	return b, nil
}

// verifySeals checks that enough signers have published a block.
func (t Terms) verifySeals(h Head, b header.Block) error {
	purpose, id, err := t.signedMessage(h, b)
	if err != nil {
		return err
	}
	var signers []string
	for _, data := range h.Seals {
		seal, err := sign.ParseSeal(data)
		if err != nil {
			return errMalformed
		}
		keys, err := seal.Describe()
		if err != nil {
			return errMalformed
		}
		// An invalid seal is skipped, so that a link outlasts a change of keys at a few of many producers.
		by := sign.AccountOf(keys)
		if slices.Contains(t.Signers, by) && !slices.Contains(signers, by) && seal.CheckBy(keys, purpose, t.Ledger, id) == nil {
			signers = append(signers, by)
		}
	}
	if int64(len(signers)) < max(t.Quorum, 1) {
		return errors.New("too few of the link's signers have signed it")
	}
	return nil
}

// signedMessage returns what the signers must have signed to publish a block.
func (t Terms) signedMessage(h Head, b header.Block) (sign.Purpose, object.Hash, error) {
	if (t.Quorum == 0) != (len(h.Statement) > 0) {
		return "", object.Hash{}, errors.New("other producers have published it")
	}
	if t.Quorum != 0 {
		return sign.PurposeVote, dd.BallotID(t.Branch, byte(simplex.Final), uint64(t.Epoch), h.Epoch, h.Round, b.ID), nil
	}
	st, err := dd.DecodeStatement(h.Statement)
	switch {
	case err != nil:
		err = errMalformed
	case st.Ledger != t.Ledger || st.Branch != t.Branch:
		err = errors.New("it was published for another branch")
	case Began(st) != t.Began:
		err = errors.New("the branch was rebased between that block and the link")
	case st.Epoch != uint64(t.Epoch):
		err = errors.New("other producers have published it")
	case st.Block != b.ID || st.Number != uint64(b.Number):
		err = errors.New("another block was published")
	}
	return sign.PurposeHead, object.Sum(object.KindHeadStatement, h.Statement), err
}

// DecodeRow reads a [Row]. The caller verifies its paths against the state of a proven block.
func DecodeRow(data []byte) (*Row, error) {
	r := new(Row)
	if wire.UnmarshalLimit(data, r, maxBytes) != nil || r.Number > header.MaxNumber {
		return nil, errMalformed
	}
	return r, nil
}

// ProveRow returns the encoded [Row] for a row of the state of a block, or for its absence.
func ProveRow(state *prolly.Map, ledger object.Hash, number uint64, contract, table string, pk []any) ([]byte, error) {
	key, err1 := wire.AppendKey(nil, append([]any{contract, table}, pk...)...)
	current, err2 := wire.AppendKey(nil, "aergo_contract", "current", contract)
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("the key of a row of %s.%s: %w", contract, table, err)
	}
	row, err1 := state.Prove(key)
	deployed, err2 := state.Prove(current)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	return EncodeRow(ledger, number, key, row, deployed)
}

// EncodeRow returns the encoded [Row] with two proofs.
func EncodeRow(ledger object.Hash, number uint64, key []byte, row, contract *prolly.Proof) ([]byte, error) {
	data, err := contract.Encode()
	if err != nil {
		return nil, err
	}
	return wire.Marshal(Row{Ledger: ledger, Number: number, Key: key, Row: *row, Contract: data})
}
