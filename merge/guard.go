package merge

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/restate"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Guard keeps a call out of a new block if it would succeed with another meaning than it had when it was made:
//
//   - The call depends on a part of a contract that has changed, see sqlcontract.Meanings.
//   - The call refers to a row that an earlier call inserted. Here the earlier call gave the row another key, or did not insert
//     it, and the call would still use the old key.
//   - The call refers to a row by its number. Here that row was deleted, and the number was generated again for a new row.
//   - The call inserts other rows here, so that its generated keys would belong to other rows.
//   - The call belongs to a waiting import, and others have changed its rows meanwhile, see outdated_import.go.
//
// On engine 2, a replayed transaction of the first kind is excluded with a verdict, see changed.go. In all other cases the guard
// gives no verdict, and a call that fails gets its usual receipt. A Guard serves one session, in one goroutine.
type Guard struct {
	Stopped []Stop // the calls that the guard has kept out, in order
	// Skip stops the calls that would be excluded for their changed meaning, so that they get no verdict. Allow lets all calls
	// run. A deploy is never skipped, and Allow only lets it fill a new column with generated values, see runDeploy.
	Skip, Allow bool
	// ChecksImports lets Run stop the call of an import whose rows others have changed since it was made.
	ChecksImports bool
	// NoInserts, unless it is nil, collects blocks that insert no numbered row. The guards of a merge in parts share it, or each
	// would read the blocks of all earlier parts again.
	NoInserts map[objectstore.Hash]bool

	past     *Past
	blocks   *history.Blocks
	facts    *facts.Reader
	refs     sqlcontract.References
	meanings sqlcontract.Meanings

	// About the session: its first indexed transactions are in positions and inserted.
	indexed   int
	positions map[objectstore.Hash]int
	inserted  map[string]insertion
	missing   map[string]bool                             // tells of a changed row whether it was missing before the session
	effects   map[objectstore.Hash]map[string]tableEffect // cache of effectOf

	waiting *waitingWork // nil until Prepare needs it
	backlog *Backlog     // see Follow; it may be nil

	importChecks

	// IsReused, which a plan sets, tells whether the target has given the key of a deleted row to another one, although it did not generate it.
	isReused  func(h sqlcontract.Header, block objectstore.Hash, key []byte) (bool, error)
	rowReader *lineage.Side     // see rowHistory
	restater  *restate.Restater // nil unless a plan restates edits in the session

	// About the blocks from which calls come:
	last       objectstore.Hash // see expect
	origins    map[objectstore.Hash]*origin
	insertions map[string]rowHistory

	histories map[string]targetHistory // see targetChanges

	onSource, onTarget *insertedKeys    // nil until they are needed
	first              objectstore.Hash // the block of the source for which onTarget was made
}

// Sources are the functions with which a Guard reads the ledger.
type Sources struct {
	// Scan reads the index of the store, see branch.History.Changed.
	Scan func(prefix []byte, fn func(key, value []byte) error) error
	// Contracts gives a state that has the contracts of a block.
	Contracts func(block objectstore.Hash) (objectstore.Hash, error)
	// Stored waits until the store has the target block. It may be nil.
	Stored func() error
}

// Stop is a call that a Guard has kept out of a block.
type Stop struct {
	Transaction sqlcontract.VerifiedTransaction
	Code        string // sqlcontract.CodeMeaningChanged or sqlcontract.CodeKeyChanged
	Cause       string
	Overwrites  bool // it belongs to an import, and would lose the work of others or its own

	byPlan bool // only Guard.IsReused has found the cause
}

// NewGuard returns a guard for a block on past.Target.
func NewGuard(past *Past, sources Sources) *Guard {
	g := &Guard{
		past: past, blocks: history.NewBlocks(past.History, past.Engine, history.Sources(sources)),
		positions: map[objectstore.Hash]int{}, inserted: map[string]insertion{}, effects: map[objectstore.Hash]map[string]tableEffect{},
		origins: map[objectstore.Hash]*origin{}, insertions: map[string]rowHistory{},
		missing: map[string]bool{}, histories: map[string]targetHistory{}, importChecks: newImportChecks(),
	}
	g.facts = facts.NewReader(past.History, g.blocks)
	return g
}

// Run runs a call that has waited for its producer, and checks it against the basis in its header. If the guard stops the
// call, the error is sqlcontract.ErrDeclined.
func (g *Guard) Run(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction) (sqlcontract.Receipt, error) {
	b, _, err := t.Basis()
	if err != nil {
		g.Stopped = append(g.Stopped, Stop{Transaction: t, Code: sqlcontract.CodeMeaningChanged, Cause: err.Error()})
		return sqlcontract.Receipt{}, sqlcontract.ErrDeclined
	}
	receipt, err := g.runWaiting(s, &checkedCall{VerifiedTransaction: t, basis: b, from: viewpoint{number: branch.Number(b.Seen)}})
	if fault.Is(err, branch.ShallowCode) { // the call has waited since before an archive was made; the block goes on without it
		g.Stopped = append(g.Stopped, Stop{Transaction: t, Code: sqlcontract.CodeKeyChanged, Cause: "its rows may have been replaced since, and " + err.Error()})
		return sqlcontract.Receipt{}, sqlcontract.ErrDeclined
	}
	return receipt, err
}

// runWaiting is run, with the check for the call of an import.
func (g *Guard) runWaiting(s *sqlcontract.Session, c *checkedCall) (sqlcontract.Receipt, error) {
	call, err := g.waitingImportOf(s, c.VerifiedTransaction, c.basis.Seen)
	if err != nil {
		return sqlcontract.Receipt{}, err
	}
	if call == nil {
		return g.run(s, c, nil)
	}

	stops := len(g.Stopped)
	receipt, err := g.run(s, c, call.accept)
	if call.failure != nil {
		return receipt, call.failure
	}
	if errors.Is(err, sqlcontract.ErrDeclined) && len(g.Stopped) == stops {
		g.Stopped = append(g.Stopped, Stop{Transaction: c.VerifiedTransaction, Code: sqlcontract.CodeMeaningChanged, Cause: call.cause, Overwrites: true})
	}
	return receipt, err
}

// checkedCall is a call with all that the guard compares.
type checkedCall struct {
	sqlcontract.VerifiedTransaction
	basis    sqlcontract.Basis
	state    objectstore.Hash // has the versions of the basis; zero for a basis from a header
	from     viewpoint
	versions []sqlcontract.ContractVersion // on the target
	moved    []movedRow

	reusesChosenKey bool // see Guard.IsReused
}

// run runs a call unless its basis does not hold.
func (g *Guard) run(s *sqlcontract.Session, c *checkedCall, accept func([]sqlcontract.RowChange) string) (receipt sqlcontract.Receipt, err error) {
	t := c.VerifiedTransaction
	if c.versions, err = s.Versions(t.Header().Contract); err != nil {
		return receipt, err
	}
	stop := Stop{Transaction: t, Code: sqlcontract.CodeMeaningChanged}
	if stop.Cause, err = g.meanings.Changed(s, t, c.basis.Versions, c.state); err != nil {
		return receipt, err
	}
	if stop.Cause != "" && s.MergesSchemas() && !g.Skip {
		return s.ExcludeChanged(t, stop.Cause)
	}
	if stop.Cause == "" {
		if len(c.basis.Rows) == 0 && !slices.ContainsFunc(slices.Collect(maps.Values(t.Arguments())), tablerow.IsNumber) {
			return s.RunIf(t, accept)
		}
		stop.Code = sqlcontract.CodeKeyChanged
		if c.moved, err = g.moved(s, c); err != nil {
			return receipt, err
		}
	}
	var failed error
	receipt, err = s.RunIf(t, func(written []sqlcontract.RowChange) string {
		code := ""
		if accept != nil {
			code = accept(written)
		}
		if code != "" && code != sqlcontract.Decline {
			return code
		}
		if stop.Cause == "" {
			if stop.Cause, failed = g.wrongRow(c, written); stop.Cause == "" && failed == nil {
				return code
			}
		}
		return sqlcontract.Decline
	})
	if failed != nil {
		return receipt, failed
	}
	if errors.Is(err, sqlcontract.ErrDeclined) && stop.Cause != "" {
		stop.byPlan = c.reusesChosenKey
		g.Stopped = append(g.Stopped, stop)
	}
	return receipt, err
}

// movedRow is a row of a basis that does not have its key here.
type movedRow struct {
	sqlcontract.NewRow
	now []byte // its state key here; nil if the earlier call did not insert it
}

// moved selects the rows of a call's basis that have another key here, or none. If the earlier call has not inserted a row, a
// generated key matters if another row has it, or, for a waiting call, if the earlier call may still arrive. A key that the
// sender chose matters if the target has inserted a different row with it.
func (g *Guard) moved(s *sqlcontract.Session, c *checkedCall) (list []movedRow, err error) {
	if err := g.index(s); err != nil {
		return nil, err
	}
	for _, row := range c.basis.Rows {
		if row.By.IsZero() { // known only after the call has run, see ownMoved
			continue
		}
		effect, err := g.effectOf(s, row)
		if err != nil {
			return nil, err
		}
		arrived := g.restater.HasBroughtRow(string(row.Key)) || g.restater.HasCancelled(row.By)
		if !arrived && len(effect.changed) == 0 {
			if arrived, err = g.past.reader().HasRestatedWhole(row.By); err != nil {
				return nil, err
			}
		}
		switch {
		case arrived:
		case len(effect.inserted) == row.Count:
			if now := effect.inserted[row.Index]; !bytes.Equal(now, row.Key) {
				list = append(list, movedRow{row, now})
			}
		case effect.changed[string(row.Key)]:
		case row.Generated:
			taken, err := s.HasRow(row.Key)
			if err != nil {
				return nil, err
			}
			if taken || c.state.IsZero() || len(effect.inserted) > 0 {
				list = append(list, movedRow{NewRow: row})
			}
		case namedBy(c.Arguments(), row.Key):
			u, err := g.unseen(c.from, string(row.Key))
			if err != nil {
				return nil, err
			}
			if u.inserted != nil && u.inserted.row.Value != row.Value {
				list = append(list, movedRow{NewRow: row})
			}
		}
	}
	return list, nil
}

// ownMoved selects the rows that a call has inserted itself, and to which it has given other keys than when it was made.
func ownMoved(rows []sqlcontract.NewRow, written []sqlcontract.RowChange) (list []movedRow, err error) {
	var effects map[string]tableEffect
	for _, row := range rows {
		if !row.By.IsZero() {
			continue
		}
		if effects == nil {
			if effects, err = effectsOf(written); err != nil {
				return nil, err
			}
		}
		table, _, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return nil, err
		}
		if now := effects[table].inserted; len(now) == row.Count && !bytes.Equal(now[row.Index], row.Key) {
			list = append(list, movedRow{row, now[row.Index]})
		}
	}
	return list, nil
}

// tableEffect is what a transaction did to one table on the target.
type tableEffect struct {
	inserted [][]byte // state keys, in order
	changed  map[string]bool
}

// effectOf tells what the call that inserted a row did to the row's table on the target, in this block or before.
func (g *Guard) effectOf(s *sqlcontract.Session, row sqlcontract.NewRow) (tableEffect, error) {
	table, _, err := tablerow.SplitKey(row.Key)
	if err != nil {
		return tableEffect{}, err
	}
	if effects, known := g.effects[row.By]; known {
		return effects[table], nil
	}
	changes, err := g.changesOf(s, row.By)
	if err != nil || len(changes) == 0 { // the call may still run in this block
		return tableEffect{}, err
	}
	g.effects[row.By], err = effectsOf(changes)
	return g.effects[row.By][table], err
}

// effectsOf groups the changes of a transaction by table.
func effectsOf(changes []sqlcontract.RowChange) (map[string]tableEffect, error) {
	effects := map[string]tableEffect{}
	for _, c := range changes {
		name, _, err := tablerow.SplitKey(c.Key)
		if err != nil {
			return nil, err
		}
		e := effects[name]
		if e.changed == nil {
			e.changed = map[string]bool{}
		}
		if e.changed[string(c.Key)] = true; len(c.Old) == 0 && len(c.New) > 0 {
			e.inserted = append(e.inserted, c.Key)
		}
		effects[name] = e
	}
	return effects, nil
}

// changesOf gives the rows that a transaction changed on the target, or none if it has no effect there.
func (g *Guard) changesOf(s *sqlcontract.Session, tx objectstore.Hash) ([]sqlcontract.RowChange, error) {
	if i, ok := g.positions[tx]; ok {
		return s.Changes(i), nil
	}
	if g.blocks.Stored != nil {
		if err := g.blocks.Stored(); err != nil {
			return nil, err
		}
	}
	block, position, err := g.past.reader().ExecutionByRules(tx, g.past.Target)
	if fault.Is(err, fault.HistoryMissing) { // this replica has only the header of the block, so the guard cannot confirm the key
		return nil, nil
	}
	if err != nil || block.IsZero() {
		return nil, err
	}
	return g.blocks.Changes(block, position)
}

// wrongRow names a moved row whose old key a call has used, or returns "". A call that has found the row under its new
// key, for example by a name, is right, unless an argument also leads it to the old key.
func (g *Guard) wrongRow(c *checkedCall, written []sqlcontract.RowChange) (string, error) {
	if cause, err := shiftedKey(c, written); cause != "" || err != nil {
		return cause, err
	}
	refers, err := g.refs.Of(c.versions, c.Header(), c.Arguments(), written)
	if err != nil {
		return "", err
	}
	own, err := ownMoved(c.basis.Rows, written)
	if err != nil {
		return "", err
	}
	for _, row := range slices.Concat(own, c.moved) {
		table, old, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return "", err
		}
		by := "the earlier call " + row.By.Short()
		if row.By.IsZero() {
			by = "it has"
		}
		cause := fmt.Sprintf("it refers to the row of %s that %s inserted with the key %s", table, by, tablerow.KeyText(old))
		if row.now == nil {
			return cause + ", but that call has not inserted this row here", nil
		}
		_, key, err := tablerow.SplitKey(row.now)
		if err != nil {
			return "", err
		}
		named := slices.ContainsFunc(old, func(cell any) bool { return hasValue(c.Arguments(), cell) && !slices.ContainsFunc(key, sameAs(cell)) })
		_, usesOld := refers[string(row.Key)]
		_, usesNew := refers[string(row.now)]
		if named && usesOld || !usesNew && (named || usesOld) {
			return cause + ", but here that row has the key " + tablerow.KeyText(key), nil
		}
	}
	return g.reusedKey(c, refers)
}

func sameAs(cell any) func(any) bool {
	return func(v any) bool { return sqlcontract.SameCell(v, cell) }
}

func hasValue(args map[string]any, cell any) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(args)), sameAs(cell))
}
