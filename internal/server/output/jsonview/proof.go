package jsonview

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Proof is what a proof file proves.
type Proof struct {
	Kind        string   `json:"kind" doc:"row, absent, transaction, or consistency: published extends block"`
	Ledger      string   `json:"ledger"`
	LedgerKnown bool     `json:"ledger_known" doc:"always true, because a proof is checked only against a known ledger id"`
	Branch      string   `json:"branch"`
	BranchID    string   `json:"branch_id"`
	Block       string   `json:"block"`
	Number      uint64   `json:"number"`
	Time        string   `json:"time"`
	Producer    string   `json:"producer" doc:"account that produced the block"`
	Published   string   `json:"published" doc:"published head or final block on which the proof rests; either the proven block or a descendant"`
	Statement   uint64   `json:"statement,omitempty" doc:"number of the signed head statement (single producer only)"`
	Expires     string   `json:"expires,omitempty" doc:"time after which to ask for a newer proof (single producer only)"`
	Expired     bool     `json:"expired"`
	Producers   []string `json:"producers,omitempty" doc:"the validator set, if the branch has one"`
	SignedBy    []string `json:"signed_by,omitempty" doc:"validators that signed the block as final"`
	// Directory is the directory block whose rights were used for the verification.
	Directory       string         `json:"directory" doc:"directory block against which rights were checked"`
	DirectoryNumber uint64         `json:"directory_number"`
	DirectoryTime   string         `json:"directory_time"`
	Notices         []Notice       `json:"notices"`
	Origin          string         `json:"origin,omitempty"` // id of the origin, if the ledger is a private branch; the origin did not sign the proof
	Contract        string         `json:"contract,omitempty"`
	Table           string         `json:"table,omitempty"`
	Key             []any          `json:"key,omitempty" doc:"primary key of the row"`
	Row             map[string]any `json:"row,omitempty" doc:"the proven row; absent if the row does not exist"`
	Hidden          []string       `json:"hidden,omitempty" doc:"columns that the proof leaves out, because of read rules"`
	Values          []any          `json:"values,omitempty" doc:"values of the row, if the proof has no column names"`
	Transaction     string         `json:"transaction,omitempty"`
	Call            string         `json:"call,omitempty" doc:"human-readable form of the call"`
	Status          string         `json:"status,omitempty" doc:"ok, failed or excluded"`
	Code            string         `json:"code,omitempty"`
	Reason          string         `json:"reason,omitempty" doc:"error message if the status is not ok"`

	Version         int             `json:"version" doc:"1 for a full proof, 2 for a short one"`
	PublishedNumber uint64          `json:"published_number"`
	Unpublished     bool            `json:"unpublished,omitempty" doc:"the head has only its own signature, so its producer may undo it"`
	MergedInto      string          `json:"merged_into,omitempty" doc:"in place of branch: the transaction ran elsewhere, and this branch has merged its block"`
	Stamps          []stamp.Finding `json:"stamps,omitempty" doc:"by when the row, transaction or block existed"`
}

func ProofOf(p proof.Report) Proof {
	j := Proof{
		Kind: p.Kind, Ledger: ID(p.Ledger), LedgerKnown: true, Branch: p.Branch, BranchID: ID(p.BranchID), Block: ID(p.Block),
		Number: p.Number, Time: Time(p.Time), Producer: string(p.Producer), Statement: p.Statement, Published: ID(p.Published), Origin: ID(p.Origin),
		Expired: p.Expired, Notices: Notices(p.Notices), Key: slicesx.Map(p.Key, Cell),
		Directory: ID(p.Directory), DirectoryNumber: p.DirectoryNumber, DirectoryTime: Time(p.DirectoryTime),
		Contract: p.Contract, Table: p.Table, Hidden: p.Hidden, Transaction: ID(p.Transaction), Call: p.Call,
		Version: p.Version, PublishedNumber: p.PublishedNumber, Unpublished: p.Unpublished, MergedInto: p.MergedInto, Stamps: p.Stamps,
	}
	if len(p.Producers) > 0 {
		j.Producers, j.SignedBy = Accounts(p.Producers), Accounts(p.Quorum)
	} else if !p.Unpublished {
		j.Expires = Time(p.Expires)
	}
	if len(p.Columns) == len(p.Row) {
		j.Row = Object(p.Columns, p.Row)
	} else {
		j.Values = slicesx.Map(p.Row, Cell)
	}
	if p.Receipt != nil {
		j.Status, j.Code, j.Reason = p.Receipt.Status.String(), p.Receipt.Code, ReasonOf(*p.Receipt)
	}
	return j
}

// Verification is the result of a check of the whole ledger.
type Verification struct {
	OK           bool     `json:"ok"` // false if a full verification could not check all blocks in full
	Full         bool     `json:"full"`
	Ledger       string   `json:"ledger"`
	Blocks       int      `json:"blocks"`
	Signatures   int      `json:"signatures"`
	Transactions int      `json:"transactions"`
	Executed     int      `json:"executed"`
	OtherEngine  int      `json:"other_engine"`
	Rows         uint64   `json:"rows"`
	Erased       int      `json:"erased"`
	Unexecuted   int      `json:"unexecuted,omitempty"`    // blocks that ran only in part, because of an erasure
	Unproven     []string `json:"unproven,omitempty"`      // contracts whose rows were changed by their calls that did not run
	Shallow      int      `json:"shallow,omitempty"`       // blocks of which only the headers were checked
	Unjudged     int      `json:"unjudged,omitempty"`      // merges that did not run, because only the headers of their sources are here
	MissingFiles int      `json:"missing_files,omitempty"` // versions of files whose contents are missing or damaged
	Imported     int      `json:"imported,omitempty"`      // blocks of a migration, which are never executed
	WithoutGas   int      `json:"without_gas,omitempty"`   // blocks whose gas was not recomputed, because the program has another SQLite
	DirBlocks    int      `json:"directory_blocks"`
	Liars        []string `json:"liars,omitempty"`           // producers whose lies are proven by blocks
	Unchecked    int      `json:"unchecked_files,omitempty"` // table files that --read-only could not check; queries use them
	Notices      []Notice `json:"notices,omitempty"`         // warnings of the origin's newer directory about blocks copied from there
	Report       string   `json:"report,omitempty"`          // the file of the signed report
	Edits        []Edit   `json:"edits,omitempty"`           // with a report: the changes of rows that no action made
}

// Edit is a transaction that changed rows without an action of a contract.
type Edit struct {
	Transaction string      `json:"transaction"`
	Account     string      `json:"account"` // the signer
	Branch      string      `json:"branch"`
	Block       string      `json:"block"`
	Time        string      `json:"time"`
	Kind        string      `json:"kind"` // sql, deploy, revert or merge
	Text        string      `json:"text"`
	Replayed    bool        `json:"replayed"` // by a merge, cherry-pick or rebase
	Rows        []EditedRow `json:"rows"`
}

// EditedRow is a row that an Edit changed.
type EditedRow struct {
	Table  string `json:"table"` // contract.table
	Key    []any  `json:"key"`
	Change string `json:"change"` // inserted, updated or deleted
}

func editsOf(activity *audit.Activity) []Edit {
	if activity == nil {
		return nil
	}
	return slicesx.Map(activity.Edits, func(e audit.Edit) Edit {
		rows := slicesx.Map(e.Rows, func(r audit.EditedRow) EditedRow {
			return EditedRow{r.Contract + "." + r.Table, slicesx.Map(r.Key, Cell), r.Change}
		})
		return Edit{ID(e.Transaction), string(e.Account), e.Branch, ID(e.Block), Time(e.Time), e.Kind, e.Text, e.Replayed, rows}
	})
}

func VerificationOf(ledger objectstore.Hash, r audit.Report, full bool) Verification {
	return Verification{
		OK: !full || r.Incomplete() == nil, Full: full, Ledger: ID(ledger), Blocks: r.Blocks, Signatures: r.Signatures, Transactions: r.Transactions,
		Executed: r.Executed, OtherEngine: r.OtherEngine, Rows: r.Rows, Erased: r.Erased, Unexecuted: r.Unexecuted, Unproven: r.Unproven, Shallow: r.Shallow, Unjudged: r.Unjudged, WithoutGas: r.WithoutGas, Imported: r.Imported, MissingFiles: r.MissingFiles,
		DirBlocks: r.DirBlocks, Liars: Accounts(r.Liars), Unchecked: r.Unchecked, Notices: Notices(r.Notices), Edits: editsOf(r.Activity),
	}
}

// Promise is what a server promised.
type Promise struct {
	Ledger      string `json:"ledger"`
	BranchID    string `json:"branch_id"`
	Block       string `json:"block"`
	Number      uint64 `json:"number"`   // of the block
	Position    uint64 `json:"position"` // of the transaction in the block, from 0
	Transaction string `json:"transaction"`
	Status      string `json:"status"`
	Code        string `json:"code,omitempty"`
	By          string `json:"by"`
	Time        string `json:"time"`
	Kept        string `json:"kept,omitempty"` // yes, no; absent: this replica cannot tell
}

// PromiseOf makes the record of a promise.
func PromiseOf(p proof.Promise, kept string) Promise {
	return Promise{ID(p.Ledger), ID(p.Branch), ID(p.Block), uint64(p.Header.Number), p.Position, ID(p.Transaction), p.Receipt.Status.String(), p.Receipt.Code, string(p.By), Time(p.When()), kept}
}
