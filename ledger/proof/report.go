package proof

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Report has the facts that a verified proof shows.
type Report struct {
	Kind      string // "row", "absent", "transaction", or "consistency": Published extends Block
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
	Hidden   []string // the columns that a proof for a restricted reader leaves out; they are not in Columns

	// of a transaction
	Transaction objectstore.Hash
	Account     objectstore.Account // the signer of the transaction
	Call        string
	Receipt     *sqlcontract.Receipt
	// MergedInto replaces Branch and BranchID if the transaction ran elsewhere, and the branch with this name has merged its block.
	MergedInto string

	Version         int // 1 for a full proof, 2 for a short one
	PublishedNumber uint64
	// Unpublished is set if the block Published has only its own signature, and no head statement. The producer may undo it.
	Unpublished bool
	Stamps      []stamp.Finding // by when the row or call existed; in other proofs, Block
}

// report joins the content of a proof with what is known about its head.
func (in Proven) report() Report {
	rep, h := in.content, in.head
	rep.Version, rep.Ledger, rep.Origin, rep.FromOrigin = int(in.File.Version), h.Ledger, h.Origin, h.FromOrigin
	rep.Branch, rep.BranchID, rep.MergedInto = h.Branch, h.BranchID, h.MergedInto
	rep.Block, rep.Number, rep.Time = h.Block.ID, uint64(h.Block.Number), time.UnixMilli(h.Block.Time).UTC()
	rep.Published, rep.PublishedNumber, rep.Unpublished = h.Head.ID, uint64(h.Head.Number), h.Unpublished
	rep.Producer, rep.Producers, rep.Quorum = h.Producer, h.Producers, h.Quorum
	rep.Statement, rep.Signed, rep.Expires, rep.Expired = h.Sequence, h.Signed, h.Expires, h.Expired
	rep.Directory, rep.DirectoryNumber, rep.DirectoryTime = h.Directory, h.DirectoryNumber, h.DirectoryTime
	for _, n := range h.Notices {
		rep.Notices = append(rep.Notices, ledger.Notice{Code: n.Code, Text: n.Text})
	}
	return rep
}

func rowReport(r rowproof.Row) Report {
	rep := Report{Kind: "row", Contract: r.Contract, Table: r.Table, Key: r.Key, Columns: r.Columns, Row: r.Cells, Hidden: r.Hidden}
	if r.Cells == nil {
		rep.Kind = "absent"
	}
	return rep
}

func callReport(c check.Call) Report {
	text := ledger.Body{Header: sqlcontract.Header(c.Header), Args: c.Args}.Text(nil)
	return Report{Kind: "transaction", Transaction: c.ID, Account: c.Account, Call: text, Receipt: (*sqlcontract.Receipt)(&c.Receipt)}
}
