package repo

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plan judges only the commits that run on their base. This file finds one that runs neither there nor on the head, and so would wait
// for ever. It has the old and the new values of its rows, so its cells can still be set.

// findUnfitCommit returns such a step among the work on the head, or nil. It looks only at the first commit of each plain database, because
// a later one is planned when those before it have arrived.
func (r *Repository) findUnfitCommit(rec branch.Record, work draftedWork, verdicts []ledger.Verdict) (*stuckCommit, error) {
	bases, err := basesOf(r.ledger, work.steps, rec.ID, work.onto)
	if err != nil {
		return nil, err
	}
	hasVerdict := map[objectstore.Hash]bool{}
	for _, v := range verdicts {
		hasVerdict[v.Transaction] = true
	}

	isMet := map[string]bool{} // by contract
	for i, step := range work.steps {
		h, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
		if err != nil {
			return nil, err
		}
		isFirst := !isMet[h.Contract]
		isMet[h.Contract] = true
		isUnplanned := bases[i] != work.onto && !hasVerdict[step.ID]
		if !isFirst || !isUnplanned || !h.HasRowChanges() || len(step.Transactions) > 1 {
			continue
		}

		stuck, err := r.checkFits(rec, work.onto, step)
		if err != nil {
			return nil, err
		}
		if stuck != nil {
			stuck.position = i
			return stuck, nil
		}
	}
	return nil, nil
}

// checkFits returns a step of one transaction as stuck if it is a commit that finds other rows on the head.
func (r *Repository) checkFits(rec branch.Record, head objectstore.Hash, step request.Step) (*stuckCommit, error) {
	t, err := r.ledger.Verifier().Verify(step.Transactions[0])
	if err != nil {
		return nil, err
	}
	isPlain, err := isPlainAt(r.ledger, head, t.Header().Contract)
	if err != nil || !isPlain {
		return nil, err
	}
	findsOtherRows, err := r.findsOtherRows(rec, head, t)
	if err != nil || !findsOtherRows {
		return nil, err
	}

	stuck := &stuckCommit{Step: step, kind: merge.Overwritten, reason: "was made on other rows than " + string(rec.Name) + " has, as while a conflict hides an earlier write"}
	stuck.refitted, err = refitRows(r.ledger, head, t)
	if errors.Is(err, errNoRefit) {
		stuck.kind, err = merge.Omitted, nil
	}
	return stuck, err
}

// findsOtherRows tells whether row changes fail on a block because its rows are not their old ones.
func (r *Repository) findsOtherRows(rec branch.Record, block objectstore.Hash, t sqlcontract.VerifiedTransaction) (bool, error) {
	d, err := r.beginTrial(rec, block)
	if err != nil {
		return false, err
	}
	defer d.Abort()
	d.ignoresNeeds = true

	receipt, err := d.runSigned(t)
	if err != nil && !isNotAdmitted(err) {
		return false, err
	}
	return fault.Is(err, fault.SerializationFailure) || receipt.Code == fault.SerializationFailure, nil
}

var errNoRefit = errors.New("the commit cannot be made on the present rows")

// refitRows returns the row changes that make the changes of a commit in the rows of a block.
func refitRows(l *ledger.Ledger, block objectstore.Hash, t sqlcontract.VerifiedTransaction) ([]byte, error) {
	b, err := l.History().Read(block)
	if err != nil {
		return nil, err
	}
	present, err := l.Engine().Plain(b.State, t.Header().Contract)
	if err != nil {
		return nil, err
	}
	data, _ := t.Arguments()[sqlcontract.RowsArg].([]byte)
	tables, err := rowset.Decode(data)
	if err != nil {
		return nil, err
	}

	var rows []rowset.Change
	layouts := map[string]rowset.Layout{}
	for _, table := range tables {
		layouts[table.Name] = table.Layout
		for _, change := range table.Rows {
			refitted, err := refitRow(l, block, present, change)
			if err != nil {
				return nil, err
			}
			if string(refitted.Old) != string(refitted.New) {
				rows = append(rows, refitted)
			}
		}
	}
	data, err = rowset.Encode(rows, func(_, table string) (rowset.Layout, error) { return layouts[table], nil })
	if err != nil {
		return nil, err
	}
	return data, checkNoNewFlaws(l, present, data)
}

// refitRow makes a change in the present row. It cannot update a row that is gone, or insert one whose key is taken.
func refitRow(l *ledger.Ledger, block objectstore.Hash, present plaindb.Version, change rowset.Change) (rowset.Change, error) {
	current, exists, err := present.Rows.Get(change.Key)
	if err != nil {
		return change, err
	}
	refitted := rowset.Change{Key: change.Key, Old: current, New: change.New}
	inserts := len(change.Old) == 0
	switch {
	case len(change.New) == 0, inserts && !exists:
		return refitted, nil
	case inserts || !exists:
		return refitted, errNoRefit
	}

	table, err := tableOfRow(l, block, change.Key)
	if err != nil {
		return refitted, err
	}
	if table == nil {
		return refitted, errNoRefit
	}
	refitted.New, err = withChangedCells(table, current, change)
	return refitted, err
}

// withChangedCells gives a row the cells that an update has changed.
func withChangedCells(table *sqlcontract.Table, row []byte, update rowset.Change) ([]byte, error) {
	cells, err := table.DecodeRow(row)
	if err != nil {
		return nil, err
	}
	before, err := table.DecodeRow(update.Old)
	if err != nil {
		return nil, err
	}
	after, err := table.DecodeRow(update.New)
	if err != nil {
		return nil, err
	}

	for i := range cells {
		if !sqlcontract.SameCell(before[i], after[i]) {
			cells[i] = after[i]
		}
	}
	return table.AppendRow(nil, cells)
}

// checkNoNewFlaws fails with errNoRefit if some row changes would break a constraint of a version.
func checkNoNewFlaws(l *ledger.Ledger, v plaindb.Version, rows []byte) error {
	next, err := v.After(plaindb.Step{Rows: rows}, l.Engine().CompilePlain)
	if err != nil {
		return err
	}
	flaws, err := next.NewFlaws(v)
	if err != nil {
		return err
	}
	if len(flaws) > 0 {
		return errNoRefit
	}
	return nil
}
