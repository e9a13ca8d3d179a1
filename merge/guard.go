package merge

import (
	"errors"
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

// This file has the Guard, and its check of one call in Guard.run. For example, a branch adds a customer, who gets the number 7, and then
// an order for customer 7. On main the new customer gets the number 8, so the replayed order would succeed for somebody else. The guard
// compares each call with its basis, which says what the call relied on when it was made (guard_basis.go).

// A Guard keeps a call out of a new block if it would succeed with another meaning than it had when it was made:
//
//   - The call depends on a part of a contract that has changed, see sqlcontract.Meanings.
//   - The call refers to a row that an earlier call inserted. Here the earlier call gave the row another key, or did not insert
//     it, and the call would still use the old key.
//   - The call refers to a row by its number. Here that row was deleted, and the number was generated again for a new row.
//   - The call inserts other rows here, so that its generated keys would belong to other rows.
//   - The call belongs to a waiting import, and others have changed its rows meanwhile, see guard_imports.go.
//
// On engine 2, a replayed transaction of the first kind is excluded with a verdict, see guard_changed_meaning.go. In all other cases
// the guard gives no verdict, and a call that fails gets its usual receipt. A Guard serves one session, in one goroutine.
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

	// About the session. Guard.index has read so many of its transactions into the maps below:
	indexed   int
	positions map[objectstore.Hash]int
	inserted  map[string]insertion
	missing   map[string]bool                             // tells of a changed row whether it was missing before the session
	effects   map[objectstore.Hash]map[string]tableEffect // cache of effectOf

	waiting *waitingWork // nil until Prepare needs it
	backlog *Backlog     // see Follow; it may be nil

	importChecks

	// isReused, which a plan sets, tells whether the target has given the key of a deleted row to another one, although it did not generate it.
	isReused  func(block objectstore.Hash, key []byte) (bool, error)
	rowReader *lineage.Side     // see rowHistory
	restater  *restate.Restater // nil unless a plan restates edits in the session

	// About the blocks from which calls come:
	last              objectstore.Hash // see expect
	insertionsByBlock map[objectstore.Hash]*blockInsertions
	insertions        map[string]rowHistory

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

}

// NewGuard returns a guard for a block on past.Target.
func NewGuard(past *Past, sources Sources) *Guard {
	g := &Guard{
		past: past, blocks: history.NewBlocks(past.History, past.Engine, history.Sources(sources)),
		positions: map[objectstore.Hash]int{}, inserted: map[string]insertion{}, effects: map[objectstore.Hash]map[string]tableEffect{},
		insertionsByBlock: map[objectstore.Hash]*blockInsertions{}, insertions: map[string]rowHistory{},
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
}

// run runs a call unless its basis does not hold. It first checks the contracts, and then the keys. Whether a call uses a wrong key shows
// only in its writes, so the call runs, and is declined before the session keeps them.
//
// A call whose contract has changed runs too, unless engine 2 excludes it: if it fails anyway, its usual receipt is right, and nothing is stopped.
//
// accept is the caller's own check of the writes, and may be nil. It returns "" to keep them, sqlcontract.Decline to take the call out of the
// block, or the code of an error with which the call fails.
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
		if callFails := code != "" && code != sqlcontract.Decline; callFails {
			return code
		}

		if stop.Cause == "" {
			stop.Cause, failed = g.wrongRow(c, written)
		}
		if stop.Cause != "" || failed != nil {
			return sqlcontract.Decline
		}
		return code
	})
	if failed != nil {
		return receipt, failed
	}
	if errors.Is(err, sqlcontract.ErrDeclined) && stop.Cause != "" {
		g.Stopped = append(g.Stopped, stop)
	}
	return receipt, err
}
