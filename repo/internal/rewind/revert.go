package rewind

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Range is what a revert undoes: the blocks after Since up to Last, or one transaction of Last.
type Range struct {
	Since, Last branch.Block
	Position    int  // of the transaction; -1 for all
	KeepsSchema bool // the deploys of contracts stay in effect, and only the other transactions are undone
}

// reverter makes the plan of a revert.
type reverter struct {
	*Plan
	Range
	onto    branch.Block
	written []sqlcontract.RowChange // by the transaction at Position
	guard   *merge.Guard
	files   []*file // the plain databases that the range has changed
}

// Revert plans the revert of a range on a head, see merge.Revert. The plan lists up to listed rows. The caller sets TakesBack.
// guard is that of a block on head.
func Revert(ctx context.Context, l *ledger.Ledger, guard *merge.Guard, head branch.Block, of Range, listed int) (*Plan, error) {
	r := reverter{Plan: newPlan(l, head, listed), Range: of, onto: head, guard: guard}
	r.title = "Revert " + of.String()
	if of.Position >= 0 {
		groups, err := l.Changes(of.Last)
		if err != nil {
			return nil, err
		}
		r.written = groups[of.Position]
	}
	tables, err := r.changedTables()
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		if err := r.checkRedirected(ctx, of.Since, t); err != nil {
			return nil, err
		}
		if err := r.checkSameRows(ctx, t); err != nil {
			return nil, err
		}
	}
	if err := r.addAll(ctx, tables); err != nil {
		return nil, err
	}
	for _, f := range r.files {
		if err := r.addFile(ctx, f); err != nil {
			return nil, err
		}
	}

	if r.IsEmpty() && len(r.Conflicts) == 0 {
		return nil, fault.New(fault.NothingToPick, "aergo show "+of.Last.ID.Short(), "there is nothing to revert: the transactions of block %s changed no row", of.Last.ID.Short())
	}
	return r.Plan, nil
}

func (r *reverter) addAll(ctx context.Context, tables []*table) error {
	for _, t := range tables {
		if err := r.add(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// each gives the changes of the range whose keys have a prefix, in key order. Rows that the engine manages are left out.
func (r *reverter) each(prefix []byte, fn func(sqlcontract.RowChange) error) error {
	rows := 0
	give := func(key, old, new []byte) error {
		if rows++; rows%prolly.BulkEdits == 0 {
			gcpace.Bulk()
		}
		if c := (sqlcontract.RowChange{Key: key, Old: old, New: new}); bytes.HasPrefix(key, prefix) && !c.Derived() {
			return fn(c)
		}
		return nil
	}
	if r.Position < 0 {
		var end []byte
		if prefix != nil {
			end = wire.KeyPrefixEnd(prefix)
		}
		return prolly.Diff(prolly.Load(r.l.Nodes(), r.Since.State), prolly.Load(r.l.Nodes(), r.Last.State), prefix, end, give)
	}
	for _, c := range r.written {
		if err := give(c.Key, c.Old, c.New); err != nil {
			return err
		}
	}
	return nil
}

// changedTables returns the tables of contracts that the range has changed, and notes the plain databases. It fails if the changes cannot be reverted.
func (r *reverter) changedTables() (tables []*table, err error) {
	directory, err := r.l.DD().Head()
	if err != nil {
		return nil, err
	}
	var prefix []byte // of the last table
	err = r.each(nil, func(c sqlcontract.RowChange) error {
		if erased, err := directory.Erased(sqlcontract.ValueID(c.Key, c.Old)); err != nil {
			return err
		} else if erased { // the value may still be here, while another branch has it
			return fault.New(fault.Erased, "Correct the other rows with a new call.", "%s cannot be restored: %w", r.l.RowName(r.Last.ID, ledger.HeldRow{Key: c.Key}), prolly.ErrErased)
		} else if prefix != nil && bytes.HasPrefix(c.Key, prefix) {
			return nil
		}
		contract, name, key, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return err
		}
		f, err := r.fileOfRow(contract, key)
		if err != nil {
			return err
		}
		if f != nil && contract != f.name {
			f.needsCommit = true
			return nil
		}
		stays, err := r.keepsRow(contract, key)
		if err != nil || stays {
			return err
		}
		if sqlcontract.IsSystem(contract) {
			return r.systemError(contract, key)
		} else if prefix, err = wire.AppendKey(nil, contract, name); err != nil {
			return err
		}
		if f != nil {
			f.tables = append(f.tables, name)
			return nil
		}
		t, err := r.table(contract, name)
		tables = append(tables, t)
		return err
	})
	return tables, err
}

// keepsRow reports whether a row records a version of a contract that is to stay, or a role that a new one has got with it. The rows of a
// plain database cannot be parted from its schema.
func (r *reverter) keepsRow(contract string, key []any) (bool, error) {
	if !r.KeepsSchema || contract != contractsTable && contract != ledger.RoleContract {
		return false, nil
	}
	name, _ := key[0].(string)
	if contract == ledger.RoleContract {
		_, err := r.l.Engine().ContractAt(r.Since.State, name)
		if !fault.Is(err, fault.NotDeployed) {
			return false, err
		}
	}

	c, err := r.l.Engine().ContractAt(r.Last.State, name)
	if fault.Is(err, fault.NotDeployed) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return c.Plain() == nil, nil
}

// singleCommand returns the command that reverts one of the transactions. It names their block only if there is just one.
func (r *reverter) singleCommand() string {
	if r.Last.Number != r.Since.Number+1 {
		return "aergo revert --tx ID"
	}
	return "aergo revert " + r.Last.ID.Short() + " --tx ID"
}

// table returns a table by its storage name.
func (r *reverter) table(contract, name string) (*table, error) {
	prefix, err := wire.AppendKey(nil, contract, name)
	if err != nil {
		return nil, err
	}

	engine := r.l.Engine()
	migrated, err := r.hasOtherValues(contract, name)
	if err != nil {
		return nil, err
	}
	was, err := engine.ContractAt(r.Last.State, contract)
	if err != nil {
		return nil, err
	}
	is, err := engine.ContractAt(r.onto.State, contract)
	if err != nil {
		return nil, err
	}
	if migrated || is.TableStoredAs(name) == nil {
		return nil, fault.New(fault.RevertSchemaChanged, "Correct the rows with a new call. To revert other transactions of the block: "+r.singleCommand(),
			"a later version of %s changed or dropped table %s, so the old rows cannot be restored", contract, name)
	}
	return r.newTable(is, is.TableStoredAs(name), func(fn func(sqlcontract.RowChange, []byte) error) error {
		return r.each(prefix, func(c sqlcontract.RowChange) error {
			if was.Code != is.Code {
				converted, err := merge.Convert(engine, []sqlcontract.RowChange{c}, r.Last.State, r.onto.State)
				if err != nil {
					return err
				}
				c = converted[0]
			}
			now, _, err := r.head.Get(c.Key)
			if err != nil {
				return err
			}
			return fn(c, now)
		})
	})
}

// hasOtherValues tells whether the range has migrated a table, or a later migration has done more than change its types.
func (r *reverter) hasOtherValues(contract, table string) (bool, error) {
	engine := r.l.Engine()
	since := prolly.Load(r.l.Nodes(), r.Since.State)
	if r.onto.Engine < 2 {
		return engine.Migrated(since.Get, r.head.Get, contract, table)
	}
	isMigrated, err := engine.MigratedApart(since.Get, r.head.Get, contract, table) // a merged branch has other numbers for its versions
	if err != nil || !isMigrated {
		return false, err
	}

	isInRange, err := engine.MigratedApart(since.Get, prolly.Load(r.l.Nodes(), r.Last.State).Get, contract, table)
	if err != nil || isInRange {
		return true, err
	}
	later, err := rowmigration.Between(engine, r.Last.State, r.onto.State, contract, table)
	return later == nil || !later.KeepsValues(), err
}

// withStaleIndexes replaces the tables of each full-text index that has a conflict by the deletion of its root.
func (r *reverter) withStaleIndexes(ctx context.Context, tables []*table) (list []*table, err error) {
	stale := map[*plaindb.Virtual]bool{}
	for _, t := range tables {
		v := indexOf(t.contract, t.Name)
		if v == nil || v.Root == nil || stale[v] {
			continue
		}
		err := t.each(ctx, func(r row) error {
			if len(r.Conflicts) > 0 {
				return fault.ErrEnough
			}
			return nil
		})
		if stale[v] = errors.Is(err, fault.ErrEnough); stale[v] {
			t, err = r.staleIndex(t.contract, v)
			list = append(list, t)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, t := range tables {
		if !stale[indexOf(t.contract, t.Name)] {
			list = append(list, t)
		}
	}
	return list, nil
}

// systemError is the error for a changed row of a system contract.
func (r *reverter) systemError(contract string, key []any) error {
	what := "the system contract " + contract
	if contract == contractsTable {
		what = fmt.Sprint("the schema of ", key[0])
	}
	next := r.systemAdvice(contract, key) + "\nTo revert a single change: " + r.singleCommand()
	return fault.New(fault.NotRevertible, strings.TrimSpace(next), "block %s changed %s, and a revert cannot change it", r.Last.ID.Short(), what)
}

// systemAdvice names the command that undoes a change of a system contract's row.
func (r *reverter) systemAdvice(contract string, key []any) string {
	switch contract {
	case contractsTable:
		name, _ := key[0].(string)
		if v, _ := r.l.Engine().Plain(r.Last.State, name); v.Source != "" {
			return fmt.Sprintf("A tracked database stays in the ledger. To stop tracking its file: aergo track --stop %s.", name)
		}
		return fmt.Sprintf("An import also changes the schema, if it has a new or wider column.\n"+
			"To bring back earlier rows or a dropped table: aergo restore %s TABLE\n"+
			"Before that restore, add a dropped column again with ALTER TABLE, and change a type back with ALTER COLUMN … TYPE.\n"+
			"If a number has only got more decimals, change its type back after the restore.\n"+
			"If you have deployed it from a file, deploy the earlier version of that file.", r.Since.ID.Short())
	case "aergo_role":
		return "Revoke the role, or grant it again: aergo revoke ROLE --from WHO --contract C."
	case sqlcontract.LinkContract:
		return "To stop a link: aergo call aergo_link.freeze name=NAME."
	case "aergo_merge":
		return "Deploy the source with the earlier MERGE RULE."
	}
	return ""
}
