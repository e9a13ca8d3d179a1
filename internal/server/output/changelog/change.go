package changelog

import (
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// kind is what a person has done.
type kind int

const (
	edit        kind = iota // SQL, signed rows, or the action that an import has generated for one row
	imported                // the calls that load and remove the rows of a file
	deployed                // a new version of a contract
	action                  // a call of a hand-written action
	savedFile               // in the contract of files
	deletedFile             // in the contract of files
	granted                 // a role of a contract
	revoked                 // a role of a contract
	reverted                // the rows of an earlier change
	merged                  // a branch
	picked                  // some transactions of a branch
	began                   // the first block
	upkeep                  // a time stamp, or a block that only moves the clock
	unseen                  // read rules hide all transactions of the block
	missing                 // this replica has only the header of the block
)

// A Change is one or more transactions with which a person has done one thing.
type Change struct {
	kind     kind
	person   objectstore.Account // empty if the reader cannot know
	message  string
	contract string
	action   string // the name of a hand-written one
	failed   bool
	calls    int

	subject string              // of the first call: its text, its file or its role
	grantee objectstore.Account // of the first call

	rows   rowCounts
	schema []sqlcontract.SchemaChange
	origin string // the file from which a deploy has drafted its tables

	source   objectstore.Hash // of a merge
	excluded int              // calls that a merge has left out
}

// rowCounts has the numbers of changed rows.
type rowCounts struct {
	tables    ledger.ChangeCounts
	uncounted int // rows whose tables were not read
}

func (r rowCounts) total() int { return r.tables.Rows() + r.uncounted }

// plus returns the sum of two counts. It changes neither, because a cache may hold them.
func (r rowCounts) plus(other rowCounts) rowCounts {
	sum := rowCounts{slices.Clone(r.tables), r.uncounted + other.uncounted}
	for _, t := range other.tables {
		i := slices.IndexFunc(sum.tables, func(known ledger.TableCount) bool { return known.Contract == t.Contract && known.Table == t.Table })
		if i < 0 {
			sum.tables = append(sum.tables, t)
			continue
		}
		sum.tables[i].Added += t.Added
		sum.tables[i].Changed += t.Changed
		sum.tables[i].Removed += t.Removed
	}
	return sum
}

// isAlike reports whether one sentence can describe two changes.
func (c Change) isAlike(other Change) bool {
	return c.kind == other.kind && c.action == other.action && c.failed == other.failed && c.hasOriginOf(other)
}

// hasOriginOf reports whether one person has made two changes in one contract, with one message.
func (c Change) hasOriginOf(other Change) bool {
	return c.person == other.person && c.contract == other.contract && c.message == other.message
}

// setsUp reports whether a change is a deploy or a role that an import or a saved file has needed.
func (c Change) setsUp(other Change) bool {
	isSetup := c.kind == deployed || c.kind == granted
	return isSetup && !c.failed && other.needsSetup() && c.contract == other.contract
}

// givesToTeam reports whether a change is the grant that makes a contract the team's.
func (c Change) givesToTeam() bool {
	return c.kind == granted && !c.failed && c.calls == 1 && c.subject == sqlcontract.TeamRole && c.grantee == sqlcontract.TeamHolder
}

// completesSharing reports whether a change is the deploy that lets the editors write a contract, after a grant has given that to the team.
func (c Change) completesSharing(grant Change) bool {
	changesMore := slices.ContainsFunc(c.schema, func(s sqlcontract.SchemaChange) bool {
		return s.Sign != "+" || s.What != "ROLE (editor) MAY WRITE"
	})
	return grant.givesToTeam() && c.hasOriginOf(grant) && c.kind == deployed && !c.failed && !changesMore && c.rows.total() == 0
}

func (c Change) needsSetup() bool { return c.kind == imported || c.kind == savedFile }

// followedBy returns a change together with a later one.
func (c Change) followedBy(later Change) Change {
	c.calls += later.calls
	c.excluded += later.excluded
	c.rows = c.rows.plus(later.rows)
	c.schema = slices.Concat(c.schema, later.schema)
	return c
}
