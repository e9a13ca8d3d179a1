package sqlcontract

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// Limits on input and on the results of a transaction. Limits that a verifier must check belong to
// engine 1 and never change for this engine.
const (
	// EngineNumber is the number of the first engine. An engine is everything that decides how transactions run. Engine 1 is
	// SQLite 3.54.1 with its compile options, the connection settings, dialect 1 and the gas table. Only a directory record
	// changes the engine of a ledger.
	EngineNumber = 1
	// TeamEngine is engine 2 with the authority of a team, see [Team]. It is the engine of a new ledger.
	TeamEngine = 3
	// MaxEngine is the highest engine that this program has. It has all earlier ones, too.
	MaxEngine = TeamEngine

	// DefaultLife is how long a transaction is valid by default. MaxLife bounds its validity, and
	// so the time for which the state remembers salts.
	DefaultLife = 90 * 24 * time.Hour
	MaxLife     = 400 * 24 * time.Hour

	// DefaultGas is enough for about 50,000 rows. MaxGas bounds the time for a block.
	DefaultGas = 1_000_000
	MaxGas     = 100_000_000

	maxTransaction   = 1 << 20          // bytes: a deploy's source and a few signatures
	maxName          = aergosql.MaxName // of contracts and actions
	maxPreconditions = 64

	longWork = 20_000 // gas and work from which a call may yield: 3 to 20 ms. It decides no result.

	maxCachedKeys   = 4096 // parsed keys of signers in one Verifier, about 6 MB
	maxCachedHeader = 1024 // bytes of a header that DecodeHeader remembers

	// maxLoopRows bounds the memory for the rows of all running FORs, since gas alone would allow
	// gigabytes. A cell counts loopCell bytes and its length.
	maxLoopRows = 64 << 20
	loopCell    = 32

	// Limits for the explanation of a refusal, so that it does not scan a large table or fill the
	// screen.
	inspectSteps = 1_000_000 // VM steps, about 20 ms
	inspectRows  = 3         // rows of one table

	// MaxPatch bounds the arguments of a revert in bytes: its rows, and the ids of the transactions
	// that it reverts. Some 300,000 small rows fit, about as many as a call can change. Decoding them
	// takes up to 20 times as much memory. maxPatchName is longer than SQLite's longest name.
	MaxPatch     = 16 << 20
	maxPatchName = 1 << 10

	maxReceiptBody = 64 << 10 // returned rows and events together
	maxRowValue    = 8 << 20  // encoded cells of one row, on engine 1
)

// Limits of engine 2, where they differ from those of engine 1.
const (
	// MaxValue is the length of the longest text or BLOB in bytes. Engine 1 allows 64 KiB for a whole row.
	MaxValue = 16 << 20
	// MaxTransactionSize is the size of the largest transaction in bytes: the longest value, or a source with its modules. Engine 1
	// allows 1 MiB besides modules and the rows of a revert.
	MaxTransactionSize = txformat.MaxTransaction

	maxLongRow    = rowset.MaxRow
	maxArguments2 = 32_766 // of a transaction; SQLite allows no more parameters
)

// Limits on functions. They belong to engine 1; package wasm has those on one module.
const (
	// MaxModules bounds the bytes of all WebAssembly modules of one version of a contract.
	MaxModules = 8 << 20

	maxImages = 64 << 20 // bytes of memory with which the modules and scripts of one version begin

	// The libraries that one transaction calls, of all contracts, and those of one block. Those of one version always fit.
	maxLoadedSize = 1 << 30 // see function.Library.Size
	maxLoadedWork = MaxGas  // see function.Library.Work

	modulePart = 32 << 10 // bytes in a row of aergo_contract.module, so that a query can read the row
)
