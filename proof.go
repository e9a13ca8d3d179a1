package aergo

import (
	"context"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Proven is what a proof has shown.
type Proven struct {
	Table string // such as "shop.item"
	Key   []any  // the values of the primary key
	Row   Row    // nil if the table has no row with this key. Dates and times are text.

	Branch string
	Block  string    // the id of the block after which the table had this row. A later block may have changed it.
	Time   time.Time // of the block
}

// Prove returns a proof of about a kilobyte that a table, such as "shop.item", has its row with a primary key, or has none. Anybody
// who knows the [DB.ID] can check it with [VerifyProof], without a clone. It is about the newest block of the DB's branch, so it
// leaves out writes that wait for [DB.Sync]. A branch of [DB.Branch] cannot be proven.
func (db *DB) Prove(ctx context.Context, table string, key ...any) ([]byte, error) {
	contract, name, isQualified := strings.Cut(table, ".")
	if err := db.admit(ctx); err != nil {
		return nil, err
	}
	if !isQualified {
		return nil, fault.New(fault.InvalidValue, `Name the table with its contract, such as "shop.item".`, "%q is not the full name of a table", table)
	}

	b, err := db.repo.Ledger().Branch(db.branch)
	if err != nil {
		return nil, err
	}
	if !b.Registered {
		return nil, fault.New(fault.NotForThisBranch, "Merge the branch, and prove the row on main.", "any writer could have made the branch %s, so it proves nothing", b.Name)
	}

	data, err := db.repo.ProveRow(ctx, db.Key(), db.branch, contract, name, key)
	if db.Key() != nil && fault.Of(err).Class() == fault.ClassDenied { // only the producer signs the head for a proof
		return db.repo.ProveRow(ctx, nil, db.branch, contract, name, key)
	}
	return data, err
}

// VerifyProof checks a proof of [DB.Prove] against the id of its ledger, which you must have from a source that you trust. It fails with
// [ErrVerification] if the proof is forged or belongs to another ledger. It refuses a proof on a branch that any writer could have made,
// and one whose block the producer has not published.
func VerifyProof(data []byte, ledgerID string) (Proven, error) {
	id, err := objectstore.ParseHash(ledgerID)
	if err != nil {
		return Proven{}, fault.New(fault.InvalidValue, "Pass the result of DB.ID.", "%q is not the id of a ledger", ledgerID)
	}
	report, err := proof.Verify(data, &id)
	if err != nil {
		return Proven{}, err
	}
	if report.Table == "" {
		return Proven{}, fault.New(fault.InvalidValue, "Verify it with package ledger/proof.", "this is the proof of a %s, not of a row", report.Kind)
	}

	return Proven{
		Table:  report.Contract + "." + report.Table,
		Key:    report.Key,
		Row:    rowOf(report.Columns, report.Row, nil),
		Branch: report.Branch,
		Block:  report.Block.String(),
		Time:   report.Time,
	}, nil
}
