package wasm

// StepsPerGas is the number of steps that take about a microsecond, with room for slow instructions.
const StepsPerGas = 1024

// Prices in steps. An instruction that is not listed costs one step; nop, block, loop, else and end are free,
// but see function.join.
const (
	stepsAccess   = 3  // a load or a store, which may miss the processor's caches
	stepsFloat    = 4  // an instruction that can give a NaN, or converts between integers and floats
	stepsDivide   = 16 // a division, a remainder or a square root
	stepsTable    = 4  // br_table
	stepsCall     = 12 // and one step for each parameter and result
	stepsIndirect = 12 // more for call_indirect
	stepsBulk     = 16 // memory.copy and memory.fill, besides their bytes
	stepsHost     = 256
	stepsInvoke   = 512
	stepsRun      = 2 << 10
	stepsRestore  = 2 << 10  // for each run, a page of the image
	stepsGrow     = 32 << 10 // a new page of memory, also of the first memory

	bytesPerStep  = 8 // copied or filled, also by the host
	localsPerStep = 8 // cleared when a function begins
	valuesPerStep = 4 // copied where paths join

	// An arm of an if with at most this many steps is paid together with the code around it.
	smallArm = 8

	// The module returns to Go after this many steps. The number changes no result.
	slice = 2 << 20
)

// Limits on a run.
const (
	// Page is the size of a page of WebAssembly's memory, in bytes.
	Page = 64 << 10
	// DefaultMemory is the most memory of a module in bytes, unless Options.Memory says otherwise.
	DefaultMemory = 64 << 20
	// StartSteps is the budget of Module.Start.
	StartSteps = 1_000_000 * StepsPerGas

	// MaxDepth bounds the nested calls within a module. A function counts once, and once more for each frameValues values
	// that it may hold. So both engines stay below their own limits, which differ: 2,000 frames in wazero's interpreter,
	// 50 MB of stack in its compiler.
	MaxDepth    = 1800
	frameValues = 2048
	hostDepth   = 16 // what Invoke counts, since a host function can call it again

	maxOutput = 1 << 10 // bytes that are kept of what a run prints
)

// Limits on a module. They hold before wazero sees it, because its decoder allocates what a length field asks for.
const (
	// MaxModule is the largest module in bytes, unless it is trusted.
	MaxModule = 8 << 20

	maxTypes     = 4096
	maxParams    = 128
	maxResults   = 16 // also the parameters of a block
	maxImports   = 256
	maxFunctions = 100_000
	maxGlobals   = 1024
	maxExports   = 1024
	maxName      = 256
	maxTable     = 1 << 17 // entries of the table, and of all element segments together
	maxSegments  = 100_000 // Go's linker writes up to this many
	maxLocals    = 4096    // with the parameters

	maxNestedLoops = 64 // 4,000 take the compiler 12 seconds
)

// Limits on the work of compiling a module that is not trusted (see function.work). A unit is about a microsecond.
const (
	maxFunctionWork = 500_000 // over twice the largest function of Starlark
	maxWork         = 20_000_000
)

// Limits of this machine. They change no result.
const (
	smallModule = 16 << 10  // bytes: such a module compiles faster than a file is synced
	maxCache    = 1 << 30   // bytes of machine code on the disk
	maxIdle     = 8         // instances that an image keeps
	smallGrowth = 16 * Page // bytes beyond its image that an idle instance may always keep
	smallStack  = 256 << 10 // bytes: a larger stack is not kept
)
