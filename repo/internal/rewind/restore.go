package rewind

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Scope chooses the rows of a restore.
type Scope struct {
	Names   []string // CONTRACT or CONTRACT.TABLE; none stands for all
	Deleted bool     // only the rows that are missing now
}

// restorer makes the plan of a restore.
type restorer struct {
	*Plan
	Scope
	onto      objectstore.Hash // the head
	to        branch.Block
	then      *prolly.Map // the state of to
	directory dd.State
	matched   map[string]bool // of Names

	hasMoved func(key []byte) (bool, error) // see merge.Guard.MovesSince
}

// Restore plans to give the rows of a head the values that they had at an earlier block. The plan lists up to listed rows.
func Restore(ctx context.Context, l *ledger.Ledger, head, to branch.Block, scope Scope, listed int) (*Plan, error) {
	return planRestore(ctx, l, head, to, prolly.Load(l.Nodes(), to.State), scope, listed)
}

// Follow plans to give the rows of a contract the values that they have in a state of another ledger. The contract must have the same
// source in both.
func Follow(ctx context.Context, l *ledger.Ledger, head branch.Block, other *prolly.Map, contract string) (*Plan, error) {
	return planRestore(ctx, l, head, head, other, Scope{Names: []string{contract}}, 0)
}

// planRestore takes the schemas and the history from the block to, and the rows from the state then.
func planRestore(ctx context.Context, l *ledger.Ledger, head, to branch.Block, then *prolly.Map, scope Scope, listed int) (*Plan, error) {
	directory, err1 := l.DD().Head()
	contracts, err2 := l.Engine().Contracts(head.State)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	hasMoved := commit.NewGuard(l, head.ID, nil).MovesSince(to.ID)
	r := restorer{newPlan(l, head, listed), scope, head.ID, to, then, directory, map[string]bool{}, hasMoved}
	r.restores = to.ID
	for _, name := range slices.Sorted(maps.Keys(contracts)) {
		if sqlcontract.IsSystem(name) || !r.reaches(name) {
			continue
		}
		if err := r.addContract(ctx, name); err != nil {
			return nil, err
		}
	}
	for _, name := range scope.Names {
		if !r.matched[name] {
			return nil, fault.New(fault.NoSuchTable, "Write CONTRACT or CONTRACT.TABLE. To list the contracts: aergo contract list --at "+to.ID.Short(), "block %s has no contract or table %q", to.ID.Short(), name)
		}
	}
	return r.Plan, r.findTakenBack(ctx, head)
}

// reaches reports whether the scope has any table of a contract.
func (s Scope) reaches(contract string) bool {
	return len(s.Names) == 0 || slices.ContainsFunc(s.Names, func(name string) bool {
		name, _, _ = strings.Cut(name, ".")
		return strings.EqualFold(name, contract)
	})
}

// names reports whether the scope has a name.
func (r *restorer) names(name string) (found bool) {
	for _, given := range r.Names {
		if strings.EqualFold(given, name) {
			r.matched[given], found = true, true
		}
	}
	return found
}

// askedNames returns the names of the scope or, if it has none, of all contracts that it covers.
func (r *restorer) askedNames() ([]string, error) {
	if len(r.Names) > 0 {
		return r.Names, nil
	}
	contracts, err := r.l.Engine().Contracts(r.to.State)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(contracts)), sqlcontract.IsSystem), err
}

func (r *restorer) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// versions are those of one contract.
type versions struct {
	was, is *sqlcontract.Contract
	all     bool               // the scope has all its tables
	renames plainmerge.Renames // of a plain database
}

// successor returns the present version of a table, or nil if it was dropped. A new table with its name takes its place.
func (v versions) successor(t *sqlcontract.Table) *sqlcontract.Table {
	if name := v.renames.Table(t.Name); name != "" {
		return v.is.Table(name)
	}
	if v.hasGivenName(t) {
		return nil
	}
	if same := v.is.TableStoredAs(t.StoredAs()); same != nil {
		return same
	} else if namesake := v.is.Table(t.Name); namesake != nil && v.was.TableStoredAs(namesake.StoredAs()) == nil {
		return namesake
	}
	return nil
}

// visibleName returns the name of a table, or of the virtual table that keeps its data there.
func visibleName(c *sqlcontract.Contract, table string) string {
	for _, v := range virtualTables(c) {
		if indexOf(c, table) == v || table == v.Name+"_config" || table == v.Name+"_content" && !v.External {
			return v.Name
		}
	}
	return table
}

// isManaged reports whether a table has fees, statistics or the counters of keys. These never go back.
func isManaged(t *sqlcontract.Table) bool {
	return sqlcontract.IsFeeTable(t.Name) || strings.HasPrefix(t.Name, "sqlite_")
}

// namesTable reports whether the scope has a table of the earlier version by its name, the old or the new one.
func (r *restorer) namesTable(v versions, t *sqlcontract.Table) bool {
	named := r.names(v.was.Name + "." + visibleName(v.was, t.Name))
	if now := v.successor(t); now != nil && v.was.Table(now.Name) == nil {
		return r.names(v.was.Name+"."+now.Name) || named
	}
	return named
}

func (r *restorer) addContract(ctx context.Context, name string) error {
	was, err := r.l.Engine().ContractAt(r.to.State, name)
	if fault.Is(err, fault.NotDeployed) {
		r.note("Contract %s was deployed later, and keeps its rows.", name)
		return nil
	} else if err != nil {
		return err
	}
	v := versions{was: was, all: len(r.Names) == 0 || r.names(name)}
	if v.is, err = r.l.Engine().ContractAt(r.head.Root(), name); err != nil {
		return err
	}
	if was.Plain() != nil && v.is.Code != was.Code {
		if v.renames, err = r.renamesOf(name); err != nil {
			return err
		}
	}
	chosen := slices.DeleteFunc(slices.Clone(was.Tables), func(t *sqlcontract.Table) bool { return isManaged(t) || !r.namesTable(v, t) && !v.all })
	if v.all && v.is.Code != was.Code {
		r.noteLaterVersion(v)
	}
	if v.is, err = r.createDropped(v, chosen); err != nil {
		return err
	}
	before := len(r.tables)
	for _, t := range chosen {
		if index := indexOf(v.is, t.Name); index == nil || r.restoresIndex(v, index) {
			if err := r.addTable(ctx, v, t); err != nil {
				return err
			}
		}
	}
	if err := r.addIndexes(ctx, v, r.tables[before:]); err != nil {
		return err
	}
	if err := r.checkReusedKeys(ctx, v, chosen, r.tables[before:]); err != nil {
		return err
	}
	r.noteCascades(v, chosen, r.tables[before:])
	return r.checkFile(ctx, v, chosen, r.tables[before:])
}

func (r *restorer) noteLaterVersion(v versions) {
	r.note("%s has a newer schema or code, which stays.", v.is.Name)
	for _, t := range v.is.Tables {
		if !isManaged(t) && visibleName(v.is, t.Name) == t.Name && !slices.ContainsFunc(v.was.Tables, func(was *sqlcontract.Table) bool { return v.successor(was) == t }) {
			r.note("Table %s.%s was created later, and keeps its rows.", v.is.Name, t.Name)
		}
	}
}

func (r *restorer) addTable(ctx context.Context, v versions, was *sqlcontract.Table) error {
	rows, err := r.newEarlierRows(v, was)
	if err != nil {
		return err
	}
	t, err := r.newTable(v.is, rows.is, rows.each)
	if err != nil {
		return err
	}
	t.asRows = v.is.Plain() != nil
	if err := r.add(ctx, t); err != nil {
		return err
	}
	if err := rows.noteEqualRows(t); err != nil {
		return err
	}
	if rows.moved > 0 {
		r.note("Rows of %s have other keys now, and do not come back: %d.", t, rows.moved)
	}
	if rows.erased > 0 {
		r.note("Erased rows of %s do not come back: %d.", t, rows.erased)
	}
	if t.AppendOnly && (t.ops[sqlcontract.RowDelete] || t.ops[sqlcontract.RowUpdate]) {
		return fault.New(fault.AppendOnlyViolation, r.othersAdvice(), "table %s is APPEND ONLY, so the rows that it got after block %s cannot be removed", t, r.to.ID.Short())
	}
	if err := r.checkRedirected(ctx, r.to, t); err != nil {
		return err
	}
	return r.checkMeaning(v, rows, len(t.ops) > 0)
}

func (r *restorer) othersAdvice() string {
	advice := "To restore other tables, name them: aergo restore " + r.to.ID.Short() + " CONTRACT.TABLE"
	if r.Deleted {
		advice += " --deleted"
	}
	return advice
}

// restoresIndex reports whether the earlier index of a virtual table fits the rows after the restore.
func (r *restorer) restoresIndex(v versions, index *plaindb.Virtual) bool {
	declaration := func(c *sqlcontract.Contract) string {
		if i := slices.IndexFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "table" && o.Name == index.Name }); i >= 0 {
			return c.Schema[i].SQL
		}
		return ""
	}
	return !r.Deleted && (v.all || !index.External) && declaration(v.was) == declaration(v.is)
}

// addIndexes makes the full-text indexes stale that may not fit the changed tables, since no trigger runs.
func (r *restorer) addIndexes(ctx context.Context, v versions, changed []*table) error {
	for _, index := range virtualTables(v.is) {
		affected := slices.ContainsFunc(changed, func(t *table) bool { return index.External || visibleName(v.is, t.Name) == index.Name })
		switch {
		case r.restoresIndex(v, index):
		case index.Root == nil && len(index.Index) > 0:
			r.note("The virtual table %s.%s keeps its index, which may not fit the restored rows.", v.is.Name, index.Name)
		case index.Root != nil && affected:
			t, err := r.staleIndex(v.is, index)
			if err != nil {
				return err
			}
			t.asRows = true
			if err := r.add(ctx, t); err != nil {
				return err
			}
		}
	}
	return nil
}
