package plainmerge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
)

// Input has the versions to merge.
type Input struct {
	Base         plaindb.Version
	Ours, Theirs Side
	Compile      plaindb.Compiler

	// Later is the version to which further merges will lead theirs, or zero. No renumbered row gets one of its numbers.
	Later plaindb.Version
	// LaterNumbers has the numbers that work on top of ours has used already, by the folded names of ours' tables.
	LaterNumbers map[string]UsedNumbers

	// IsPick tells that ours need not descend from the base.
	IsPick bool
	// Earlier has what the merges of the commits before a picked one have learned.
	Earlier Memory
	// AsksAboutOrphans makes a deleted row to which the other side has begun to refer a conflict, instead of a flaw of the result.
	AsksAboutOrphans bool

	// Rules are the accepted merge rules of the database.
	Rules plainrules.Rules
	// TheirKeysAreShared tells that other branches rely on the keys of theirs, so that a rule renumbers the row of ours instead.
	TheirKeysAreShared bool
	// Followed has the tables for which somebody has accepted the suspected references, see suspects.go.
	Followed []string

	// Choose returns the choice for a conflict. It may be nil.
	Choose func(Conflict) Choice
	// SharesCommits tells that both sides may have one commit that the base lacks. Counters cannot be added up then.
	SharesCommits bool
	// HasCopies tells that a side has a commit which a merge has signed in the place of others.
	HasCopies bool
}

// A Side is a version that descends from the base.
type Side struct {
	plaindb.Version
	History
}

// A History tells what has happened to the rows of a side since the base.
type History interface {
	// HasInserted tells whether the side has got a row under a state key that is not the row of the base.
	HasInserted(key []byte) (bool, error)
	// HasReceived tells whether a merge or a rename has inserted the side's row under a state key. Then HasInserted may not know whose row it is.
	HasReceived(key []byte) (bool, error)
	// HasEdited tells whether a commit without a change of the schema has written the row under a state key.
	HasEdited(key []byte) (bool, error)
	// Restated returns those past values of the side's row under a state key that a merge has copied, to this side or from it.
	Restated(key []byte) ([][]byte, error)
	// Values returns all values that the side's row under a state key has had.
	Values(key []byte) ([][]byte, error)
	// ValuesInBase returns the values that the base's row under a state key has had.
	ValuesInBase(key []byte) ([][]byte, error)
	// HasRestatedInsertion tells whether a merge has restated, for the side, the commit that has inserted the base's row under a state key.
	HasRestatedInsertion(key []byte) (bool, error)
	// HadRowBefore tells whether the side had its row under the state key own before it got that commit.
	HadRowBefore(own, key []byte) (bool, error)
	// Commits returns the commits that the base lacks, oldest first.
	Commits() ([]Commit, error)
}

// A Commit is one change of a side.
type Commit struct {
	Before, After plaindb.Version

	IsCopy   bool // a merge has signed it in the place of other commits
	IsShared bool // the other side has it too
	IsInBase bool // the base has it too, so a merge has brought it
	IsTyped  bool // it has the edits of table files

	Original *Commit // of a copy; nil if this replica lacks it

	// Moves has the new state keys of all rows that have left theirs, by the old ones, with nil for a deleted row. It is nil unless its
	// signer has recorded them.
	Moves map[string][]byte
}

func (c *Commit) isMigration() bool { return c.Before.Source != c.After.Source }

// mayBe tells whether a commit of the other side may be the same one, or a copy of it.
func (c *Commit) mayBe(other *Commit) bool {
	return c.IsShared && (other.IsShared || other.IsCopy) || other.IsShared && c.IsCopy
}

// NoHistory is the History of a side that is one commit away from the base. Other histories embed it for what they cannot tell.
type NoHistory struct{}

func (NoHistory) HasInserted([]byte) (bool, error)          { return false, nil }
func (NoHistory) HasReceived([]byte) (bool, error)          { return false, nil }
func (NoHistory) HasEdited([]byte) (bool, error)            { return false, nil }
func (NoHistory) Restated([]byte) ([][]byte, error)         { return nil, nil }
func (NoHistory) Values([]byte) ([][]byte, error)           { return nil, nil }
func (NoHistory) ValuesInBase([]byte) ([][]byte, error)     { return nil, nil }
func (NoHistory) HasRestatedInsertion([]byte) (bool, error) { return false, nil }
func (NoHistory) HadRowBefore(_, _ []byte) (bool, error)    { return false, nil }
func (NoHistory) Commits() ([]Commit, error)                { return nil, nil }

// A Choice settles a conflict. The zero Choice leaves it open.
type Choice struct {
	Take  Take
	Value any // for TakeValue
}

// Take says what a Choice keeps.
type Take int

const (
	TakeOurs Take = iota + 1
	TakeTheirs
	TakeValue
	TakeBoth // two rows with one UNIQUE value become one; of two with only one number, theirs gets another one
)

// A Conflict is a cell or a row that needs a choice. Until then, the result has ours.
type Conflict struct {
	Table              string
	Key                []byte // the state key in the result
	Base, Ours, Theirs []any  // the value cells in the merged table; nil if that version lacks the row
	Column             int    // an index into them, or WholeRow
	ColumnName         string // empty for WholeRow
	TwoRows            bool   // the sides have different rows under the key
	CanKeepBoth        bool   // the two rows have a number or a UNIQUE value in common, so TakeBoth settles the conflict
	Joins              bool   // they have a UNIQUE value in common

	columns []slot // of the value cells, in a conflict about a whole row
	links   []int  // the value cells that a cascade may change
}

// Continues tells whether the conflict is about a further change of the row that they have had in an earlier one. The schema may have changed
// meanwhile: a renamed column keeps its place, and the others keep their names when columns are added or dropped.
func (c Conflict) Continues(earlier Conflict) bool {
	if c.Base == nil || earlier.Theirs == nil {
		return false
	}
	byPlace := func(i int) int { return i }
	if len(c.Base) == len(earlier.Theirs) && c.startsFrom(earlier.Theirs, byPlace) {
		return true
	}

	byName := func(i int) int {
		return slices.IndexFunc(earlier.columns, func(s slot) bool { return sameName(s.Name, c.columns[i].Name) })
	}
	return c.startsFrom(earlier.Theirs, byName)
}

// startsFrom tells whether the base agrees with a row in the columns that both have. placeOf returns the index of a cell in that row, or -1.
func (c Conflict) startsFrom(cells []any, placeOf func(int) int) bool {
	hasCommonColumn := false
	for i, cell := range c.Base {
		at := placeOf(i)
		if at < 0 {
			continue
		}
		if !sameCell(cell, cells[at]) && !slices.Contains(c.links, i) {
			return false
		}
		hasCommonColumn = true
	}
	return hasCommonColumn || len(c.Base) == 0 // a table may have only its key
}

// Lossless returns the choice that gives up no row. It is zero if there is none.
func (c Conflict) Lossless() Choice {
	switch {
	case c.CanKeepBoth:
		return Choice{Take: TakeBoth}
	case c.Ours == nil:
		return Choice{Take: TakeTheirs}
	case c.Theirs == nil:
		return Choice{Take: TakeOurs}
	}
	return Choice{}
}

// WholeRow is the Column of a conflict that is about a row.
const WholeRow = -1

// A Revert is a database without the changes of some commits: the merge of Present and Before, whose base is After.
type Revert struct {
	Result
	Before, After, Present plaindb.Version
}

// Result is a merged version.
type Result struct {
	plaindb.Version
	Conflicts []Conflict
	// Joinable has the new rows of theirs that have a UNIQUE value of a new row of ours. Unless a choice joins them or gives one up, the
	// version has both rows, which is a flaw.
	Joinable []Conflict

	// Obstacles say why there is no merged version. Problems say what is wrong with the one that there is, and Orphans which of its rows
	// refer to one that is gone.
	Obstacles, Problems, Orphans []string

	// FollowsRows tells that a merge by names and keys would bring a change to the wrong place. Combines tells that it would only stop.
	FollowsRows, Combines bool
	// MissesIndex tells that a side has rows which wait for a rebuild of a full-text index, so that the other side's index lacks them.
	MissesIndex bool
	// Counts tells that a side has changed a table with a counter, and a table whose triggers add to that.
	Counts bool
	// MayNeedRuledParent tells that an open choice may keep a row whose deleted parent only a rule names. A merge by cell would not bring it back.
	MayNeedRuledParent bool
	// Renumbered has the tables in which rows of theirs have got other numbers.
	Renumbered []string
	// Ruled has the conflicts of cells that rules have decided.
	Ruled []Conflict
	// Learned is for Input.Earlier.
	Learned Memory

	departures
}

// Add adds the findings of the next merge into the same file.
func (r *Result) Add(next Result) {
	r.Conflicts = append(r.Conflicts, next.Conflicts...)
	r.Joinable = append(r.Joinable, next.Joinable...)
	r.Obstacles = append(r.Obstacles, next.Obstacles...)
	r.Problems = append(r.Problems, next.Problems...)
	r.Orphans = append(r.Orphans, next.Orphans...)
	r.Ruled = append(r.Ruled, next.Ruled...)
	r.Renumbered = append(r.Renumbered, next.Renumbered...)
	r.FollowsRows = r.FollowsRows || next.FollowsRows
	r.Combines = r.Combines || next.Combines
	r.Counts = r.Counts || next.Counts
	r.MayNeedRuledParent = r.MayNeedRuledParent || next.MayNeedRuledParent
	r.MissesIndex = r.MissesIndex || next.MissesIndex
}

// The indexes of the three versions in arrays.
const (
	base = iota
	ours
	theirs
)

var (
	sides    = []int{ours, theirs}
	versions = []int{base, ours, theirs}
)

func opposite(side int) int { return ours + theirs - side }

// A merger has the state of one merge.
type merger struct {
	Input
	Result

	versions  [3]plaindb.Version
	histories [3]History // nil for the base
	links     [3]links   // from each side to the base

	tables   []*table // parents first
	byName   map[string]*table
	triggers []trigger
	suspects []*suspect
	counted  map[countedRows][]func(row) bool // cache of countedRows.parents

	keptParents    map[baseRow]bool   // see keepParents
	mayKeepBoth    bool               // a conflict between two rows with one number is open
	hasChangedKeys bool               // an entry has a keyFrom
	hasDisputes    bool               // an entry isDisputed
	lost           map[string]lostKey // by its fingerprint
	edits          map[string][]byte  // of ours, by state key
}

// Merge applies the changes from the base to theirs to ours.
func Merge(in Input) (Result, error) {
	stored := in.Base
	var err error
	if in.Base, err = baseWithSharedMigrations(in); err != nil {
		return Result{}, err
	}

	merged, err := mergeKeeping(in, map[baseRow]bool{})
	if err != nil || merged.FollowsRows {
		return merged, err
	}
	merged.FollowsRows, err = deletesMigratedRow(stored, in)
	return merged, err
}

// mergeKeeping is Merge, but some deleted rows stay because kept rows refer to them. It adds to these, and begins again if there are more.
func mergeKeeping(in Input, keptParents map[baseRow]bool) (Result, error) {
	m := &merger{Input: in, byName: map[string]*table{}, counted: map[countedRows][]func(row) bool{}, edits: map[string][]byte{}}
	m.lost, m.keptParents = map[string]lostKey{}, keptParents
	m.Learned, m.movedTo = newMemory(), map[string][]byte{}
	m.versions = [3]plaindb.Version{in.Base, in.Ours.Version, in.Theirs.Version}
	m.histories = [3]History{nil, in.Ours.History, in.Theirs.History}

	if mayUndo := in.SharesCommits || len(in.Earlier.deleted) > 0; mayUndo { // a change that both sides have had
		return m.merge()
	}
	isTheirsUnchanged, err := in.Theirs.Equal(in.Base)
	if err != nil {
		return Result{}, err
	}
	if isTheirsUnchanged {
		return Result{Version: in.Ours.Version}, nil
	}
	isOursUnchanged, err := in.Ours.Equal(in.Base)
	if err != nil {
		return Result{}, err
	}
	if isOursUnchanged {
		return m.takeTheirs()
	}
	return m.merge()
}

// merge runs the steps of a merge.
func (m *merger) merge() (Result, error) {
	for _, step := range []func() error{m.mergeSchemas, m.matchTables, m.decideRows, m.writeRows, m.mergeCounters, m.mergeIndexes, m.applyEdits} {
		if err := step(); err != nil {
			return Result{}, err
		}
		if len(m.Obstacles) > 0 {
			return Result{Version: m.Ours.Version, Obstacles: m.Obstacles, FollowsRows: m.FollowsRows}, nil
		}
	}
	if m.keepParents() {
		return mergeKeeping(m.Input, m.keptParents)
	}

	// A merge by cell would apply the choices neither to the counters, nor to a row under its other key.
	m.Combines = m.Combines || m.Counts && m.hasDisputes || m.hasChangedKeys && len(m.Conflicts) > 0
	m.MayNeedRuledParent = len(m.Conflicts)+len(m.Orphans) > 0 && m.deletesRuledParent()
	return m.Result, nil
}

// decideRows finds the rows that either side has changed, and decides which of them stay under which numbers.
func (m *merger) decideRows() error {
	for _, t := range m.tables {
		err := t.readChanges()
		if err != nil {
			return err
		}
		if t.changed[ours] && t.changed[theirs] {
			if t.isTyped, err = m.isTypedByASide(t); err != nil {
				return err
			}
		}
	}
	m.checkUnknownTriggers()

	for _, t := range m.tables {
		if err := m.includeCounters(t); err != nil {
			return err
		}
		if err := m.identifyRows(t); err != nil {
			return err
		}
		if err := m.decideFates(t); err != nil {
			return err
		}
		m.checkSuspects(t)
		if m.IsPick {
			m.learnFrom(t)
		}
	}
	m.mayKeepBoth = slices.ContainsFunc(m.Conflicts, func(c Conflict) bool { return c.CanKeepBoth })
	return nil
}

func (m *merger) applyEdits() (err error) {
	edits := make([]prolly.Edit, 0, len(m.edits))
	for _, key := range slices.Sorted(maps.Keys(m.edits)) {
		edits = append(edits, prolly.Edit{Key: []byte(key), Value: m.edits[key]})
	}
	m.Rows, err = m.Ours.Rows.Apply(edits)
	return err
}

func (m *merger) choiceFor(c Conflict) Choice {
	if c.Table == plaindb.LayoutTable && m.HasTableFiles() { // a fact too many does no harm
		return cmp.Or(c.Lossless(), Choice{Take: TakeOurs})
	}
	if m.Choose == nil {
		return Choice{}
	}
	return m.Choose(c)
}

// maxProblems bounds Result.Problems and Result.Orphans.
const maxProblems = 10

func (m *merger) addProblem(format string, args ...any) {
	m.Problems = withProblem(m.Problems, fmt.Sprintf(format, args...))
}

func withProblem(list []string, text string) []string {
	if len(list) == maxProblems || slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func (m *merger) addObstacle(format string, args ...any) {
	m.Obstacles = append(m.Obstacles, fmt.Sprintf(format, args...))
}
