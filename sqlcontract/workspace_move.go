package sqlcontract

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A workspace moves in one of three ways:
//
//   - A short log of one contract becomes the overlay of a new session on the stored state. No state is computed.
//   - A long log that the workspace already has stays where it is. Only the rows that others have changed are applied.
//   - Otherwise the whole log is applied to the stored state.

// Limits of handOver. SQLite commits after maxHandOvers states, so that a rollback does not lead to a state that is long gone.
const (
	maxHandOvers    = 32
	maxHandOverRows = 1024
)

// errLogConflict means that the changes of a log do not fit a newer state. Its rows are locked, so only a writer without locks can cause that.
var errLogConflict error = fault.New(fault.SerializationFailure, "Run the transaction again, from BEGIN.",
	"another writer, such as a merge, has changed a row or taken a unique value that the transaction has written")

// Has reports whether the workspace is at a state and a log.
func (w *Workspace) Has(state objectstore.Hash, log rowset.Log) bool {
	return w.block.Parent == state && w.log == log && log != (rowset.Log{}) // without changes, it may have the block of another transaction
}

// LogSize returns the size in bytes of the changes that the workspace has beyond its stored state.
func (w *Workspace) LogSize() int { return w.log.Size() }

// HasLongLog reports whether these changes are too many to be written again for each statement.
func (w *Workspace) HasLongLog() bool { return !w.log.IsShort() }

// MoveTo brings the workspace to the parent state of a block, and the changes of a log. It forks the files that it lacks from a tree, which may be nil.
// If the changes do not fit that state, MoveTo or the next step fails (AG0444).
func (w *Workspace) MoveTo(b Block, log rowset.Log, from *Tree) error {
	keepsLog := w.hasLong(log)
	if err := w.moveRows(b, log); err != nil {
		return errors.Join(err, w.rollback())
	}

	w.block, w.log = b, log
	if keepsLog { // a new fork would need all its rows again
		w.tree.setOrigin(from)
		return nil
	}
	return w.tree.ForkFrom(from)
}

// hasLong reports whether a log is long, and the workspace has its changes and perhaps later ones.
func (w *Workspace) hasLong(log rowset.Log) bool {
	if log.IsShort() || w.block.Parent.IsZero() {
		return false
	}
	_, isPast := w.log.ReadSince(log)
	return isPast
}

// moveRows gives the tree and the session the rows for MoveTo.
func (w *Workspace) moveRows(b Block, log rowset.Log) error {
	stored := prolly.Load(w.tree.engine.nodes, b.Parent)
	if w.hasLong(log) {
		state, err := w.follow(stored, log)
		if err == nil {
			return w.moveToState(b, state)
		}
		if !errors.Is(err, errFarState) {
			return err
		}
	}

	rows, err := log.NetSince(rowset.Log{})
	if err != nil {
		return err
	}
	if err := checkOldValues(stored, rows); err != nil {
		return err
	}
	if log.IsShort() {
		if isDone, err := w.handOver(b, stored, rows); isDone || err != nil {
			return err
		}
	}

	edits := make([]prolly.Edit, len(rows))
	for i, c := range rows {
		edits[i] = prolly.Edit{Key: c.Key, Value: c.New}
	}
	state, err := stored.Apply(edits)
	if err != nil {
		return err
	}
	return w.moveToState(b, state)
}

// moveToState gives the tree a state that has all changes. Without a hand-over, the files get its rows when they are used.
func (w *Workspace) moveToState(b Block, state *prolly.Map) error {
	if isDone, err := w.handOver(b, state, nil); isDone || err != nil {
		return err
	}
	err := w.rollback()
	w.tree.state = state
	return err
}

// checkOldValues fails with errLogConflict unless a state has the old values of some net changes. It leaves those with a deploy to the
// commit, because a migration does not list all old values.
func checkOldValues(state *prolly.Map, rows []rowset.Change) error {
	if slices.ContainsFunc(rows, isOfDeploy) {
		return nil
	}
	for _, c := range rows {
		value, _, err := state.Get(c.Key)
		if errors.Is(err, prolly.ErrErased) { // the commit compares its hash
			continue
		}
		if err != nil {
			return err
		}
		if !bytes.Equal(value, c.Old) && !RowChange(c).Derived() {
			return errLogConflict
		}
	}
	return nil
}

func isOfDeploy(c rowset.Change) bool { return bytes.HasPrefix(c.Key, contractRows) }

// errFarState means that applying a whole log to a state is easier than following the changes that lead to that state.
var errFarState = errors.New("the state is far from that of the workspace")

// follow returns a stored state with the changes of a log for which hasLong holds. It does not read that log.
func (w *Workspace) follow(stored *prolly.Map, log rowset.Log) (*prolly.Map, error) {
	others, err := changesBetween(prolly.Load(w.tree.engine.nodes, w.block.Parent), stored, log.Size())
	if err != nil { // the earlier state may be gone, and applying the log meets any fault of the new one again
		return nil, errFarState
	}
	undone, err := w.log.NetSince(log)
	if err != nil {
		return nil, err
	}
	if err := w.flush(); err != nil {
		return nil, err
	}

	var edits []prolly.Edit
	for _, c := range undone {
		edits = append(edits, prolly.Edit{Key: c.Key, Value: c.Old})
	}
	state, err := w.tree.state.Apply(edits)
	if err != nil {
		return nil, err
	}

	edits = nil
	for _, c := range others {
		own, _, err := state.Get(c.Key)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(own, c.Old) { // the log has this row too, so checkOldValues decides
			return nil, errFarState
		}
		edits = append(edits, prolly.Edit{Key: c.Key, Value: c.New})
	}
	return state.Apply(edits)
}

// changesBetween lists the rows in which two states differ. It fails if one is erased, or if their size exceeds a limit.
func changesBetween(from, to *prolly.Map, limit int) (rows []rowset.Change, err error) {
	err = prolly.Diff(from, to, nil, nil, func(key, old, new []byte) error {
		c := rowset.Change{Key: key, Old: old, New: new}
		_, wasErased := wire.ErasedHash(old)
		_, isErased := wire.ErasedHash(new)
		if limit -= c.Size(); limit < 0 || wasErased || isErased {
			return errFarState
		}
		rows = append(rows, c)
		return nil
	})
	return rows, err
}

// handOver replaces the session by one on a nearby state, with some net changes as its overlay. The new session inherits the SQLite transaction.
// Writing the rows that differ is much cheaper than a rollback, a commit of the new state and another BEGIN.
func (w *Workspace) handOver(b Block, base *prolly.Map, laid []rowset.Change) (isDone bool, err error) {
	if err := w.resume(); err != nil {
		return false, err
	}
	s := w.session
	if s == nil || len(s.began) != 1 || b.Engine != s.block.Engine {
		return false, nil
	}
	if w.unlisted != nil || s.violatesDeferred() { // SQLite would go on counting the violation
		return false, nil
	}

	db, next := s.began[0], w.tree.newSession(b)
	prefix := statetable.ContractPrefix(db.contract.Name)
	isElsewhere := func(c rowset.Change) bool { return !bytes.HasPrefix(c.Key, prefix) }
	if db.writer != nil || slices.ContainsFunc(laid, isElsewhere) {
		return false, nil
	}
	next.base = base
	if d, _ := next.find(db.contract.Name); d == nil || d.contract.Code != db.contract.Code {
		return false, nil
	}

	// After these failures the next use of the file starts from its last commit, and handles any error that remains.
	rows, err := s.overlay.Diff(s.base, base, prefix, maxHandOverRows)
	if err != nil {
		return false, w.rollback()
	}
	rows = rowset.Net(append(rows, laid...))
	db.capture = nil
	if err := db.conn.WithoutActions(func() error { return db.writeRows(statetable.Changes(rows).Each) }); err != nil {
		return false, w.rollback()
	}

	for i := range laid {
		next.overlay.Lay(&laid[i])
	}
	db.capture, next.touched, next.began, next.inherited = &next.capture, s.touched, s.began, db
	w.session, w.tree.session, w.tree.state = next, next, base
	if b.Parent != w.block.Parent {
		w.handOvers++
	}
	return true, nil
}

// resume begins a session for handOver after a flush has ended the last one, if the file of the last step is up to date.
func (w *Workspace) resume() error {
	db := w.tree.open[w.contract]
	if w.session != nil || w.block.Parent.IsZero() || db == nil || db.state.Root() != w.tree.state.Root() {
		return nil
	}
	if err := w.begin(); err != nil {
		return err
	}
	_, err := w.session.touch(w.contract)
	return err
}

// conflictIn returns errLogConflict if an error means that the state of a workspace violates a unique index, and otherwise nil.
func (t *Tree) conflictIn(err error) error {
	if t.unstored && statetable.IsDuplicate(err) {
		return errLogConflict
	}
	return nil
}
