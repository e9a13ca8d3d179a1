package changelog

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/server/builtin"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// blockCalls has the transactions of a block, while they are described.
type blockCalls struct {
	whole     *ledger.Ledger
	block     branch.Block
	bodies    []ledger.Body
	receipts  []sqlcontract.Receipt
	contracts *sqlcontract.Tree // after the block

	counts    map[int]ledger.ChangeCounts // by position; nil unless countRows has run
	generated map[[2]string]bool          // see isGenerated
}

// openBlock reads the transactions of a block. The caller closes their contracts.
func (r *Reader) openBlock(b branch.Block) (*blockCalls, error) {
	bodies, receipts, err := r.whole.RecentBodies(b)
	if err != nil {
		return nil, err
	}
	contracts, err := r.states.Tree(b)
	if err != nil {
		return nil, err
	}
	return &blockCalls{whole: r.whole, block: b, bodies: bodies, receipts: receipts, contracts: contracts, generated: map[[2]string]bool{}}, nil
}

// describe joins the transactions at some positions into changes.
func (b *blockCalls) describe(positions []int) (content, error) {
	all := content{isOfMerge: true}
	for _, position := range positions {
		change, err := b.classify(position)
		if err != nil {
			return content{}, err
		}
		_, restates := b.bodies[position].Header.Restates()
		all.isOfMerge = all.isOfMerge && restates

		known := slices.IndexFunc(all.changes, change.isAlike)
		isFirstFailure := change.failed && !slices.ContainsFunc(all.changes, func(c Change) bool { return c.failed })
		if known < 0 && len(all.changes) >= maxChanges && !isFirstFailure {
			all.more++
			continue
		}

		change.rows = b.rowsOf(position)
		if change.kind == deployed && !change.failed {
			if err := b.addSchema(&change, position); err != nil {
				return content{}, err
			}
		}
		if slices.ContainsFunc(all.changes, change.completesSharing) {
			continue
		}
		if known < 0 {
			all.changes = append(all.changes, change)
		} else {
			all.changes[known] = all.changes[known].followedBy(change)
		}
	}
	return all, nil
}

// classify says who has signed a transaction, and what kind of thing it does.
func (b *blockCalls) classify(position int) (Change, error) {
	t := b.bodies[position]
	h := t.Header
	admin, err := b.whole.SignedForTeam(b.block, t)
	if err != nil {
		return Change{}, err
	}
	c := Change{
		person: cmp.Or(admin, h.Account), message: h.Message(), contract: h.Contract, calls: 1,
		failed: b.receipts[position].Status != sqlcontract.StatusOK,
	}

	switch {
	case h.OfMerge():
		c.kind = merged
	case h.IsRevert() || h.Undoes() != nil:
		c.kind = reverted
	case h.Kind == sqlcontract.KindDeploy:
		c.kind = deployed
	case h.HasRowChanges() || sqlcontract.IsTyped(h.Action):
		c.kind = edit
	case c.failed: // the contract may not even exist
		c.kind = action
	default:
		if c.kind, err = b.kindOfCall(h); err != nil {
			return Change{}, err
		}
	}

	switch c.kind {
	case action:
		c.action, c.subject = h.Action, t.Text(b.contracts)
	case savedFile, deletedFile:
		c.subject, _ = t.Args["path"].(string) // erased arguments have none
	case granted, revoked:
		grantee, _ := t.Args["account"].(string)
		c.grantee = objectstore.Account(grantee)
		c.subject, _ = t.Args["role"].(string)
		c.contract, _ = t.Args["contract"].(string)
	}
	return c, nil
}

// builtinCalls has the kinds of the actions that the program itself provides.
var builtinCalls = map[[2]string]kind{
	{ledger.FilesContract, "put"}:      savedFile,
	{ledger.FilesContract, "remove"}:   deletedFile,
	{ledger.RoleContract, "grant"}:     granted,
	{ledger.RoleContract, "revoke"}:    revoked,
	{sqlcontract.LinkContract, "wake"}: upkeep,
}

// kindOfCall classifies the successful call of a named action.
func (b *blockCalls) kindOfCall(h sqlcontract.Header) (kind, error) {
	if known, isBuiltin := builtinCalls[[2]string{h.Contract, h.Action}]; isBuiltin {
		return known, nil
	}
	if sqlcontract.IsSystem(h.Contract) {
		return action, nil
	}
	contract, _, _, err := b.contracts.Contract(h.Contract)
	if err != nil {
		return action, err
	}

	switch {
	case h.Contract == stampbook.Contract && builtin.Same(contract.Source, witness.Stamps("").Source):
		return upkeep, nil
	case !b.isGenerated(contract, h.Action):
		return action, nil
	case merge.MayBeImport(h):
		return imported, nil
	}
	return edit, nil
}

// isGenerated reports whether an import has written an action.
func (b *blockCalls) isGenerated(c *sqlcontract.Contract, action string) bool {
	key := [2]string{c.Name, action}
	is, known := b.generated[key]
	if !known {
		is = importactions.In(c.Source).IsOfImport(action)
		b.generated[key] = is
	}
	return is
}

// countRows counts the changed rows of each transaction by table. It decodes no values.
func (b *blockCalls) countRows() error {
	b.counts = map[int]ledger.ChangeCounts{}
	err := b.whole.EachChange(b.block, func(position int, rows []sqlcontract.RowChange) error {
		counts := b.counts[position]
		for _, row := range rows {
			if row.Derived() {
				continue
			}
			contract, table, _, err := sqlcontract.RowKey(row.Key)
			if err != nil {
				return err
			}
			if !sqlcontract.IsSystem(contract) {
				counts.Add(ledger.RowDiff{Contract: contract, Table: table, Old: presence(row.Old), New: presence(row.New)})
			}
		}
		b.counts[position] = counts
		return nil
	})
	if err != nil {
		return err
	}

	for position, counts := range b.counts {
		if b.counts[position], err = b.withNames(counts); err != nil {
			return err
		}
	}
	return nil
}

// presence returns a row that is nil if a stored value is empty.
func presence(value []byte) []any {
	if len(value) == 0 {
		return nil
	}
	return []any{}
}

// withNames replaces the names under which tables are stored by their present ones. It leaves out the inner tables of a plain database.
func (b *blockCalls) withNames(counts ledger.ChangeCounts) (named ledger.ChangeCounts, err error) {
	for _, count := range counts {
		contract, _, _, err := b.contracts.Contract(count.Contract)
		if err != nil {
			return nil, err
		}
		if table := contract.TableStoredAs(count.Table); table != nil {
			count.Table, count.Internal = table.Name, table.Internal
		}
		if !count.Internal {
			named = append(named, count)
		}
	}
	return named, nil
}

// rowsOf returns the rows that a transaction has changed.
func (b *blockCalls) rowsOf(position int) rowCounts {
	if b.counts != nil {
		return rowCounts{tables: b.counts[position]}
	}
	h := b.bodies[position].Header
	if h.Kind == sqlcontract.KindDeploy || h.Contract == ledger.RoleContract { // their receipts count rows of the system
		return rowCounts{}
	}
	return rowCounts{uncounted: int(b.receipts[position].Changed)}
}
