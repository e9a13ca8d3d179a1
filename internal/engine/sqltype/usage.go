package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// A Usage tells a merge what some statements read and write. All names are in lower case.
//
// It needs no schema, so it cannot tell two columns of one name apart. A merge therefore combines each answer with the rows that the
// statements have really changed. No verifier uses it.
type Usage struct {
	Targets []string // the tables that the statements write
	Copies  []Copy

	Inserts, Updates, Deletes bool // it has such a statement
	Upserts                   bool // an INSERT has ON CONFLICT
	Calls                     bool // it has a CALL or an EMIT, whose effect is more than its rows
	Queries                   bool // the client has seen stored rows, through a SELECT or a RETURNING
	HasSource                 bool // it has a SELECT or an UPDATE with FROM, so it may take values from other rows
	LooksUp                   bool // it uses a subquery as a single value

	names, tables map[string]bool // all that it mentions, and those among them that may be tables
	values        map[string]bool // see DerivesFrom
	filters       map[string]bool // see SelectsBy
	sets          map[string]setting

	deleted, reloaded []string // the tables after DELETE FROM; see Reloads
	readsAll          bool     // a written value comes from a SELECT *
	namesRows         bool     // see Sweeps
	hasPattern        bool     // it has LIKE or GLOB
	isUnknown         bool     // the parser cannot read it, so it may do anything
}

// A Copy fills a column with the unchanged values of another column, in all rows.
type Copy struct {
	FromTable, FromColumn string
	ToTable, ToColumn     string
}

// setting is the set of ways in which SET clauses give a column its value.
type setting uint8

const (
	assigns    setting = 1 << iota // the value does not depend on the old one
	computes                       // it names the old value, or the time of the block
	adds                           // it is the old value plus or minus something else
	chooses                        // it names the old value, but may ignore it
	calculates                     // it names the old value, and has an operator such as +
)

// Mentions tells whether the statements name a table, a column, a function or a parameter such as @time.
func (u *Usage) Mentions(name string) bool { return u.has(u.names, name) }

// MentionsTable is Mentions for tables and views.
func (u *Usage) MentionsTable(name string) bool { return u.has(u.tables, name) }

// SelectsBy tells whether a table or a column appears in the WHERE clause of a statement.
func (u *Usage) SelectsBy(name string) bool { return u.has(u.filters, name) }

// DerivesFrom tells whether a written value comes from a table or a column. A condition does not count. Neither does a column to which the
// statements only add, because the difference does not depend on its value.
func (u *Usage) DerivesFrom(name string) bool { return u.readsAll || u.has(u.values, name) }

// Reads is DerivesFrom, but also counts a column to which the statements add.
func (u *Usage) Reads(name string) bool { return u.DerivesFrom(name) || u.isSet(name, adds) }

func (u *Usage) has(names map[string]bool, name string) bool {
	return u.isUnknown || names[aergosql.Fold(name)]
}

// Assigns tells whether a SET gives a column a value that does not depend on its old value.
func (u *Usage) Assigns(column string) bool { return u.isSet(column, assigns) }

// Computes tells whether a SET computes a column from its old value, or from the time of the block.
func (u *Usage) Computes(column string) bool { return u.isSet(column, computes) }

// MayAssign tells whether a SET names the column in its value, but may still ignore the old one. Examples are coalesce(:new, note), and
// a column of the same name in another table.
func (u *Usage) MayAssign(column string) bool { return u.isSet(column, chooses) }

// OnlyChooses tells whether the statements either keep the old value of a column or ignore it, and calculate nothing.
func (u *Usage) OnlyChooses(column string) bool {
	return u.MayAssign(column) && !u.isSet(column, calculates)
}

// OnlyAddsTo tells whether every SET of a column adds or subtracts a value, and no other value depends on it.
func (u *Usage) OnlyAddsTo(column string) bool {
	return u.isSet(column, adds) && !u.DerivesFrom(column) && !u.Assigns(column)
}

func (u *Usage) isSet(column string, how setting) bool {
	return u.isUnknown || u.sets[aergosql.Fold(column)]&how != 0
}

// AssignsAny tells whether Assigns is true of any column.
func (u *Usage) AssignsAny() bool { return u.setsAny(assigns) }

// ComputesAny tells whether Computes is true of any column.
func (u *Usage) ComputesAny() bool { return u.setsAny(computes) }

func (u *Usage) setsAny(how setting) bool {
	for _, ways := range u.sets {
		if ways&how != 0 {
			return true
		}
	}
	return u.isUnknown
}

// CopiesValues tells whether a written value may come from another column.
func (u *Usage) CopiesValues() bool {
	for name := range u.values {
		if !u.Computes(name) {
			return true
		}
	}
	return u.Calls
}

// Sweeps tells whether the statements treat all rows of their tables alike, as a backfill does. They do not if they name rows, by VALUES or
// by a condition with = or IN, or if they give constant values to the rows that match a pattern.
func (u *Usage) Sweeps() bool {
	correctsByPattern := u.hasPattern && u.AssignsAny() && !u.CopiesValues() && !u.ComputesAny()
	return len(u.Targets) > 0 && !u.namesRows && !u.Calls && !correctsByPattern
}

// RecordsMigration tells whether a statement writes the table in which a migration tool lists what it has run.
func (u *Usage) RecordsMigration() bool {
	return slices.ContainsFunc(u.Targets, sqltext.IsMigrationTable)
}

// Reloads tells whether new rows may take the place of old ones in a table: by a REPLACE, or by an INSERT after a DELETE.
func (u *Usage) Reloads(table string) bool { return slices.Contains(u.reloaded, aergosql.Fold(table)) }
