package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// RevertRows computes the changes of a revert on a state that get reads. The error is AG0501 if the
// signer has no right to make them, AG0728 if a contract has another owner than the signer meant,
// and AG0401 or AG0436 if the contract, the table or an expected value is missing.
func (a Authority) RevertRows(get func(key []byte) (value []byte, ok bool, err error), h Header, rows []PatchRow) ([]RowChange, error) {
	p := a.revertOn(get)
	var changes []RowChange
	err := p.whose(h, rows)
	if err == nil {
		err = p.permit(&h, rows)
	}
	if err == nil {
		changes, err = p.changes(rows)
	}
	if f, ok := errors.AsType[*failure](err); ok {
		return nil, fault.New(f.Code, "", "%s", Explain(Receipt{Status: StatusFailed, Code: f.Code, Said: Output{Text: f.Text}}))
	}
	return changes, err
}

// revertOn gives a revert on the state that get reads.
func (a Authority) revertOn(from get) revert {
	return revert{find: func(name string) (*deployed, error) { return a.engine.find(from, name, "") }, get: from, team: a.team}
}

// revert computes the rows of a revert on a state.
type revert struct {
	longest int                                  // bytes of the longest row; zero: the limit of the latest engine
	find    func(name string) (*deployed, error) // gives nil if there is none
	get     func(key []byte) (value []byte, ok bool, err error)
	team    Team
}

// whose fails if rows belong to a contract of another owner than the signer meant.
func (p revert) whose(h Header, rows []PatchRow) error {
	names, err := contractsOfRows(rows)
	for i, name := range names {
		d, err := p.find(name)
		if err == nil {
			err = p.team.checkOwner(p.get, d, h.owner(i))
		}
		if err != nil {
			return err
		}
	}
	return err
}

// MayRevert tells whether an account has the right to make the revert with these arguments in a state.
func (a Authority) MayRevert(state objectstore.Hash, args map[string]any, account objectstore.Account) (bool, error) {
	rows, err := PatchOf(args)
	if err != nil {
		return false, err
	}
	err = a.revertOn(prolly.Load(a.engine.nodes, state).Get).permit(&Header{Kind: KindPatch, Account: account}, rows)
	if fault.Is(err, fault.PermissionDenied) {
		return false, nil
	}
	return err == nil, err
}

// permit checks the right to set each column of the rows. To insert or delete a row, the signer
// needs the right for all columns and for the row itself.
func (p revert) permit(h *Header, rows []PatchRow) error {
	asked := map[[3]string]bool{}
	for _, r := range rows {
		contract, table, _, err := RowKey(r.Key)
		if err != nil {
			return err
		}
		columns := slicesx.Map(r.Cells, func(c PatchCell) string { return c.Column })
		if r.Op != RowUpdate {
			columns = append(columns, "")
			d, err := p.find(contract)
			if err != nil {
				return err
			}
			if d != nil {
				if t := d.contract.TableStoredAs(table); t != nil {
					columns = append(columns, t.Names(t.Values)...)
				}
			}
		}
		for _, column := range columns {
			name := [3]string{contract, table, column}
			if asked[name] {
				continue
			}
			asked[name] = true
			ok, err := p.maySet(h, contract, table, column)
			if err != nil {
				return err
			}
			if !ok {
				if d, err := p.find(contract); err == nil && d != nil && !d.contract.OwnerMay(ir.RightWrite) {
					return fault.New(fault.PermissionDenied, "Correct the rows with a call.", "%s says OWNER MAY NOT (WRITE), so only accounts with a role from RESOLVE ROLE can revert its rows", contract)
				}
				what := contract + "." + table
				if column != "" {
					what += "." + column
				}
				return fault.New(fault.PermissionDenied, "Ask the contract's owner to revert it, or an account with a role of the column's RESOLVE ROLE.",
					"%s may not set %s to another value", h.authority(), what)
			}
		}
	}
	return nil
}

// maySet is [Authority.MaySet] for the signer of a revert.
func (p revert) maySet(h *Header, contract, table, column string) (bool, error) {
	d, err := p.find(contract)
	if err != nil || d == nil {
		return false, err
	}
	rights, err := p.team.rightsOfSigner(p.get, d, h)
	if err != nil {
		return false, err
	}
	return rights.maySet(table, column)
}

// changes gives the old and the new value of each row. A *failure says why the expected values are
// missing.
func (p revert) changes(rows []PatchRow) ([]RowChange, error) {
	var list []RowChange
	for _, r := range rows {
		contract, table, _, err := RowKey(r.Key)
		if err != nil {
			return nil, err
		}
		d, err := p.find(contract)
		if err != nil {
			return nil, err
		}
		if d == nil || d.contract.TableStoredAs(table) == nil || IsFeeTable(table) {
			return nil, fail(fault.NotDeployed, contract+"."+table)
		}
		l := statetable.NewLayout(contract, d.contract.TableStoredAs(table))
		old, _, err := p.get(r.Key)
		if err != nil {
			return nil, err
		}
		change := RowChange{Key: r.Key, Old: old}
		if change.New, err = patchedRow(l, r, old); err != nil {
			return nil, err
		}
		if len(change.New) > cmp.Or(p.longest, maxLongRow) {
			return nil, fail(fault.TransactionLimit, l.Name)
		}
		list = append(list, change)
	}
	return list, nil
}

// patchedRow gives the new value of a row, or nil if the patch deletes it.
func patchedRow(l *statetable.Layout, r PatchRow, old []byte) ([]byte, error) {
	stale := fail(fault.PatchNotApplicable, l.Contract+"."+l.Name)
	if (r.Op == RowInsert) != (old == nil) {
		return nil, stale
	}
	err := checkKeyTypes(l, r.Key)
	if err != nil {
		return nil, err
	}
	row := make([]any, len(l.Columns)) // by column; key columns stay nil
	for _, c := range l.Values {
		row[c] = l.Columns[c].Default
	}
	if old != nil {
		if row, err = l.Cells(r.Key, old); err != nil {
			return nil, err
		}
	}
	named := map[int]bool{}
	for _, cell := range r.Cells {
		i := ir.ColumnIndex(l.Table, cell.Column)
		switch {
		case !slices.Contains(l.Values, i):
			return nil, fail(fault.NotDeployed, l.Contract+"."+l.Name+"."+cell.Column)
		case r.Op != RowInsert && !SameCell(row[i], cell.Old):
			return nil, stale
		case r.Op != RowDelete && cell.New != nil && !ir.HasType(cell.New, l.Columns[i].Type):
			return nil, fail(fault.UnstorableValue, l.Name+"."+cell.Column)
		}
		named[i] = true
		row[i] = cell.New
	}
	if r.Op == RowDelete {
		for _, i := range l.Values {
			if !named[i] && !SameCell(row[i], l.Columns[i].Default) {
				return nil, stale
			}
		}
		return nil, nil
	}
	cells := slicesx.Map(l.Values, func(c int) any { return row[c] })
	return l.AppendRow(nil, cells)
}

// mayRevert refuses a revert if the signer has no right for it. It does not refuse a revert for a
// contract of another owner than the signer meant: such a revert runs and fails.
func (s *Session) mayRevert(tx VerifiedTransaction) error {
	rows, err := PatchOf(tx.args)
	if err != nil {
		return err
	}
	var f *failure
	if err := s.reverting().whose(tx.header, rows); errors.As(err, &f) {
		return nil
	} else if err != nil {
		return err
	}
	return s.reverting().permit(&tx.header, rows)
}

// reverting gives a revert on the rows of the session.
func (s *Session) reverting() revert {
	p := revert{get: s.get, find: s.find, team: s.block.Team}
	if s.block.hashesWork() {
		p.longest = maxRowValue
	}
	return p
}

// revert runs a revert. Its changes are in the session's capture; the caller checks the INVARIANTs
// on them, as for a call.
func (s *Session) revert(r *run, tx VerifiedTransaction) error {
	if err := s.preconditions(&r.meter, tx); err != nil {
		return err
	}
	patchRows, err := PatchOf(tx.args)
	if err != nil {
		return err
	}
	if err := s.reverting().whose(tx.header, patchRows); err != nil {
		return err
	}
	rows, err := s.reverting().changes(patchRows)
	if err != nil {
		return err
	}
	p := patch{s: s}
	for _, row := range rows {
		r.meter.add(gasRowWritten + uint64(len(row.Key)+len(row.New))*gasByteWritten)
		p.touched = append(p.touched, row.Key) // in ascending order
	}
	if r.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	for len(rows) > 0 {
		name, _, _, err := RowKey(rows[0].Key)
		if err != nil {
			return err
		}
		n := 0
		for n < len(rows) && bytes.HasPrefix(rows[n].Key, statetable.ContractPrefix(name)) {
			n++
		}
		d, err := s.find(name)
		if err != nil {
			return err
		}
		if r.place, err = r.enter(d); err != nil {
			return err
		}
		if err := p.revert(r, rows[:n]); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// revert writes the rows of one contract and checks the constraints that they may violate.
func (p *patch) revert(r *run, rows []RowChange) error {
	db := r.db
	if err := db.mark(); err != nil {
		return err
	}
	if err := p.write(db, rows); err != nil {
		return err
	}
	gone := map[*statetable.Layout]bool{} // tables with deleted or changed rows
	for _, row := range rows {
		for _, l := range db.tables {
			if row.Old != nil && bytes.HasPrefix(row.Key, l.Prefix) {
				gone[l] = true
			}
		}
		p.s.capture.record("", row.Key, row.Old, row.New)
	}
	for _, l := range db.tables {
		if err := errors.Join(p.references(db, l), p.orphans(r, l, gone)); err != nil {
			return err
		}
	}
	if len(p.found) > 0 {
		p.s.violations = p.found
		return fail(p.found[0].Code, p.found[0].Text)
	}
	return nil
}

// orphans finds rows of a table whose parent row the revert deletes or changes. It reads the whole
// table and charges gas for that.
func (p *patch) orphans(r *run, l *statetable.Layout, gone map[*statetable.Layout]bool) error {
	names := slicesx.Map(l.Key, func(i int) string { return "child." + aergosql.Name(l.Columns[i].Name) })
	key := strings.Join(names, ", ")
	for _, k := range r.db.parentKeys(l) {
		if !gone[k.parent] {
			continue
		}
		sql := "SELECT " + k.missing + ", " + key + " FROM " + aergosql.Name(l.Name) + " AS child WHERE " + k.set + " ORDER BY " + key
		err := r.db.each(sql, func(row *sqlite.Stmt) (err error) {
			if r.meter.add(gasRowRead); r.meter.over() {
				return fail(fault.OutOfGas, "")
			}
			if row.ColumnInt64(0) == 0 {
				return nil
			}
			child := bytes.Clone(l.Prefix)
			for i := range l.Key {
				if child, err = wire.AppendKey(child, row.Column(i+1)); err != nil {
					return err
				}
			}
			if _, known := slices.BinarySearchFunc(p.touched, child, bytes.Compare); !known { // otherwise references has found it
				p.violated(fault.ForeignKeyViolation, l.Name, l, child)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Violations gives the constraints that the last transaction, a revert, would have violated, or nil.
func (s *Session) Violations() []Violation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.violations
}

// A revert is a patch transaction that does not belong to a merge. Its signed arguments list cells
// with the values that it expects and the values that it sets. It runs only if all expected values
// are there, and only if the signer may choose values for these cells (MaySet). Triggers,
// foreign-key actions and contract actions do not run; CHECK, UNIQUE, NOT NULL, FOREIGN KEY and
// INVARIANT are checked as for a call.

// RowOp says what a patch does with a row. The numbers are part of the format.
type RowOp uint64

// Operations of a patch.
const (
	RowUpdate RowOp = 1 // change the values of Cells
	RowInsert RowOp = 2 // insert a missing row; columns without a Cell get their default
	RowDelete RowOp = 3 // delete a row that has the old values of Cells, and defaults in its other columns
)

// PatchCell is one column of a row, with its expected value and its new value.
type PatchCell struct {
	_      struct{} `cbor:",toarray"`
	Column string   // neither a key column nor generated
	Old    any      // nil for RowInsert
	New    any      // nil for RowDelete
}

// PatchRow is one row of a patch.
type PatchRow struct {
	_     struct{} `cbor:",toarray"`
	Key   []byte   // state key
	Op    RowOp
	Cells []PatchCell // in order of column name, without duplicates
}

// PatchRowsArgument is the only argument of a revert.
const PatchRowsArgument = "rows"

// TakenBack returns the ids that a revert names: first the reverted block or transaction, then, in
// ascending order, the transactions that came with it. A merge by cell uses them to find what both
// sides have reverted, even if this copy lacks the block. The result is nil if the revert has no
// ids.
func (h Header) TakenBack() []objectstore.Hash {
	var ids []objectstore.Hash
	for id := range slices.Chunk(h.Reverts, objectstore.HashSize) {
		if len(id) == objectstore.HashSize {
			ids = append(ids, objectstore.Hash(id))
		}
	}
	return ids
}

func (h Header) checkReverts() error {
	if len(h.Reverts) > 0 && !h.IsRevert() || len(h.Reverts)%objectstore.HashSize != 0 {
		return errors.New("only a revert can name reverted transactions, as a list of hashes")
	}
	of := h.TakenBack()
	for i, id := range of {
		if id.IsZero() || i > 0 && id == of[0] || i > 1 && bytes.Compare(of[i-1][:], id[:]) >= 0 {
			return errors.New("the reverted transactions are not in ascending order")
		}
	}
	return nil
}

// RevertArguments returns the arguments of a revert. of has the reverted ids, and rows must be in
// order of key. The error is AG0723 if both together have more than MaxPatch bytes.
func RevertArguments(rows []PatchRow, of []objectstore.Hash) (map[string]any, error) {
	data, err := EncodePatch(rows)
	if err != nil {
		return nil, err
	}
	if size := len(data) + len(of)*objectstore.HashSize; size > MaxPatch {
		return nil, fault.New(fault.RevertTooLarge, "Correct the rows with a new call. If nobody else has the block, remove it: aergo undo",
			"the revert would need %[2]d bytes for %[1]d rows, but a transaction can have only %[3]d bytes", len(rows), size, MaxPatch)
	}
	return map[string]any{PatchRowsArgument: data}, nil
}

// EncodePatch gives the canonical encoding of rows, a CBOR array. rows must be in order of key.
func EncodePatch(rows []PatchRow) ([]byte, error) {
	if err := checkPatch(rows); err != nil {
		return nil, err
	}
	return wire.Marshal(rows)
}

// DecodePatch decodes the rows of a revert and refuses every encoding but the canonical one.
func DecodePatch(data []byte) ([]PatchRow, error) {
	var rows []PatchRow
	if err := wire.UnmarshalLimit(data, &rows, MaxPatch); err != nil {
		return nil, fmt.Errorf("the rows of a patch: %w", err)
	}
	if err := checkPatch(rows); err != nil {
		return nil, err
	}
	return rows, nil
}

func checkPatch(rows []PatchRow) error {
	bad := func(i int, what string, args ...any) error {
		return fmt.Errorf("row %d of a patch: "+what, append([]any{i}, args...)...)
	}
	if len(rows) == 0 {
		return errors.New("the patch has no rows")
	}
	for i, r := range rows {
		contract, _, _, err := RowKey(r.Key)
		switch {
		case err != nil:
			return bad(i, "%w", err)
		case i > 0 && bytes.Compare(rows[i-1].Key, r.Key) >= 0:
			return bad(i, "its key is not higher than the previous key")
		case IsSystem(contract):
			return bad(i, "it belongs to the system contract %s, which a patch cannot change", contract)
		case r.Op < RowUpdate || r.Op > RowDelete:
			return bad(i, "the operation %d is unknown", r.Op)
		case r.Op == RowUpdate && len(r.Cells) == 0:
			return bad(i, "it changes no cell")
		}
		for j, c := range r.Cells {
			if err := txformat.CheckCells([]any{c.Old, c.New}); err != nil {
				return bad(i, "%w", err)
			}
			switch {
			case c.Column == "" || len(c.Column) > maxPatchName || j > 0 && r.Cells[j-1].Column >= c.Column:
				return bad(i, "its columns are not in ascending order")
			case r.Op == RowUpdate && SameCell(c.Old, c.New):
				return bad(i, "column %s has the same value before and after", c.Column)
			case r.Op == RowInsert && c.Old != nil, r.Op == RowDelete && c.New != nil:
				return bad(i, "column %s has a value before or after, although the row does not exist then", c.Column)
			}
		}
	}
	return nil
}

// PatchOf decodes the rows of a revert from its arguments.
func PatchOf(args map[string]any) ([]PatchRow, error) {
	data, ok := args[PatchRowsArgument].([]byte)
	if !ok || len(args) != 1 {
		return nil, errors.New("a patch must have the argument rows")
	}
	return DecodePatch(data)
}

// checkRevert checks a revert without any state: its rows can be decoded and belong to the contract
// in its header.
func (h Header) checkRevert(args map[string]any) error {
	rows, err := PatchOf(args)
	if err != nil {
		return err
	}
	if first, _, _, err := RowKey(rows[0].Key); err != nil || first != h.Contract {
		return fmt.Errorf("its first row does not belong to contract %s: %w", h.Contract, err)
	}
	return nil
}
