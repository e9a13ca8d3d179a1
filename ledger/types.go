package ledger

import (
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Branch is a branch as `aergo branch` shows it.
type Branch struct {
	Name       string
	ID         objectstore.Hash
	Head       objectstore.Hash // id of the head block
	From       objectstore.Hash // the block at which the branch began
	Number     uint64           // of the head
	Time       time.Time        // of the head
	Creator    objectstore.Account
	Current    bool
	Registered bool        // in the directory; otherwise the name is local
	Deleted    bool        // in the directory; the branch takes no new blocks
	Scratch    bool        // calls on this branch can never be merged or published
	LocalOnly  bool        // see branch.Record.LocalOnly
	Protection *Protection // nil if the branch is not protected
	Policy     string      // kind of merge: "automatic", "consistent", or "" if each merge chooses
	Price      *dd.Price   // nil if transactions are free
	Offer      uint64      // the price to which a signer on this branch agrees, see dd.State.Offer

	RequiresReview bool // the branch is protected, and its producer takes only reviewed merges
}

// Tag is a signed, immutable name for a block, kept in the directory.
type Tag struct {
	Name    string
	Block   objectstore.Hash
	Tagger  objectstore.Account
	Message string
	Time    time.Time
}

// RowDiff is one row that differs. Old and New have a value for each of Columns (key columns
// first), or are nil if the row does not exist on that side. If a MIGRATION changed the table in
// between, Columns has the columns of both sides, and a value is nil if the version of its side
// lacks the column. If the MIGRATION changed the columns of the key, there are two RowDiffs: the
// deleted row and the new row.
type RowDiff struct {
	Contract  string
	Table     string
	Key       []any    // primary key values
	Columns   []string // names; the first len(Key) are the key columns
	Old       []any    // nil if there is no row; only the key if the other values were erased
	New       []any
	Internal  bool   // the row belongs to the statistics, a full-text index or the layout of the files of a plain database
	Position  string // the column with the position of a line of a tracked table file, or ""
	FirstCell any    // names a changed line of such a file that has no key; otherwise nil

	converted []string     // the columns whose number is only stored in another form, see Differs
	former    *formerNames // see NamedAsBefore
}

// Entry is one block in a log.
type Entry struct {
	ID           objectstore.Hash
	Parents      []objectstore.Hash
	Number       uint64
	Time         time.Time
	Producer     objectstore.Account
	Branch       string   // name of the branch on which the block was made, or the beginning of the branch id
	Refs         []string // branches and tags that point at the block
	Calls        []CallSummary
	Transactions int
	Shallow      bool             // only the header is here: Calls is empty
	Origin       objectstore.Hash // ledger of the block if it belongs to an origin; otherwise zero
	Message      string           // see Ledger.Message
}

// CallSummary is a transaction in one line.
type CallSummary struct {
	Transaction objectstore.Hash
	Text        string // "shop.sell(sku=tea, n=8)"
	Account     objectstore.Account
	Status      sqlcontract.Status
	Code        string              // of the error, if the transaction failed
	Reason      string              // the error in words, if the transaction failed
	Gas         uint64              // from the receipt
	Changed     uint64              // number of changed rows, from the receipt
	Message     string              // the signer's explanation, or ""
	Proposed    bool                // see sqlcontract.Header.ProposedTo
	SignedBy    objectstore.Account // the admin who has signed for Account, if the team holds that and a block has the transaction
	Restated    bool                // it is excluded, but another transaction has brought its change; see sqlcontract.Original
	InPart      bool                // it is restated, but some or all of its values may not have arrived
	IsAction    bool                // it calls a hand-written action, and is no SQL, import, deploy or other work on ordinary tables

	IsLost           bool // it is excluded, its change has not arrived in another way, and nobody has chosen to leave it out
	IsOfEarlierMerge bool // it is excluded only because it is the result of an earlier merge, whose work is merged separately
}

// BlockInfo is a block with all its transactions.
type BlockInfo struct {
	Entry
	State, TransactionsRoot, ReceiptsRoot, ChangesRoot objectstore.Hash
	Directory                                          objectstore.Hash
	Engine                                             uint64
	Rows                                               uint64 // number of changed rows
	Merge                                              *Merged

	Schema []sqlcontract.SchemaChange // what the block has changed in contracts and plain databases
}

// TransactionInfo is a transaction with its receipt, from the block that executed it last.
type TransactionInfo struct {
	ID       objectstore.Hash
	Text     string // "shop.sell(sku=tea, n=8)"
	Kind     string // call, deploy, patch
	Contract string
	Action   string
	Args     map[string]any // nil if erased
	Account  objectstore.Account
	Created  time.Time
	Expiry   time.Time
	GasLimit uint64
	Message  string // the signer's explanation, or ""
	// Provenance is the transaction of a private branch that this transaction repeats, or zero.
	// Only the signer claims this; nobody can check it.
	Provenance objectstore.Hash
	Origin     objectstore.Hash   // the origin for which it was signed; zero for this ledger
	Blocks     []objectstore.Hash // all blocks of this repository that list the transaction
	Branches   []string           // names of the branches that have one of these blocks
	Block      objectstore.Hash   // the block of Receipt and Changes
	Number     uint64             // of Block
	Position   int                // in Block, from 0
	Receipt    sqlcontract.Receipt
	Changes    []RowDiff
	SignedBy   objectstore.Account // the admin who has signed for Account, if the team holds that
}

// ContractInfo is one deployed contract.
type ContractInfo struct {
	Name    string
	Version int
	Owner   objectstore.Account
	Author  objectstore.Account // author of this version
	Created time.Time
	Code    objectstore.Hash
	Origin  string // location of the source, as stated by its author: the address of a commit
	Current bool
}

// Merged is the result of a merge, as its merge record has it.
type Merged struct {
	Kind     string // "up to date", "fast-forward", "automatic", "consistent"
	Block    objectstore.Hash
	Source   objectstore.Hash
	Target   objectstore.Hash // head before the merge
	Bases    []objectstore.Hash
	Verdicts []Verdict
	Included int
	Excluded int
	Approved []objectstore.Account // accounts whose approvals count, if the branch requires approvals

	// Patch and Chosen are set for a recorded merge by cell: its patch, and the choices for its
	// conflicts. The producer of the block signed them.
	Patch  objectstore.Hash // id of the transaction
	Chosen []Chosen
}

// Add adds a verdict and counts it.
func (m *Merged) Add(v Verdict) {
	m.Verdicts = append(m.Verdicts, v)
	if v.Included {
		m.Included++
	} else {
		m.Excluded++
	}
}

// Chosen is the producer's choice for one conflict of a consistent merge.
type Chosen struct {
	Contract, Table string
	Key             []any
	Column          string // "" for the whole row
	Take            merge.Side
	Value           any // only with merge.Value
}

// Verdict is the decision of a merge about one transaction.
type Verdict struct {
	CallSummary
	Included  bool
	Restated  bool             // its change has arrived in a transaction that the merging account has signed
	Adopted   bool             // it is restated only because the target does not admit its signer; not set for a recorded merge
	Different bool             // included with another effect than on the source, see merge.Unlike; for a recorded merge, CompareMerge sets it
	NoEffect  bool             // included, but it changes no row here, although it did on the source; set like Different
	From      objectstore.Hash // the source block of the transaction
	Changes   []RowDiff

	IsNeedless   bool // see merge.Outcome.IsNeedless; not set for a recorded merge
	DeletesTwice bool // see merge.Outcome.DeletesTwice; not set for a recorded merge
}
