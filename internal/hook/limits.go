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
	// mostFailed is how many events can wait for a retry while later ones are delivered. If more fail, the hook itself is
	// probably broken, so delivery pauses.
	mostFailed = 100
	// turn is the time slice in which retries and new messages alternate.
	turn = time.Second
	// mostMissed is how many missed scheduled runs are made up after downtime. Older runs are dropped.
	mostMissed = 100
	// noteEvery is how often a hook without events saves its position.
	noteEvery = time.Minute
)
