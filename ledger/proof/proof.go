package proof

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/format0"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MaxFileSize is the maximum size of a proof file. MaxProof is enough for the rows of engine 1.
const (
	MaxFileSize = 40 << 20
	MaxProof    = 16 << 20
)

// maxChain is the maximum number of headers between the published head and the block of the proof.
const maxChain = 10_000

// ProofFile is the content of a proof file, encoded as canonical CBOR. The ledger id proves the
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

type stateProof struct {
	_     struct{} `cbor:",toarray"`
	Key   []byte
	Proof []byte
}

type listProof struct {
	_         struct{} `cbor:",toarray"`
	Position  uint64
	Leaf      []byte // hashed part of the transaction
	Seal      []byte // signatures of the transaction
	Blind     []byte // blind of the arguments, needed to verify them; empty if erased
	Arguments []byte
	Path      []objectstore.Hash
	Receipt   []byte
	Said      []byte             // readable part of the receipt; empty if erased
	Answer    []objectstore.Hash // path of the receipt in its list
}

// HeadWord is the head statement that the producer of a branch has signed, or the certificate that several producers have signed.
type HeadWord struct {
	Statement   dd.Statement
	Seal        []byte
	Certificate []byte
	Branch      branch.Record
}

// RowProof proves, under a published head, that a block has a row, or that it does not have the
// row.
func RowProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash, contract, table string, pk []any) ([]byte, error) {
	p, b, err := newProof(r, w, at)
	if err != nil {
		return nil, err
	}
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
		p.Rows = append(p.Rows, stateProof{Key: k, Proof: data})
		return state.Get(k)
	}
	c, err := r.Engine().ContractIn(state.Get, contract)
	if err != nil {
		return nil, err
	}
	t := c.Table(table)
	if t == nil {
		return nil, ledger.NoTable(c, table)
	}
	if len(t.Key) != len(pk) {
		return nil, fault.New(fault.NoSuchEntry, "Give a value for each, in this order: "+strings.Join(t.KeyNames(), ", "), "the key of %s.%s has %d columns, not %d", contract, table, len(t.Key), len(pk))
	}
	pk = slices.Clone(pk)
	for i := range pk {
		if pk[i], err = t.KeyCell(i, pk[i]); err != nil {
			return nil, err
		}
	}
	if pk, err = r.StoredKey(b.State, contract, t, pk); err != nil {
		return nil, err
	}
	row, err := wire.AppendKey(nil, append([]any{contract, t.StoredAs()}, pk...)...)
	if err != nil {
		return nil, fmt.Errorf("the key of a row of %s.%s: %w", contract, table, err)
	}
	if _, present, err := prove(row); err != nil {
		return nil, err
	} else if !present && t.KeyHasForms() {
		return nil, unprovableAbsence(contract, t)
	}
	if _, err := r.Engine().ContractIn(prove, contract); err != nil {
		return nil, err
	}
	return wire.Marshal(p)
}

func unprovableAbsence(contract string, t *sqlcontract.Table) error {
	return fault.New(fault.NoSuchEntry, "Give a DECIMAL key a scale, such as DECIMAL(12,2).",
		"%s.%s has no row with this key, and that cannot be proven, because equal keys of its type have several forms, such as 1.5 and 1.50", contract, t.Name)
}

// TransactionProof proves the transaction at a position of a block, and its receipt.
func TransactionProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash, position int) ([]byte, error) {
	p, b, err := newProof(r, w, at)
	if err != nil {
		return nil, err
	}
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
	l := &listProof{Position: uint64(position), Leaf: tx.Data, Seal: tx.Seal, Blind: tx.Blind, Arguments: tx.Arguments, Receipt: receipts[position].Data, Said: receipts[position].Beside}
	if l.Path, err = objectstore.ProveLeaf(txs, position); err != nil {
		return nil, err
	}
	if l.Answer, err = objectstore.ProveLeaf(receipts, position); err != nil {
		return nil, err
	}
	p.Transaction = l
	return wire.Marshal(p)
}

// newProof makes the part that all proofs have: from the ledger id to the block.
func newProof(r *ledger.Ledger, w HeadWord, at objectstore.Hash) (*ProofFile, branch.Block, error) {
	fail := func(err error) (*ProofFile, branch.Block, error) { return nil, branch.Block{}, err }
	p := &ProofFile{Version: 1, Name: string(w.Branch.Name), Seal: w.Seal}
	head, directory := w.Statement.Block, w.Statement.Directory
	var err error
	if w.Certificate != nil {
		if head, err = addFinal(r, p, w.Certificate); err != nil {
			return fail(err)
		}
		state, err := r.DD().Head()
		if err != nil {
			return fail(err)
		}
		directory = state.Block().ID
	} else if p.Statement, err = w.Statement.Encode(); err != nil {
		return fail(err)
	}
	if p.Branch, err = (branch.Descriptor{Version: 1, Ledger: r.ID(), Creator: w.Branch.Creator, Salt: w.Branch.Salt}).Encode(); err != nil {
		return fail(err)
	}
	g, err := r.DD().Genesis()
	if err != nil {
		return fail(err)
	}
	if p.Genesis, err = g.Encode(); err != nil {
		return fail(err)
	}
	if p.Directory, err = dd.ChainTo(r.DD(), directory); err != nil {
		return fail(err)
	}
	b, err := addHeaders(r, p, head, at)
	return p, b, err
}

// addHeaders adds the headers on the line of head, from head back to the block at.
func addHeaders(r *ledger.Ledger, p *ProofFile, head, at objectstore.Hash) (branch.Block, error) {
	for {
		b, err := r.History().Read(head)
		if err != nil {
			return b, err
		}
		data, err := b.Header.Encode()
		if err != nil {
			return b, err
		}
		p.Headers = append(p.Headers, data)
		if head == at {
			return b, nil
		}
		if len(p.Headers) == maxChain {
			return b, fault.New(fault.NotForThisBranch, "Make the proof on a registered branch that ends at the block; the proof then names that branch: aergo branch NAME "+at.Short()+" && aergo branch --register NAME && aergo switch NAME", "block %s is more than %d blocks older than the head of the branch, which is too far back for a proof", at.Short(), maxChain)
		}
		head = ledger.ParentOf(b)
	}
}

// Verify verifies a proof file and reports what it proves. ledger is the expected ledger id. If it
// is nil, Verify uses the id in the file, and the caller must compare the id in the report with one
// from a trusted source.
func Verify(data []byte, ledger *objectstore.Hash) (Report, error) {
	return Judge(data, Options{Ledger: ledger})
}

func verifyProof(data []byte, ledger *objectstore.Hash) (Report, Proven, error) {
	var rep Report
	in := Proven{File: &ProofFile{}}
	err := format0.Or(data, in.read(data, ledger, &rep))
	return rep, in, err
}

// read verifies a proof with nothing but the proof file.
func (in *Proven) read(data []byte, ledgerID *objectstore.Hash, rep *Report) error {
	p := in.File
	if err := wire.UnmarshalVersion1(data, p, MaxFileSize); err != nil {
		return err
	}
	if p.Version != 1 || len(p.Headers) == 0 || len(p.Headers) > maxChain || len(p.Directory) == 0 {
		return fmt.Errorf("it has an unknown version, or is incomplete")
	}
	g, id, err := dd.DecodeGenesis(p.Genesis)
	if err != nil {
		return err
	}
	if ledgerID != nil && *ledgerID != id {
		return fmt.Errorf("it belongs to ledger %s, not to %s", id, *ledgerID)
	}
	states := map[objectstore.Hash]dd.State{}
	in.state, err = dd.DirectoryOf(p.Genesis, p.Directory, func(s dd.State) { states[s.Block().ID] = s })
	if err != nil {
		return err
	}
	b, err := in.published(states, rep)
	if err != nil {
		return err
	}
	rep.Ledger, rep.Block, rep.Number, rep.Time = id, b.ID, uint64(b.Number), time.UnixMilli(b.Time).UTC()
	if g.Origin != nil {
		rep.Origin, rep.FromOrigin = g.Origin.Ledger, b.ID == g.Origin.Block
	}
	if b.Ledger != id && !rep.FromOrigin {
		return fmt.Errorf("its block belongs to ledger %s", b.Ledger.Short())
	}
	if err := ledger.CheckEngineIn(states, b.Header); err != nil {
		return fmt.Errorf("its block: %w", err)
	}
	switch {
	case p.Transaction != nil && len(p.Rows) == 0 && b.Ledger == id:
		at, ok := states[b.Directory]
		if !ok {
			return fmt.Errorf("its block names directory block %s, which is not part of the directory", b.Directory.Short())
		}
		return in.verifyTransaction(at, b, rep)
	case p.Transaction == nil && len(p.Rows) > 0:
		return in.verifyRow(b, rep)
	}
	return fmt.Errorf("it proves neither a row nor a transaction")
}

// published checks who has published the first header, and the headers below it.
func (in *Proven) published(states map[objectstore.Hash]dd.State, rep *Report) (branch.Block, error) {
	p, state := in.File, in.state
	d, err := branch.DecodeDescriptor(p.Branch)
	if err != nil {
		return branch.Block{}, err
	}
	if p.Final != nil {
		err = in.final(d, states, rep)
	} else {
		err = in.stated(d, rep)
	}
	if err != nil {
		return branch.Block{}, err
	}
	rep.Branch = p.Name
	if known, ok, err := state.Branch(in.Statement.Branch); err != nil {
		return branch.Block{}, err
	} else if ok {
		rep.Branch = string(known.Name)
	} else {
		rep.notice("", "branch %s is not registered, so nobody has signed its name: any writer can make such a branch, and give it any name", p.Name)
	}
	if err := in.Line(); err != nil {
		return branch.Block{}, err
	}
	b := in.headers[len(in.headers)-1]
	rep.Producer = cmp.Or(rep.Producer, b.Producer)
	for i, account := range append([]objectstore.Account{rep.Producer}, rep.Quorum...) {
		now, _, err := state.Keys(account)
		if err == nil && (i == 0 || account != rep.Producer) {
			err = in.noteGivenKeys("the producer "+string(account), account, now.Descriptor, rep)
		}
		if err != nil {
			return branch.Block{}, err
		}
	}
	return b, nil
}

// stated checks the head statement.
func (in *Proven) stated(d branch.Descriptor, rep *Report) error {
	p := in.File
	st, err := dd.DecodeStatement(p.Statement)
	if err != nil {
		return err
	}
	if err := dd.VerifyStatement(in.state, st, p.Seal, dd.Question{Name: p.Name, Creator: d.Creator, Salt: d.Salt}); err != nil {
		return err
	}
	in.Statement = st
	rep.BranchID, rep.Published, rep.Statement, rep.Producer = st.Branch, st.Block, st.Sequence, st.Producer
	rep.Signed, rep.Expires = time.UnixMilli(st.Time).UTC(), time.UnixMilli(st.Expiry).UTC()
	return nil
}

// Line checks that the headers follow the first-parent line of the published head.
func (in *Proven) Line() error {
	want := in.Statement.Block
	for i, data := range in.File.Headers {
		b, err := branch.DecodeBlock(data)
		if err != nil {
			return err
		}
		if i == 0 && uint64(b.Number) != in.Statement.Number {
			return fmt.Errorf("by the head statement block %s has number %d, but its number is %d", b.ID.Short(), in.Statement.Number, b.Number)
		}
		if b.ID != want {
			return fmt.Errorf("header %d, block %s, is not the first parent of the header before it", i, b.ID.Short())
		}
		want = ledger.ParentOf(b)
		in.headers = append(in.headers, b)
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
	if err != nil && b.Engine > sqlcontract.LatestEngine { // its contracts may have a later dialect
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
		return unprovableAbsence(rep.Contract, t)
	}
	rep.Table, rep.Columns = t.Name, ledger.ColumnsOf(t)
	if present {
		rep.Kind = "row"
		rep.Row, err = ledger.Cells(t, rep.Key, value)
	}
	return err
}

// verifyTransaction checks a transaction and its receipt against the header of their block. at is the state of
// the directory that the block names: the keys of that time must have signed the transaction.
func (in *Proven) verifyTransaction(at dd.State, b branch.Block, rep *Report) error {
	tx, receipt, err := in.File.Transaction.under(b, in.state.Had)
	if err != nil {
		return err
	}
	if (ledger.Body{Header: tx.Header()}).Imported() {
		rep.notice("", "the transaction was imported from format 0: the ledger's owner has signed it, not its account")
	} else if receipt.Status != sqlcontract.StatusExcluded {
		if err := ledger.MaySign(at, tx.Header().Account, tx.Keys()); err != nil {
			return err
		}
	}
	rep.Kind, rep.Transaction, rep.Receipt = "transaction", tx.ID(), &receipt
	rep.Account = tx.Header().Account
	rep.Call = ledger.Body{Header: tx.Header(), Args: tx.Arguments()}.Text(nil)
	return in.noteGivenKeys("the signer", rep.Account, tx.Keys(), rep)
}

// noteGivenKeys adds a notice if the keys in descriptor do not follow from an account's first keys by changes that the account has signed.
// Admins can replace lost keys, and so they can give an account keys of their own.
func (in *Proven) noteGivenKeys(who string, account objectstore.Account, descriptor []byte, rep *Report) error {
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
				rep.notice("", "the owner imported keys of %s from format 0: the proof does not show who holds them", who)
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
				rep.notice("", "the admin %s replaced the keys of %s in directory block %d: the proof does not show who holds the new keys", admin, who, number)
				return nil
			}
		}
	}
	return nil
}

// under checks that the lists of a block have the transaction and its receipt. had tells whether an
// account had these keys.
func (l *listProof) under(b branch.Block, had func(objectstore.Account, []byte) (bool, error)) (tx sqlcontract.VerifiedTransaction, receipt sqlcontract.Receipt, err error) {
	if err := objectstore.VerifyLeaf(b.Transactions.Root, l.Leaf, l.Position, b.Transactions.Count, l.Path); err != nil {
		return tx, receipt, fmt.Errorf("the transaction: %w", err)
	}
	if err := objectstore.VerifyLeaf(b.Receipts.Root, l.Receipt, l.Position, b.Receipts.Count, l.Answer); err != nil {
		return tx, receipt, fmt.Errorf("the receipt: %w", err)
	}
	if receipt, err = sqlcontract.DecodeReceipt(objectstore.Leaf{Data: l.Receipt, Beside: l.Said}); err != nil {
		return tx, receipt, err
	}
	if tx, err = sqlcontract.NewVerifier(b.Ledger).Had(had).Verify(sqlcontract.Transaction{Data: l.Leaf, Seal: l.Seal, Blind: l.Blind, Arguments: l.Arguments}); err != nil {
		return tx, receipt, err
	}
	if receipt.Transaction != tx.ID() {
		return tx, receipt, fmt.Errorf("the receipt is for another transaction")
	}
	return tx, receipt, nil
}

// Report has the facts that a verified proof shows.
type Report struct {
	Kind      string // "row", "absent", "transaction"
	Ledger    objectstore.Hash
	Branch    string // name in the directory, or the local name of an unregistered branch
	BranchID  objectstore.Hash
	Block     objectstore.Hash
	Number    uint64
	Time      time.Time
	Published objectstore.Hash // the head that the producer has published, or the final block
	Producer  objectstore.Account

	// of a branch with one producer
	Statement uint64    // sequence of the head statement
	Signed    time.Time // when the producer signed the statement
	Expires   time.Time // when the statement expires; then ask for a newer proof

	// of a branch with several producers
	Producers []objectstore.Account
	Quorum    []objectstore.Account // the producers who signed that the block Published is final

	// Directory, with its number and time, is the newest directory block with which the proof was
	// judged. Later revocations are not known.
	Directory       objectstore.Hash
	DirectoryNumber uint64
	DirectoryTime   time.Time
	Expired         bool            // the statement has expired at Options.Now
	Notices         []ledger.Notice // unusual findings, and checks that were not possible

	// Origin is the ledger of which this ledger is a private branch, or zero. FromOrigin is set if
	// the block is the last block of the origin. Then this ledger confirms the block, but the proof
	// has no confirmation by the origin.
	Origin     objectstore.Hash
	FromOrigin bool

	// of a row, or of its absence
	Contract string
	Table    string
	Key      []any
	Columns  []string
	Row      []any

	// of a transaction
	Transaction objectstore.Hash
	Account     objectstore.Account // the signer of the transaction
	Call        string
	Receipt     *sqlcontract.Receipt
}
