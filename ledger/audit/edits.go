package audit

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Edit is a transaction that changed rows without an action of a contract: ad-hoc SQL, a deploy
// that rewrote rows, a revert, or the patch of a consistent merge.
//
// A merge, cherry-pick or rebase that replays such a transaction is an Edit of its own, because the
// same statement can change other rows on the target branch.
type Edit struct {
	Act
	Kind     string // "sql", "row changes", "deploy", "revert" or "merge"
	Text     string // the transaction in one line
	Replayed bool
	Rows     []EditedRow
	Chosen   []ledger.Chosen // the values that somebody chose in a consistent merge
}

// EditedRow identifies a row that an Edit changed. It has no values, because those may be erased later.
type EditedRow struct {
	Contract, Table string
	Key             []any
	Change          string // "inserted", "updated" or "deleted"
}

// editKind returns the Kind of an Edit, or "" for the call of an action.
func editKind(h sqlcontract.Header) string {
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		return "deploy"
	case h.OfMerge():
		return "merge"
	case h.IsRevert():
		return "revert"
	case h.HasRowChanges():
		return "row changes"
	case sqlcontract.IsTyped(h.Action):
		return "sql"
	}
	return ""
}

// noteEdits adds the edits of a block to the activity. The first replayed transactions come from other blocks.
func (v *run) noteEdits(b branch.Block, txs []ledger.Body, receipts []sqlcontract.Receipt, replayed int, act func(ledger.Body) Act) (err error) {
	var changes map[int][]sqlcontract.RowChange // read only if the block has an edit
	for i, t := range txs {
		kind := editKind(t.Header)
		if kind == "" || receipts[i].Status != sqlcontract.StatusOK {
			continue
		}
		if changes == nil {
			if changes, err = v.r.Changes(b); err != nil {
				return err
			}
		}
		e := Edit{Act: act(t), Kind: kind, Text: t.Text(nil), Replayed: i < replayed}
		if e.Rows, err = v.editedRows(b, changes[i], kind == "deploy"); err != nil {
			return err
		}
		if kind == "merge" {
			if e.Chosen, err = v.r.ChosenAt(b, t.Args); err != nil {
				return err
			}
		}
		if len(e.Rows)+len(e.Chosen) > 0 {
			v.activity.Edits = append(v.activity.Edits, e)
		}
	}
	return nil
}

// editedRows omits the engine's bookkeeping. For a deploy, that includes the system rows that store the contract itself.
func (v *run) editedRows(b branch.Block, changes []sqlcontract.RowChange, deploy bool) (rows []EditedRow, err error) {
	names := map[[2]string]string{}
	for _, c := range changes {
		if c.Derived() {
			continue
		}
		row := EditedRow{Change: "updated"}
		if row.Contract, row.Table, row.Key, err = sqlcontract.RowKey(c.Key); err != nil {
			return nil, err
		}
		switch {
		case deploy && strings.HasPrefix(row.Contract, "aergo_"):
			continue
		case c.Old == nil:
			row.Change = "inserted"
		case c.New == nil:
			row.Change = "deleted"
		}
		stored := [2]string{row.Contract, row.Table}
		if names[stored] == "" {
			if names[stored], err = v.r.TableName(b, row.Contract, row.Table); err != nil {
				return nil, err
			}
		}
		row.Table = names[stored]
		rows = append(rows, row)
	}
	return rows, nil
}
