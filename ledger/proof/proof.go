package proof

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// MaxFileSize is the maximum size of a proof file.
const MaxFileSize = check.MaxFileSize

// maxChain is the maximum number of headers between the published head and the block of the proof.
const maxChain = 10_000

// ProofFile is the content of a full proof, encoded as canonical CBOR. The ledger id proves the
// first part, and each part proves the next one:
//
//	ledger id = hash of the genesis, which names the owner
//	the directory's chain, verified block by block from the genesis
//	a head statement, signed by the one who may produce the branch there; or the certificate of several
//	headers, each naming the next as a parent, from the published head down
//	under the last header: a row of its state, or a transaction and its receipt
//
// See docs/formats/proof.md.
type ProofFile struct {
	Version   uint64           `cbor:"1,keyasint"` // 1
	Genesis   []byte           `cbor:"2,keyasint"`
	Directory []dd.SealedBlock `cbor:"3,keyasint"`
	Branch    []byte           `cbor:"4,keyasint"` // descriptor, KindBranch
	Name      string           `cbor:"5,keyasint"` // local name of an unregistered branch
	Statement []byte           `cbor:"6,keyasint,omitempty"`
	Seal      []byte           `cbor:"7,keyasint,omitempty"` // signature of the statement
	Headers   [][]byte         `cbor:"8,keyasint"`

	// Rows proves a row: it has proofs of state entries by key. The first entry is the row. The
	// others are the contract in force, which names the columns.
	Rows []stateProof `cbor:"9,keyasint,omitempty"`
	// Transaction proves a transaction: it has the leaves of the transaction list and the receipt
	// list at one position.
	Transaction *listProof `cbor:"10,keyasint,omitempty"`

	Final *finality `cbor:"11,keyasint,omitempty"` // in place of Statement, if several producers make the blocks
}

type (
	stateProof check.StatePath
	listProof  check.CallProof
	finality   check.Finality
)

func stateProofs(paths []check.StatePath) []stateProof {
	return slicesx.Map(paths, func(p check.StatePath) stateProof { return stateProof(p) })
}

// readFull verifies a full proof with nothing but the file.
func (in *Proven) readFull(data []byte, ledgerID *objectstore.Hash) error {
	p := in.File
	if err := wire.UnmarshalVersion(data, p, MaxFileSize, check.ShortVersion); err != nil {
		return err
	}
	if p.Version != 1 || len(p.Headers) == 0 || len(p.Headers) > maxChain || len(p.Directory) == 0 || p.Statement == nil && p.Final == nil {
		return fmt.Errorf("it has an unknown version, or is incomplete")
	}
	g, id, err := dd.DecodeGenesis(p.Genesis)
	if err != nil {
		return err
	}
	if err := check.OfLedger(id, ledgerID); err != nil {
		return err
	}
	states := map[objectstore.Hash]dd.State{}
	state, err := dd.DirectoryOf(p.Genesis, p.Directory, func(s dd.State) { states[s.Block().ID] = s })
	if err != nil {
		return err
	}
	at := func(block objectstore.Hash) (dd.State, error) {
		s, ok := states[block]
		if !ok {
			return s, fmt.Errorf("it names directory block %s, which is not part of the directory", block.Short())
		}
		return s, nil
	}
	if err := in.verifyHeaders(g, state, at); err != nil {
		return err
	}
	b := in.head.Block
	if err := ledger.CheckEngineIn(states, b.Header); err != nil {
		return fmt.Errorf("its block: %w", err)
	}
	switch {
	case p.Transaction != nil && len(p.Rows) == 0 && b.Ledger == id:
		return in.verifyTransaction(at)
	case p.Transaction == nil && len(p.Rows) > 0:
		return in.verifyRow(b, &in.content)
	}
	return fmt.Errorf("it proves neither a row nor a transaction")
}

// verifyHeaders checks who has published the first header, and the headers below it.
func (in *Proven) verifyHeaders(g dd.Genesis, state dd.State, at check.StateAt) (err error) {
	p := in.File
	signed := check.SignedHead{Header: p.Headers[0], Statement: p.Statement, Seal: p.Seal, Final: (*check.Finality)(p.Final)}
	if signed.Local, err = in.Local(); err != nil {
		return err
	}
	if in.head, err = signed.Verify(state, at); err != nil {
		return err
	}
	if in.head.BranchID != objectstore.Sum(objectstore.KindBranch, p.Branch) {
		return errors.New("its head belongs to another branch")
	}
	if err := p.descend(in.head); err != nil {
		return err
	}
	return in.head.Arrive(g, in.noteGivenKeys)
}

// descend follows the headers below the head.
func (f *ProofFile) descend(h *check.Head) error {
	for _, data := range f.Headers[1:] {
		if err := h.Descend(check.Step{Header: data}); err != nil {
			return err
		}
		if h.Merged() {
			return fmt.Errorf("block %s is not the first parent of the header before it", h.Block.ID.Short())
		}
	}
	return nil
}

// verifyRow checks the row, and the contract that names its columns.
func (in *Proven) verifyRow(b branch.Block, rep *Report) error {
	p, used := in.File, 0
	get := func(key []byte) ([]byte, bool, error) {
		for i, s := range p.Rows {
			if !bytes.Equal(s.Key, key) {
				continue
			}
			used = max(used, i+1)
			proof, err := prolly.DecodeProof(s.Proof)
			if err != nil {
				return nil, false, err
			}
			in.paths = append(in.paths, proof)
			return proof.Verify(b.State, key)
		}
		return nil, false, fmt.Errorf("a part that is needed to read the row is not proven")
	}
	key := p.Rows[0].Key
	value, present, err := get(key)
	if err != nil {
		return err
	}
	if rep.Contract, rep.Table, rep.Key, err = sqlcontract.RowKey(key); err != nil {
		return err
	}
	rep.Kind = "absent"
	c, err := cmp.Or(in.engine, sqlcontract.NewEngine(nil)).ContractIn(get, rep.Contract)
	if err != nil && b.Engine > sqlcontract.MaxEngine { // its contracts may have a later dialect
		return fault.Unknown("engine", b.Engine)
	} else if err != nil {
		return err
	}
	if in.contract = c; used != len(p.Rows) {
		return fmt.Errorf("it has parts that are not needed to read the row")
	}
	t := c.TableStoredAs(rep.Table)
	if t == nil || len(t.Key) != len(rep.Key) {
		return fmt.Errorf("contract %s has no table %s with this key", rep.Contract, rep.Table)
	}
	for i, v := range rep.Key { // or else the absence of the text '12.50' would pass for that of the number
		if cell, err := t.KeyCell(i, v); err != nil || !sqlcontract.SameCell(cell, v) {
			return fmt.Errorf("no row of %s.%s could have this key", rep.Contract, t.Name)
		}
	}
	if !present && t.KeyHasForms() {
		return rowproof.UnprovableAbsence(rep.Contract, t.Name)
	}
	rep.Table, rep.Columns = t.Name, ledger.ColumnsOf(t)
	if present {
		rep.Kind = "row"
		rep.Row, err = ledger.Cells(t, rep.Key, value)
	}
	return err
}

// verifyTransaction checks a transaction and its receipt against the header of their block.
func (in *Proven) verifyTransaction(at check.StateAt) error {
	then, err := at(in.head.Block.Directory)
	if err != nil {
		return err
	}
	tx, receipt, err := in.File.Transaction.under(in.head.Block, in.head.State.Had)
	if err != nil {
		return err
	}
	c := check.Call{ID: tx.ID(), Header: txformat.Header(tx.Header()), Args: tx.Arguments(), Keys: tx.Keys(), Receipt: txformat.Receipt(receipt)}
	if err := in.head.CheckCaller(then, c, tx.Raw().Seal); err != nil {
		return err
	}
	in.content = callReport(c)
	return in.noteGivenKeys("the signer", c.Account, c.Keys)
}

// noteGivenKeys adds a notice if the keys in descriptor do not follow from an account's first keys by changes that the account has signed.
// Admins can replace lost keys, and so they can give an account keys of their own.
func (in *Proven) noteGivenKeys(who string, account objectstore.Account, descriptor []byte) error {
	if descriptor == nil { // its first keys
		return nil
	}
	var admin objectstore.Account
	var number uint64
	for _, sealed := range in.File.Directory {
		b, err := dd.DecodeBlock(sealed.Data)
		if err != nil {
			return err
		}
		for _, data := range b.Operations {
			op, change, err := dd.DecodeOperation(data)
			if err != nil {
				return err
			}
			if c, ok := change.(dd.Import); ok && c.HasKeysOf(account) {
				in.head.Note("", "the owner imported keys of %s from format 0: the proof does not show who holds them", who)
				return nil
			}
			set, _ := change.(dd.SetKeys)
			if revoked, ok := change.(dd.RevokeKey); ok {
				set = dd.SetKeys{Account: revoked.Account, Descriptor: revoked.Keys}
			}
			if set.Account != account || len(set.Descriptor) == 0 {
				continue
			}
			if op.Account != account {
				admin, number = op.Account, b.Number
			}
			if admin != "" && bytes.Equal(set.Descriptor, descriptor) {
				in.head.Note("", "the admin %s replaced the keys of %s in directory block %d: the proof does not show who holds the new keys", admin, who, number)
				return nil
			}
		}
	}
	return nil
}

// under checks that the lists of a block have the transaction and its receipt. had tells whether an
// account had these keys.
func (l *listProof) under(b branch.Block, had func(objectstore.Account, []byte) (bool, error)) (tx sqlcontract.VerifiedTransaction, receipt sqlcontract.Receipt, err error) {
	included, err := (*check.CallProof)(l).Included(b)
	if err != nil {
		return tx, receipt, err
	}
	tx, err = sqlcontract.NewVerifier(b.Ledger).Had(had).Verify(l.transaction())
	return tx, sqlcontract.Receipt(included), err
}

func (l *listProof) transaction() sqlcontract.Transaction {
	return sqlcontract.Transaction{Data: l.Leaf, Seal: l.Seal, Blind: l.Blind, Arguments: l.Arguments}
}
