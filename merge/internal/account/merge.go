package account

import (
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Merge has the facts about a merge, pull, push, rebase or cherry-pick.
type Merge struct {
	Ledger
	Source  []*Transaction // in their order
	Session []Run          // in their order
	Choices []Choice
	Ruled   map[string][]string // by state key, the stored names of the columns in which a MERGE RULE has settled a collision
}

// A Ledger reads the facts that are needed only for some rows.
type Ledger interface {
	// Row returns the value under a state key, or nil.
	Row(at State, key []byte) ([]byte, error)
	// Table returns a table by its stored name. It is nil if a migration lies between the states, unless that has only added or renamed columns.
	Table(contract, table string) (*Table, error)
	// TargetWrites returns the transactions that have written under a key on the target since the base, oldest first.
	TargetWrites(key []byte) ([]*Transaction, error)
	// Settled returns the state keys of the rows for which somebody has chosen in an earlier merge on the source.
	Settled() (map[string]bool, error)
}

// State names one of the four states of a merge.
type State int

const (
	Base State = iota
	Target
	Source
	Result
)

// A Table is that of the result, and can read the rows of all states.
type Table struct {
	*sqlcontract.Table
	Program *facts.Program // has its contract and the triggers
	Ruled   map[int]bool   // the positions among Values that a MERGE RULE combines, and -1 for whole rows
}

// A Transaction is a transaction of the source or the target.
type Transaction struct {
	Record
	ID       objectstore.Hash
	Original objectstore.Hash // the transaction that it restates, or else ID
	Kind     Kind
	Fate     Fate
	Reads    func(name string) bool // tells whether its SQL takes values from a table or column; nil without SQL
}

// A Record reads what a transaction has done on its own branch.
type Record interface {
	// List returns its change list, in key order.
	List() ([]sqlcontract.RowChange, error)
	// Change returns its writes, or nil if the list tells all.
	Change() (*facts.Change, error)
	// Program returns its statements, with the version of the contract on which they ran. It is nil for anything but a call.
	Program() (*facts.Program, error)
	// HasCopy tells whether another transaction may have brought the same change to the target.
	HasCopy() (bool, error)
}

// Kind says what a transaction means.
type Kind int

const (
	Values     Kind = iota // an import, signed row changes or the commit of a file, which mean the cells that they have changed
	Statements             // SQL about certain rows
	Backfill               // SQL about all rows that exist, or a step of a migration
	Call                   // the call of an action
	Patch                  // a revert, or the result of a merge by cell
)

// Fate is what the person who merges knows about a transaction.
type Fate int

const (
	Arrives Fate = iota
	Listed       // the merge lists it as excluded
	Decided      // somebody has left out its unit, or has accepted what that loses
	Shared       // the other side has a verdict on it already
)

// A Run is a transaction of the session.
type Run struct {
	For     *Transaction // that it is or restates; nil for a patch, and for one that repeats earlier choices
	IsNew   bool         // the merging account signs it
	Changes []sqlcontract.RowChange
	Writes  []sqlcontract.RowWrite // nil if Changes tells all
}

// A Choice settles a collision.
type Choice struct {
	Key    []byte
	Column string // "" for the whole row
	Take   State  // Target, Source, or Result for Value
	Value  any
}

// A Law is a rule that the result of every merge keeps.
type Law int

const (
	NothingLost Law = iota + 1
	NothingInvented
	RowExistsOnce
	ChangeCountsOnce
	ChoiceHolds
)

func (l Law) String() string {
	return [...]string{
		NothingLost:      "nothing is lost",
		NothingInvented:  "nothing is invented",
		RowExistsOnce:    "a row exists once and keeps its parent",
		ChangeCountsOnce: "a change counts once",
		ChoiceHolds:      "a choice holds",
	}[l]
}

// A Violation is a cell or a row in which the result breaks a law.
type Violation struct {
	Law    Law
	By     *Transaction // of the source, with the fate Arrives; nil if none has to do with the row
	Table  *Table
	Key    []byte
	Column string // "" for the whole row
}
