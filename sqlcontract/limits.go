package sqlcontract

import (
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Limits on input and on the results of a transaction. Limits that a verifier must check belong to
// engine 1 and never change for this engine.
const (
	// EngineNumber identifies everything that decides how transactions run: SQLite 3.54.1 with its
	// compile options, the connection settings, dialect 1 and the gas table. Only a directory
	// record changes it.
	EngineNumber = 1

	// DefaultLife is how long a transaction is valid by default. MaxLife bounds its validity, and
	// so the time for which the state remembers salts.
	DefaultLife = 90 * 24 * time.Hour
	MaxLife     = 400 * 24 * time.Hour

	// DefaultGas is enough for about 50,000 rows. MaxGas bounds the time for a block.
	DefaultGas = 1_000_000
	MaxGas     = 100_000_000

	blindSize        = 32
	maxTransaction   = 1 << 20          // bytes: a deploy's source and a few signatures
	maxName          = aergosql.MaxName // of contracts and actions
	maxArguments     = 1024             // typed statements have one for each value in them
	maxPreconditions = 64

	rememberedKeys = 4096 // parsed keys of signers in one Verifier, about 6 MB
	mostRemembered = 1024 // bytes of a header that DecodeHeader remembers

	// maxLoopRows bounds the memory for the rows of all running FORs, since gas alone would allow
	// gigabytes. A cell counts loopCell bytes and its length.
	maxLoopRows = 64 << 20
	loopCell    = 32

	// Limits for the explanation of a refusal, so that it does not scan a large table or fill the
	// screen.
	lookSteps = 1_000_000 // VM steps, about 20 ms
	lookRows  = 3         // rows of one table

	// MaxPatch bounds the arguments of a revert in bytes: its rows, and the ids of the transactions
	// that it reverts. Some 300,000 small rows fit, about as many as a call can change. Decoding them
	// takes up to 20 times as much memory. maxPatchName is longer than SQLite's longest name.
	MaxPatch     = 16 << 20
	maxPatchName = 1 << 10

	maxReceiptBody = 64 << 10                          // returned rows and events together
	maxReceipt     = 256 << 10                         // an encoded receipt: body, overhead and names of columns
	changeLeaf     = 64 << 10                          // a leaf of a change list ends when it reaches this size
	maxRowValue    = 8 << 20                           // encoded cells of one row
	maxChangeLeaf  = changeLeaf + 2*maxRowValue + 4096 // the last row may exceed changeLeaf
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

// Limits on functions. They belong to engine 1; package wasm has those on one module.
const (
	// MaxModules bounds the bytes of all WebAssembly modules of one version of a contract.
	MaxModules = 8 << 20

	maxImages = 64 << 20 // bytes of memory with which the modules and scripts of one version begin

	// The libraries that one transaction calls, of all contracts, and those of one block. Those of one version always fit.
	maxLoadedSize = 1 << 30 // see function.Library.Size
	maxLoadedWork = MaxGas  // see function.Library.Work

	maxFunctionParams = 32
	maxModulePath     = 200
	modulePart        = 32 << 10 // bytes in a row of aergo_contract.module, so that a query can read the row
)

// The work of compiling is estimated in microseconds, from counts that are equal on every node: an instruction
// of the program is one. maxWork bounds it for a contract. Without it a short source could take minutes: views
// double one another's size, and a join of many tables has many plans. The largest normal contracts need less
// than a tenth of it.
const (
	workName = 5 // a table, column or function that SQLite finds for a name
	workStep = 4 // a step of the search for a plan
	maxWork  = 1_000_000

	workLength = 1 << 17 // the square of a statement's length is divided by it: SQLite compares each name of a WITH with all others
)

// SQLite's limits on one statement. They belong to engine 1.
const (
	maxCompound     = 50 // SELECTs of a UNION
	maxFunctionArgs = 64
)

// withLimit adds the size of a limit to a message of SQLite that lacks it.
func withLimit(message string) string {
	for begin, size := range map[string]int{
		"too many columns": maxColumns, "too many terms in compound": maxCompound, "too many arguments on function": maxFunctionArgs,
		"too many SQL variables": maxArguments, "string or blob too big": sqlfunc.MaxValue,
	} {
		if strings.HasPrefix(message, begin) {
			return fmt.Sprintf("%s: the limit is %d", message, size)
		}
	}
	return message
}

// setLimits sets SQLite's limits for contracts and replaces functions that can take quadratic time.
// The compiler and the executor use the same limits, so that the executor can prepare everything
// that has compiled.
func setLimits(c *sqlite.Conn) error {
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
		{sqlite.LimitVariable, maxArguments},
		{sqlite.LimitTriggerDepth, 16},
	} {
		c.Limit(l.id, l.value)
	}
	return sqlfunc.Replace(c)
}
