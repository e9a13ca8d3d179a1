package rewind

import (
	"context"
	"crypto/sha256"
	"hash"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Plan says how the rows of a head change.
type Plan struct {
	Counts    ledger.ChangeCounts
	Changes   []ledger.RowDiff // the first ones
	Conflicts []merge.Row      // the first ones
	Created   []string         // the dropped tables that come back, as CONTRACT.TABLE
	Altered   []string         // the plain databases whose schema a revert changes
	Notes     []string         // what stays as it is
	Missing   []string         // the Notes about rows that do not come back
	SetsSums  bool             // a cell with MERGE RULE DELTA changes
	TakesBack []objectstore.Hash
	Unit      claims.Unit // that its transactions claim
	Message   string      // of the signer; it replaces the one that the commit or the row changes of a revert have by default
	NoEdit    string      // why the signer cannot use row changes, although they may write the rows; see FitTo

	// Flaw says what would be wrong with the file of a plain database. Such a plan must not be stored. It can still be tried, because the
	// executor names the rows that break a declaration.
	Flaw error

	l        *ledger.Ledger
	title    string           // the default message of row changes
	restores objectstore.Hash // the block whose rows come back; zero for a revert
	head     *prolly.Map
	listed   int                   // limit of Changes and Conflicts
	first    []sqlcontract.Request // the deploys and commits that come before the rows of the tables
	tables   []*table
	size     int // of the changes in a block
	weight   int // see row.weight
	digest   hash.Hash
}

func newPlan(l *ledger.Ledger, head branch.Block, listed int) *Plan {
	return &Plan{l: l, head: prolly.Load(l.Nodes(), head.State), listed: listed, digest: sha256.New()}
}

// IsEmpty reports whether the plan changes nothing.
func (p *Plan) IsEmpty() bool { return len(p.Counts)+len(p.first) == 0 }

// Digest identifies the changes of the plan, whatever other rows its head has.
func (p *Plan) Digest() objectstore.Hash { return objectstore.Hash(p.digest.Sum(nil)) }

// changes gives the changes of one table that are to be undone, in its present layout. now is the row's present value.
type changes func(fn func(c sqlcontract.RowChange, now []byte) error) error

// table is a table whose rows change.
type table struct {
	*sqlcontract.Table
	contract *sqlcontract.Contract // after the deploys of the plan
	changes  changes
	asRows   bool // its rows are signed as row changes, and not in a patch

	sums    []bool // for each value column, whether it has MERGE RULE DELTA
	ops     map[sqlcontract.RowOp]bool
	columns map[string]bool // those that change; "" stands for whole rows
}

func (t *table) String() string { return t.contract.Name + "." + t.Name }

// setsSums reports whether a cell with MERGE RULE DELTA changes.
func (t *table) setsSums() bool {
	for i, column := range t.Names(t.Values) {
		if t.sums[i] && t.columns[column] {
			return true
		}
	}
	return false
}

// row is a row that changes, or that has conflicts.
type row struct {
	merge.Reverted
	change rowset.Change
}

// each calls fn for the rows of the table.
func (t *table) each(ctx context.Context, fn func(row) error) error {
	isSum := func(column int) (bool, error) { return t.sums[column], nil }
	rows := 0
	return t.changes(func(c sqlcontract.RowChange, now []byte) error {
		if rows++; rows%prolly.BulkEdits == 0 {
			gcpace.Bulk()
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		c.Key = slices.Clone(c.Key)
		reverted, err := merge.RevertRow(t.contract.Name, t.Table, c, now, isSum)
		if err != nil || reverted.Patch.Op == sqlcontract.RowUpdate && len(reverted.Patch.Cells) == 0 { // only a dropped column differs
			return err
		}
		r := row{reverted, rowset.Change{Key: c.Key, Old: slices.Clone(now)}}
		if r.Merged != nil {
			if r.change.New, err = t.AppendRow(nil, r.Merged); err != nil {
				return err
			}
		}
		return fn(r)
	})
}

// newTable reads the merge rules of a table.
func (p *Plan) newTable(c *sqlcontract.Contract, of *sqlcontract.Table, changes changes) (*table, error) {
	t := &table{Table: of, contract: c, changes: changes, ops: map[sqlcontract.RowOp]bool{}, columns: map[string]bool{}}
	for _, column := range t.Names(t.Values) {
		rule, ok, err := sqlcontract.MergeRuleIn(p.head.Get, c.Name, t.Name, column)
		if err == nil && !ok {
			rule, _, err = sqlcontract.MergeRuleIn(p.head.Get, c.Name, t.Name, "")
		}
		if err != nil {
			return nil, err
		}
		t.sums = append(t.sums, rule.By == "DELTA")
	}
	return t, nil
}

// add reads the rows of a table, and makes it part of the plan if one changes.
func (p *Plan) add(ctx context.Context, t *table) error {
	err := t.each(ctx, func(r row) error {
		if len(r.Conflicts) == 0 {
			return p.count(t, r)
		} else if len(p.Conflicts) < p.listed {
			p.Conflicts = append(p.Conflicts, r.Row)
		}
		return nil
	})
	p.SetsSums = p.SetsSums || t.setsSums()
	if len(t.ops) > 0 {
		p.tables = append(p.tables, t)
	}
	return err
}

func (p *Plan) count(t *table, r row) error {
	if t.ops[r.Patch.Op] = true; r.Patch.Op != sqlcontract.RowUpdate {
		t.columns[""] = true
	}
	for _, cell := range r.Patch.Cells {
		t.columns[cell.Column] = true
	}
	c := r.change
	p.size, p.weight = p.size+c.Size(), p.weight+r.weight()
	p.digest.Write(wire.AppendBytes(wire.AppendBytes(wire.AppendBytes(make([]byte, 0, c.Size()), c.Key), c.Old), c.New))
	p.Counts.Add(ledger.RowDiff{Contract: t.contract.Name, Table: t.Name, Internal: t.Internal, Old: r.Ours, New: r.Merged})
	if len(p.Changes) >= p.listed {
		return nil
	}
	diffs, err := ledger.Change{Before: t.Table, After: t.Table, OldKey: c.Key, NewKey: c.Key, Old: c.Old, New: c.New}.Diffs(t.contract.Name)
	p.Changes = ledger.AppendLean(p.Changes, diffs)
	return err
}

// indexOf returns the virtual table of a plain database whose index is in a table, or nil.
func indexOf(c *sqlcontract.Contract, table string) *plaindb.Virtual {
	for _, v := range virtualTables(c) {
		if slices.Contains(v.Index, c.Plain().Table(table)) {
			return v
		}
	}
	return nil
}

func virtualTables(c *sqlcontract.Contract) []*plaindb.Virtual {
	if c.Plain() == nil {
		return nil
	}
	return c.Plain().Virtual
}

// staleIndex returns the change that deletes the root of a full-text index, so that it is rebuilt.
func (p *Plan) staleIndex(c *sqlcontract.Contract, v *plaindb.Virtual) (*table, error) {
	_, name, _, err := sqlcontract.RowKey(v.Root)
	if err != nil {
		return nil, err
	}
	return p.newTable(c, c.TableStoredAs(name), func(fn func(sqlcontract.RowChange, []byte) error) error {
		root, has, err := p.head.Get(v.Root)
		if !has {
			return err
		}
		return fn(sqlcontract.RowChange{Key: v.Root, New: root}, root)
	})
}
