package hook

import "time"

const (
	// most is the maximum number of hooks in a repository. Each hook needs a goroutine, and each webhook a connection.
	most = 1000
	// together is how many programs run at the same time. All hooks of an event would otherwise start at once.
	together = 32
	// answerWait is how long a URL may take for one message. Standard Webhooks recommends 15 to 30 seconds.
	answerWait = 30 * time.Second
	// endWait is how long a program may still run after the server was told to end.
	endWait = 5 * time.Second
	// mostOutput is how many bytes a program may print on standard output. mostCalls is how many calls they may have: they
	// are made together, in one block if possible.
	mostOutput = 1 << 20
	mostCalls  = 1000
	// mostWords is how many bytes are kept from the end of a program's text output.
	mostWords = 1000
	// shortest and longest bound the pause after a failure. Within these bounds, the pause equals the time since the first
	// failure.
	shortest = time.Second
	longest  = time.Hour
	// patience is how long a message is tried again. Then the hook rests until somebody sets it again, or until the
	// server starts again.
	patience = 24 * time.Hour
	// mostListed is how many failed events StateOf describes. Any number can wait.
	mostListed = 100
	// mostRetries is how many retries may fail in one turn. So a receiver that is down gets few requests, however many
	// events wait.
	mostRetries = 10
	// turn is the time slice in which retries and new messages alternate.
	turn = time.Second
	// mostMissed is how many missed scheduled runs are made up after downtime. Older runs are dropped.
	mostMissed = 100
	// oldestMissed ends the search for missed runs.
	oldestMissed = 10 * 365 * 24 * time.Hour
	// noteEvery is how often a hook without events saves its position.
	noteEvery = time.Minute

	// MostModule is the largest size of a WebAssembly module in bytes. A program in Go has 3 to 5 MB.
	MostModule = 16 << 20
	// mostMemory is how much memory a module may use. mostProcess is for its whole process, with the compiler, tables
	// and the stack.
	mostMemory  = 128 << 20
	mostProcess = 1 << 30
	// mostSandboxes is how many modules run at the same time on a machine, and mostOwn how many of them belong to one
	// ledger.
	mostSandboxes = 8
	mostOwn       = 2
	// mostFetches is how many requests a module may send for one message.
	mostFetches = 10
)
