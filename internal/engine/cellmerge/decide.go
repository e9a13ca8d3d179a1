// Package cellmerge decides what becomes of one cell when a change of the source meets the target.
//
// [Decide] is the rule for statements, imports, signed row changes, tracked files, reverts and waiting work. It sees values, but no SQL and no
// history: its callers say how a change was made. Only the consistent merge, which verifiers repeat, has a rule of its own.
package cellmerge

import "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"

// A Cell has the values of one cell. A change on the source has turned Base into Theirs, and the target has Ours.
type Cell struct {
	Base, Theirs, Ours any // Base is Absent if the change has inserted the row

	// IsComputed tells that the change may have computed its value from the old one. Equal values are then two changes, like two sales.
	IsComputed bool
	// Replay is nil unless the change is a statement, which means its SQL and not its values.
	Replay *Replay
}

// A Replay is what a statement does with a cell on the target.
type Replay struct {
	Result     any  // the value after it
	ReachesRow bool // it changes a cell of the row

	Assigns   bool // it assigns a value that does not depend on the old one
	MayAssign bool // it computes the cell, but may also choose a value for it, as with CASE

	IsMigration  bool // it belongs to a migration, which must never run twice
	ReadsTime    bool // its result depends on the time of the block
	FindsItsRow  bool // the target has the whole row as the statement has left it on the source, and the statement reads no other row
	OursIsCopied bool // an earlier step of a conversion has copied Ours to another place
}

// A Verdict says what becomes of a cell.
type Verdict int

// With these verdicts, the change needs no choice.
const (
	Untouched  Verdict = iota // the change leaves the cell alone, so Ours stays
	Arrives                   // the target has left the cell alone, so it gets Theirs
	Agreed                    // both sides have set the same value
	Added                     // the replay changes Ours by the same difference as on the source
	Recomputed                // the replay computes another change from Ours
	Reset                     // the replay only writes back a value that its author has seen, so Ours must stay
)

// With these verdicts, somebody's work would be lost or doubled.
const (
	Collides Verdict = iota + Reset + 1 // both sides have set the cell
	Omitted                             // the replay does not make the change
	Repeated                            // the target has the computed result already, and the replay changes it again
)

// Decide returns the verdict about a cell.
func Decide(c Cell) Verdict {
	if c.Replay != nil {
		return c.afterReplay()
	}

	switch {
	case Same(c.Base, c.Theirs):
		return Untouched
	case Same(c.Base, c.Ours):
		return Arrives
	case Same(c.Theirs, c.Ours) && !c.IsComputed:
		return Agreed
	}
	return Collides
}

func (c Cell) afterReplay() Verdict {
	changesThere := !Same(c.Base, c.Theirs)
	changesHere := !Same(c.Ours, c.Replay.Result)
	hasResult := Same(c.Theirs, c.Ours)

	switch {
	case !changesThere && !changesHere:
		return Untouched
	case Same(c.Base, c.Ours) && Same(c.Theirs, c.Replay.Result):
		return Arrives
	case !changesHere && hasResult:
		if _, isNumber := sqlvalue.Exact(c.Ours); c.IsComputed && isNumber { // two sales, of which this one finds nothing left
			return Omitted
		}
		return Agreed
	case !changesHere && !(c.IsComputed && c.Replay.ReachesRow):
		return Omitted
	case changesHere && c.replacesUnseenValue():
		if c.writesBackSeenValue() {
			return Reset
		}
		return Collides
	}

	adds := Alike(c.Base, c.Theirs, c.Ours, c.Replay.Result, 0)
	mayNotRepeat := c.Replay.IsMigration || c.IsComputed && !adds && !c.Replay.ReadsTime
	switch {
	case changesThere && changesHere && hasResult && mayNotRepeat:
		return Repeated
	case adds:
		return Added
	}
	return Recomputed
}

// replacesUnseenValue tells whether the replay disregards a value of the target that its author never saw.
func (c Cell) replacesUnseenValue() bool {
	r := c.Replay
	if Same(c.Base, c.Ours) || r.OursIsCopied {
		return false
	}

	onlyAssigns := r.Assigns && !c.IsComputed
	mayAssign := r.Assigns || r.MayAssign || !c.IsComputed
	return onlyAssigns || mayAssign && Same(c.Theirs, r.Result) || overwritesField(c.Base, c.Theirs, c.Ours, r.Result)
}

// writesBackSeenValue tells whether such a replay is no work of its author. An ORM also assigns the columns that have not changed, and two
// sides may both have swapped two cells.
func (c Cell) writesBackSeenValue() bool {
	if Same(c.Base, c.Theirs) {
		return Same(c.Theirs, c.Replay.Result)
	}
	return c.Replay.FindsItsRow && !c.IsComputed
}
