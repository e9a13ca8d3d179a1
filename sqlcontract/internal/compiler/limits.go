package compiler

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Limits on the source of a contract. All of them belong to engine 1.
const (
	maxTables     = 64        // SQLite's limit for the tables of a join
	maxColumns    = 256       // in a table, since a row is one state value
	maxObjects    = 256       // indexes, views and triggers together
	maxActions    = 256       // preparing each statement takes time at every start
	maxInvariants = 64        // checked after every transaction that changes their table
	maxRules      = 256       // a merge looks them up for each cell
	maxParams     = 64        // of one action; also the columns of a result and the names of an event
	maxFunctions  = 64        // each may be a module of its own
	maxUses       = 16        // looked up at every deploy; one transaction can open all of these contracts
	maxRoles      = 16        // in one ROLE (…)
	maxNesting    = 16        // nested IFs and FORs: bounds the executor's stack
	maxStatements = 1024      // in one action or MIGRATION
	maxMigrations = 256       // parsed at every compile, prepared once
	maxVersion    = 1_000_000 // largest version that a MIGRATION or USE can name
	maxProgram    = 25_000    // VM instructions of a statement; SQLite's memory doubles, so the actual limit is 21,504
)

// Limits on a CREATE FUNCTION.
const (
	maxFunctionParams = 32
	maxModulePath     = 200 // bytes
)

// MaxArguments bounds the parameters of a statement and the arguments of a transaction. Ad-hoc statements have an argument for
// each value in them.
const MaxArguments = 1024

// The work of compiling is estimated in microseconds, from counts that are equal on every node: an instruction
// of the program is one. MaxWork bounds it for a contract. Without it a short source could take minutes: views
// double one another's size, and a join of many tables has many plans. The largest normal contracts need less
// than a tenth of it.
const (
	workName = 5 // a table, column or function that SQLite finds for a name
	workStep = 4 // a step of the search for a plan
	MaxWork  = 1_000_000

	workLength = 1 << 17 // the square of a statement's length is divided by it: SQLite compares each name of a WITH with all others
)

// SQLite's limits on one statement. They belong to engine 1.
const (
	maxCompound     = 50 // SELECTs of a UNION
	maxFunctionArgs = 64
)

// SetLimits sets SQLite's limits for contracts and replaces functions that can take quadratic time.
// The compiler and the executor use the same limits, so that the executor can prepare everything
// that has compiled.
func SetLimits(c *sqlite.Conn) error {
	for _, l := range []struct {
		id    sqlite.Limit
		value int
	}{
		{sqlite.LimitLength, sqlfunc.MaxValue},             // bytes of one string or blob: bounds the work of one function call
		{sqlite.LimitSQLLength, aergosql.MaxSource + 1024}, // the compiler may add STRICT, WITHOUT ROWID
		{sqlite.LimitColumn, maxColumns},
		{sqlite.LimitExprDepth, 100},
		{sqlite.LimitCompound, maxCompound},
		{sqlite.LimitVDBEOp, maxProgram}, // for a statement, and for each trigger
		{sqlite.LimitFunctionArg, maxFunctionArgs},
		{sqlite.LimitAttached, 0},
		{sqlite.LimitLikePattern, sqlfunc.MaxPattern},
		{sqlite.LimitVariable, MaxArguments},
		{sqlite.LimitTriggerDepth, 16},
	} {
		c.Limit(l.id, l.value)
	}
	return sqlfunc.Replace(c)
}
