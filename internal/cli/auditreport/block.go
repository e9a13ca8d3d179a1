package auditreport

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A block is the decoded content of a block. It is valid until its reader reads another one.
type block struct {
	branch.Block
	txs      []ledger.Body
	receipts []sqlcontract.Receipt
	changes  map[int][]sqlcontract.RowChange // by position of the transaction
	record   branch.MergeRecord              // zero unless it is a merge
	tree     *sqlcontract.Tree               // has the contracts after the block
	layouts  ledger.Layouts
	units    map[*sqlcontract.Contract]aergosql.Units
}

// A reader reads blocks. Consecutive blocks share their contracts until a deploy, because an old state is costly to open.
type reader struct {
	l    *ledger.Ledger
	last *block
}

func (r *reader) read(header branch.Block) (_ *block, err error) {
	if r.last != nil && r.last.ID == header.ID {
		return r.last, nil
	}
	b := &block{Block: header}
	if b.txs, b.receipts, err = r.l.Bodies(header); err != nil {
		return nil, err
	}
	if b.changes, err = r.l.Changes(header); err != nil {
		return nil, err
	}
	if !b.MergeRecord.IsZero() {
		if b.record, err = branch.ReadMergeRecord(r.l.Store(), b.MergeRecord); err != nil {
			return nil, err
		}
	}
	deploys := slices.ContainsFunc(b.txs, func(t ledger.Body) bool { return t.Header.Kind == sqlcontract.KindDeploy })
	if r.last != nil && r.last.ID == ledger.ParentOf(header) && !deploys {
		b.tree, b.units = r.last.tree, r.last.units
	} else {
		if err := r.close(); err != nil {
			return nil, err
		}
		if b.tree, err = r.l.ContractStates().Tree(header); err != nil {
			return nil, err
		}
		b.units = map[*sqlcontract.Contract]aergosql.Units{}
	}
	r.last = b
	b.layouts, err = ledger.LayoutsOf(b.tree, b.changes)
	return b, err
}

func (r *reader) close() (err error) {
	if r.last != nil {
		err, r.last = r.last.tree.Close(), nil
	}
	return err
}

// contractAround returns a contract before and after the transaction at a position. A side is nil if it was not deployed.
func (b *block) contractAround(name string, position int) (before, after *sqlcontract.Contract, err error) {
	current, _, last, err := b.tree.Contract(name)
	if err != nil {
		return nil, nil, err
	}
	version := func(n int) (*sqlcontract.Contract, error) {
		switch n {
		case last:
			return current, nil
		case 0:
			return nil, nil
		}
		return b.tree.Deployed(name, n)
	}
	was, is := b.layouts.Around(name, last, position)
	before, err1 := version(was)
	after, err2 := version(is)
	return before, after, errors.Join(err1, err2)
}

// A layout is a table in one version of its contract. Table is nil if that version lacks it.
type layout struct {
	*sqlcontract.Table
	units aergosql.Units
	plain bool // it belongs to a plain database
}

func (b *block) layoutIn(c *sqlcontract.Contract, stored string) layout {
	if c == nil {
		return layout{}
	}
	if _, ok := b.units[c]; !ok {
		b.units[c] = aergosql.UnitsOf(c.Source)
	}
	return layout{c.TableStoredAs(stored), b.units[c], c.Plain() != nil}
}

// cell returns the cell for a value. An INTEGER that counts hundredths becomes the amount, as in an export.
func (l layout) cell(column string, v any) any {
	if l.plain {
		v = affinity.FromCell(v)
	} else if len(l.units) > 0 {
		v = sqlvalue.Scaled(v, l.units.Scale(l.Name, column))
	}
	return valueOf(v)
}
