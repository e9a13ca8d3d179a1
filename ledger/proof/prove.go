package proof

import (
	"cmp"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HeadWord is the head statement that the producer of a branch has signed, or the certificate that several producers have signed.
type HeadWord struct {
	Statement   dd.Statement
	Seal        []byte
	Certificate []byte
	Branch      branch.Record

	// Short asks for a short proof. A head that was signed under engine 1 still gets a full one.
	Short bool
	// Link adds what Split needs to the short proof of a row.
	Link bool
	// Unpublished is a block of engine 2 whose own seal replaces the statement in a short proof, or zero.
	Unpublished objectstore.Hash
}

// signed returns the parts of a proof that show who has signed the head, and that head.
func (w HeadWord) signed(r *ledger.Ledger) (s check.SignedHead, head branch.Block, err error) {
	id := cmp.Or(w.Unpublished, w.Statement.Block)
	switch {
	case w.Certificate != nil:
		if s.Final, err = finalityOf(r, w.Certificate); err == nil {
			id = objectstore.Hash(s.Final.Certificate.Block)
		}
	case !w.Unpublished.IsZero():
		s.Seal, err = r.Store().Seal(id)
	default:
		s.Seal = w.Seal
		s.Statement, err = w.Statement.Encode()
	}
	if err == nil {
		head, s.Header, err = readHeader(r, id)
	}
	return s, head, err
}

// finalityOf completes a certificate with the headers that determine its validators.
func finalityOf(r *ledger.Ledger, certificate []byte) (*check.Finality, error) {
	x, err := quorum.DecodeCertificate(certificate)
	if err != nil {
		return nil, err
	}
	b, err := r.History().Read(objectstore.Hash(x.Block))
	if err != nil {
		return nil, err
	}
	by, err := validatorset.ForBlock(r, b)
	if err != nil {
		return nil, err
	}
	f := &check.Finality{Since: by.Since(), Certificate: x}
	for len(f.Parents) < 2 && b.Together(b.Branch) {
		var data []byte
		if b, data, err = readHeader(r, b.Parents[0]); err != nil {
			return nil, err
		}
		f.Parents = append(f.Parents, data)
	}
	return f, nil
}

func readHeader(r *ledger.Ledger, id objectstore.Hash) (branch.Block, []byte, error) {
	b, err := r.History().Read(id)
	if err != nil {
		return b, nil, err
	}
	data, err := b.Header.Encode()
	return b, data, err
}

// RowProof proves, under a signed head, that a block has a row, or that it does not have the row. If read rules restrict the
// ledger's reader, it proves only the visible cells of a visible row.
func RowProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash, contract, table string, pk []any) ([]byte, error) {
	if p, err := newShortProver(r, w, at); err != nil {
		return nil, err
	} else if p != nil && p.access != nil {
		return p.redactedRow(contract, table, pk)
	} else if p != nil && w.Link {
		return p.linkRow(contract, table, pk)
	} else if p != nil {
		return p.row(contract, table, pk)
	}
	return fullProof(r, w, at, func(f *ProofFile, b branch.Block) error {
		paths, err := rowPaths(r, b, contract, table, pk)
		f.Rows = stateProofs(paths)
		return err
	})
}

// rowPaths proves a row, and the source of the contract that names its columns.
func rowPaths(r *ledger.Ledger, b branch.Block, contract, table string, pk []any) (paths []check.StatePath, err error) {
	state := prolly.Load(r.Nodes(), b.State)
	prove := func(k []byte) ([]byte, bool, error) {
		proof, err := state.Prove(k)
		if err != nil {
			return nil, false, err
		}
		data, err := proof.Encode()
		if err != nil {
			return nil, false, err
		}
		paths = append(paths, check.StatePath{Key: k, Proof: data})
		return state.Get(k)
	}
	key, t, err := rowKey(r, b, contract, table, pk)
	if err != nil {
		return nil, err
	}
	if _, present, err := prove(key); err != nil {
		return nil, err
	} else if !present && t.KeyHasForms() {
		return nil, rowproof.UnprovableAbsence(contract, t.Name)
	}
	_, err = r.Engine().ContractIn(prove, contract)
	return paths, err
}

// TransactionProof proves the transaction at a position of a block, and its receipt. In a short proof, the block may be any ancestor
// of the head.
func TransactionProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash, position int) ([]byte, error) {
	if p, err := newShortProver(r, w, at); err != nil {
		return nil, err
	} else if p != nil {
		return p.call(position)
	}
	return fullProof(r, w, at, func(f *ProofFile, b branch.Block) error {
		call, err := callProof(r, b, position)
		f.Transaction = (*listProof)(call)
		return err
	})
}

func callProof(r *ledger.Ledger, b branch.Block, position int) (*check.CallProof, error) {
	txs, err := r.History().Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return nil, err
	}
	receipts, err := r.History().Leaves(b, objectstore.KindReceiptList)
	if err != nil {
		return nil, err
	}
	tx, err := sqlcontract.FromLeaf(txs[position])
	if err != nil {
		return nil, err
	}
	p := &check.CallProof{Position: uint64(position), Leaf: tx.Data, Seal: tx.Seal, Blind: tx.Blind, Arguments: tx.Arguments, Receipt: receipts[position].Data, Said: receipts[position].Beside}
	if p.Path, err = objectstore.ProveLeaf(txs, position); err != nil {
		return nil, err
	}
	p.Answer, err = objectstore.ProveLeaf(receipts, position)
	return p, err
}

// fullProof makes a proof of version 1. fill adds what it proves about the block at.
func fullProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash, fill func(*ProofFile, branch.Block) error) ([]byte, error) {
	if err := r.CheckUnrestricted("get a full proof"); err != nil {
		return nil, err
	}
	signed, b, err := w.signed(r)
	if err != nil {
		return nil, err
	}
	f := &ProofFile{Version: 1, Name: string(w.Branch.Name), Statement: signed.Statement, Seal: signed.Seal, Final: (*finality)(signed.Final), Headers: [][]byte{signed.Header}}
	if f.Branch, err = (branch.Descriptor{Version: 1, Ledger: r.ID(), Creator: w.Branch.Creator, Salt: w.Branch.Salt}).Encode(); err != nil {
		return nil, err
	}
	if err := f.addDirectory(r.DD(), w.Statement.Directory); err != nil {
		return nil, err
	}
	var data []byte
	for b.ID != at {
		if len(f.Headers) == maxChain {
			return nil, tooOld(at, maxChain, "the head of the branch")
		}
		if b, data, err = readHeader(r, ledger.ParentOf(b)); err != nil {
			return nil, err
		}
		f.Headers = append(f.Headers, data)
	}
	if err := fill(f, b); err != nil {
		return nil, err
	}
	if data, err = wire.Marshal(f); err != nil {
		return nil, err
	}
	return issue(r, data)
}

// addDirectory adds the chain up to a block, or up to the newest one if that is zero.
func (f *ProofFile) addDirectory(d *dd.Directory, last objectstore.Hash) error {
	newest, err := d.Head()
	if err != nil {
		return err
	}
	g, err := d.Genesis()
	if err != nil {
		return err
	}
	if f.Genesis, err = g.Encode(); err != nil {
		return err
	}
	f.Directory, err = dd.ChainTo(d, cmp.Or(last, newest.Block().ID))
	return err
}

func tooOld(block objectstore.Hash, limit int, than string) error {
	return fault.New(fault.NotForThisBranch, "Make the proof on a registered branch that ends at the block; the proof then names that branch: aergo branch NAME "+block.Short()+" && aergo branch --register NAME && aergo switch NAME",
		"block %s is more than %d blocks older than %s, which is too far back for a proof", block.Short(), limit, than)
}

// issue returns a new proof, unless a verifier would reject it, with this replica or without any.
func issue(r *ledger.Ledger, data []byte) ([]byte, error) {
	if len(data) > MaxFileSize {
		return nil, fault.New(fault.InvalidProof, "Short proofs leave out the directory. They are the default after: aergo migrate", "the proof would have %d bytes, but a verifier accepts at most %d", len(data), MaxFileSize)
	}
	id := r.ID()
	in, err := open(data, &id, r.Engine())
	if err != nil {
		return nil, notIssued(err)
	}
	if err := cmp.Or(in.head.JudgeByFile(nil, time.Time{}), in.judgeHere(r, time.Time{})); err != nil {
		return nil, err
	}
	return data, nil
}

func notIssued(err error) error {
	return fault.New(fault.InvalidProof, "aergo verify", "no proof was made, because a verifier would reject it: %w", err)
}
