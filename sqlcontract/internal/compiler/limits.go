package compiler

import (
	"errors"
	"math"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// limit is a limit for dialect 1 and for dialect 2.
type limit [2]int

// in returns the limit for a dialect.
func (l limit) in(dialect int) int { return l[dialect-1] }

// limit returns a limit for the dialect of the source.
func (p *parser) limit(l limit) int { return l.in(p.Dialect) }

// The limits that real schemas exceed in dialect 1.
var (
	maxTables     = limit{64, 2000}
	maxColumns    = limit{256, 1000}   // in a table, since a row is one state value
	maxObjects    = limit{256, 10_000} // indexes, views and triggers together
	maxActions    = limit{256, 4000}   // preparing each statement takes time at every start
	maxInvariants = limit{64, 1000}    // checked after every transaction that changes their table
	maxRules      = limit{256, 10_000} // a merge looks them up for each cell
	maxArguments  = limit{MaxArguments, 32_766}
	maxExprDepth  = limit{100, 1000}                            // the binder adds levels
	maxProgram    = limit{25_000, 1 << 20}                      // VM instructions of a statement; SQLite's memory doubles, so the actual limit is lower
	maxSQL        = limit{aergosql.MaxSource + 1024, 64 << 20}  // bytes of a statement, with what the compiler adds
	maxLength     = limit{sqlfunc.MaxValue, sqlvalue.MaxLength} // bytes of a value, and so of the statement that creates an object
	maxWork       = limit{MaxWork, 30 * MaxWork}
)

// ArgumentLimit returns how many parameters ad-hoc statements may have in a dialect.
func ArgumentLimit(dialect int) int { return maxArguments.in(dialect) }

// WorkLimit returns the most work that compiling may take in a dialect.
func WorkLimit(dialect int) uint64 { return uint64(maxWork.in(dialect)) }

// Limits on the source of a contract in both dialects.
const (
	maxParams     = 64        // of one action; also the columns of a result and the names of an event
	maxFunctions  = 64        // each may be a module of its own
	maxUses       = 16        // looked up at every deploy; one transaction can open all of these contracts
	maxRoles      = 16        // in one ROLE (…)
	maxReadRules  = 32        // of one table; each is evaluated for each row that is read
	maxNesting    = 16        // nested IFs and FORs: bounds the executor's stack
	maxStatements = 1024      // in one action or MIGRATION
	maxMigrations = 256       // parsed at every compile, prepared once
	maxVersion    = 1_000_000 // largest version that a MIGRATION or USE can name
)

// Limits on a CREATE FUNCTION.
const (
	maxFunctionParams = 32
	maxModulePath     = 200 // bytes
)

// MaxArguments bounds the parameters of a statement in dialect 1, and the arguments of a transaction in engine 1. Ad-hoc statements have an argument for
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

	workBytes  = 8       // bytes of SQL that the binder reads
	workLength = 1 << 17 // the square of a statement's length is divided by it: SQLite compares each name of a WITH with all others
)

// SQLite's limits on one statement. They belong to engine 1.
const (
	maxCompound     = 50 // SELECTs of a UNION
	maxFunctionArgs = 64
)

// SetLimits sets SQLite's limits for contracts and replaces functions that can take quadratic time. For dialect 2 it adds
// the functions of its types.
// The compiler and the executor use the same limits, so that the executor can prepare everything
// that has compiled.
func SetLimits(c *sqlite.Conn, dialect int) error {
	for _, l := range []struct {
		id    sqlite.Limit
		value int
	}{
		{sqlite.LimitLength, maxLength.in(dialect)}, // bytes of one string or blob: bounds the work of one function call
		{sqlite.LimitSQLLength, maxSQL.in(dialect)},
		{sqlite.LimitColumn, maxColumns.in(dialect)},
		{sqlite.LimitExprDepth, maxExprDepth.in(dialect)},
		{sqlite.LimitCompound, maxCompound},
		{sqlite.LimitVDBEOp, maxProgram.in(dialect)}, // for a statement, and for each trigger
		{sqlite.LimitFunctionArg, maxFunctionArgs},
		{sqlite.LimitAttached, 0},
		{sqlite.LimitLikePattern, sqlfunc.MaxPattern},
		{sqlite.LimitVariable, maxArguments.in(dialect)},
		{sqlite.LimitTriggerDepth, 16},
	} {
		c.Limit(l.id, l.value)
	}
	if dialect > 1 {
		if err := DefineTypes(c); err != nil {
			return err
		}
	}
	return sqlfunc.Replace(c)
}

// DefineTypes defines the functions and collations that the binder writes.
func DefineTypes(c *sqlite.Conn) error {
	return errors.Join(sqlvalue.Register(c), pgvalue.Register(c, nil))
}

// Widen lets a connection prepare statements as large as those of dialect 2. See ir.RunOnce.
func Widen(conn *sqlite.Conn) {
	conn.Limit(sqlite.LimitFunctionArg, math.MaxInt32) // SQLite lowers it to the most that it can
	conn.Limit(sqlite.LimitVariable, maxArguments.in(2))
	conn.Limit(sqlite.LimitVDBEOp, maxProgram.in(2))
	conn.Limit(sqlite.LimitSQLLength, maxSQL.in(2))
}
