package hook

import "time"

const (
	// maxHooks is the maximum number of hooks in a repository. Each hook needs a goroutine, and each webhook a connection.
	maxHooks = 1000
	// maxPrograms is how many programs run at the same time, not counting those that have run for maxWait. All hooks of an event would
	// otherwise start at once.
	maxPrograms = 32
	// maxWait is how long an event waits for the one before it. The time halves with each slow event in a row, down to minWait, so
	// that many hanging events cost little more than two.
	maxWait = 2 * time.Second
	minWait = 50 * time.Millisecond
	// maxAttempts is how many slow events of one hook run at the same time. Each needs a process or a connection. A hook's modules
	// leave sandboxes to other hooks, and the hooks of strangers share a machine.
	maxAttempts         = 32
	maxModuleAttempts   = maxSandboxes - 2
	maxStrangerAttempts = 4
	// maxDepth is how many hooks may follow each other in a chain. Their calls stay in the ledger for ever.
	maxDepth = 16
	// maxChainCalls is after how many calls in one chain a hook stops, and maxCircleCalls if the chain has led back to the hook.
	maxChainCalls  = 10_000
	maxCircleCalls = 100
	// maxChains bounds the memory for counting these calls.
	maxChains = 10_000
	// maxGaps is how many gaps the state of a hook keeps. The log has all.
	maxGaps = 10
	// postTimeout is how long a URL may take for one message. Standard Webhooks recommends 15 to 30 seconds.
	postTimeout = 30 * time.Second
	// shutdownGrace is how long a program may still run after the server was told to end.
	shutdownGrace = 5 * time.Second
	// maxOutput is how many bytes a program may print on standard output. maxCalls is how many calls they may have: they
	// are made together, in one block if possible.
	maxOutput = 1 << 20
	maxCalls  = 1000
	// maxLogTail is how many bytes are kept from the end of a program's text output.
	maxLogTail = 1000
	// minBackoff and maxBackoff bound the pause after a failure. Within these bounds, the pause equals the time since the first
	// failure. Up to a tenth is added at random, so that the retries of many hooks spread out.
	minBackoff = time.Second
	maxBackoff = time.Hour
	// retryPeriod is how long a message is tried again. Then the hook is suspended until somebody sets it again, or until the
	// server starts again.
	retryPeriod = 24 * time.Hour
	// maxHold is the longest pause that a receiver can ask for with Retry-After.
	maxHold = 24 * time.Hour
	// maxListed is how many failed events StateOf describes. Any number can wait.
	maxListed = 100
	// maxRetries is how many retries may fail in one retrySlice. So a receiver that is down gets few requests, however many
	// events wait.
	maxRetries = 10
	// retrySlice is the time slice in which retries and new messages alternate.
	retrySlice = time.Second
	// maxMissed is how many missed scheduled runs are made up after downtime. Older runs are dropped.
	maxMissed = 100
	// oldestMissed ends the search for missed runs.
	oldestMissed = 10 * 365 * 24 * time.Hour
	// checkpointInterval is how often a hook without events saves its position.
	checkpointInterval = time.Minute

	// MostModule is the largest size of a WebAssembly module in bytes. A program in Go has 3 to 5 MB.
	MostModule = 16 << 20
	// maxModuleMemory is how much memory a module may use. maxProcessMemory is for its whole process, with the compiler, tables
	// and the stack.
	maxModuleMemory  = 128 << 20
	maxProcessMemory = 1 << 30
	// maxSandboxes is how many modules run at the same time on a machine, and maxLedgerSandboxes how many of them belong to one
	// stranger's ledger.
	maxSandboxes       = 8
	maxLedgerSandboxes = 2
	// maxFetches is how many requests a module may send for one message.
	maxFetches = 10
)
