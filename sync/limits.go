package sync

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// MaxFrame is the largest payload of a frame.
	MaxFrame = 64 << 10

	// firstWait is how long each side waits until the other side begins. Then the other side has to send 1 KB per second. A
	// side that was faster, or has just begun, may pause for frameWait: a server needs some seconds to read a long history.
	firstWait = 10 * time.Second
	perByte   = time.Second / 1024
	frameWait = MaxFrame * perByte

	// judgeWait is how long a client waits for the next verdicts. Each call may take some seconds.
	judgeWait = 2 * time.Minute

	// maxRequest is the largest size of a request, and maxGreeting the largest size of a greeting.
	// A signature by a hardware key has 300 bytes.
	maxRequest  = 512 << 10
	maxGreeting = 8 << 10

	// MaxKnown, maxKnownDirectory and maxPatterns limit the entries of a request. A client names
	// the head of each branch, and some older blocks.
	MaxKnown          = 4096
	maxKnownDirectory = 64
	maxPatterns       = 256

	// MaxHeads is the largest number of branches in an answer.
	MaxHeads = 10_000

	// MaxNamings is the largest number of namings in an answer, and MaxNaming the largest size of one. They include those of deleted branches.
	MaxNamings = 2 * MaxHeads
	MaxNaming  = 4 << 10

	// maxSealed is the largest size of a directory block with its seals.
	maxSealed = dd.MaxBlock + dd.MaxSeals + 32

	// maxHead and maxBlock are the largest sizes of these messages, without the lists of the block.
	maxHead  = dd.MaxStatement + objectstore.MaxSeal + branch.MaxDescriptor + 1024
	maxBlock = branch.MaxHeader + objectstore.MaxSeal + branch.MaxMergeRecord + branch.MaxDescriptor + 1024

	// maxKept limits the directories and heads of an answer, which the receiver holds in memory: enough for
	// 100,000 members whose names and roles have a block each. Each message counts as leastKept bytes or more: there could be
	// very many small ones.
	maxKept   = 256 << 20
	leastKept = 1 << 10

	// maxNews is the largest size of a News: each head and each request takes less than 100 bytes.
	maxNews = (MaxHeads + maxPush) * 100

	// maxAccounts is the largest size of the accounts at the end of an answer: one of a person and one
	// of a machine.
	maxAccounts = 256

	// maxRefusal is the largest size of a refusal.
	maxRefusal = 4 << 10

	// maxPush and maxPushSize limit the requests in one push. The server holds them in memory. A larger request is sent alone.
	maxPush     = 10_000
	maxPushSize = 16 << 20

	// maxCondition is the largest size of the Condition of a push: enough for waiting edits on 600 branches.
	maxCondition = 64 << 10

	// maxPart is the largest size of a part of a file: the list of a million chunks.
	maxPart = 40 << 20

	// maxParts is the largest size of a list of parts, and MostParts how many a client asks for at a time.
	maxParts  = 1 << 20
	MostParts = 10_000

	// clockAhead is how far the clocks of a client and a server may differ.
	clockAhead = 2 * time.Minute

	// tokenLife is how long a token is valid after its last use.
	tokenLife = 15 * time.Minute
	// sealedLife is how long a token is valid that several servers accept. None of them knows its last use.
	sealedLife = time.Hour

	// maxTokens limits the memory for tokens and greetings, about 100 bytes each. If there are
	// more, the oldest become invalid.
	maxTokens = 100_000

	// MaxSpoken is the largest size of a message between the producers of a branch: a block with its lists.
	MaxSpoken = 80 << 20

	// maxStreams is the largest number of simultaneous answers to one key, or to one address
	// without a key. Each watch of that client allows one more, because the servers of one operator share a key.
	maxStreams = 4
	// maxWatches is the largest number of watches of one key. An address without a key has maxStreams.
	maxWatches = 64

	// maxHeld is a server's memory for incoming messages; each client's first freeHeld bytes do not
	// count. The largest message fits. An address gets at most half of the memory that the others leave.
	maxHeld  = 2*objectstore.MaxObject + freeHeld
	freeHeld = 512 << 10

	// maxAnswers is the largest number of simultaneous answers. An address gets at most half of what the
	// others leave.
	maxAnswers = 256

	// maxWatchers is the largest number of clients who watch ledgers. Each takes a connection and some KB.
	maxWatchers = 1024

	// tick is the interval of keep-alive messages from a server without news. Either side gives up after three ticks.
	tick = 10 * time.Second

	// beat is the shortest time between two News of a stream, so that one News covers many blocks.
	beat = 50 * time.Millisecond
	// readShare makes that time longer on a busy server, or with many branches: a watch reads for one part in so many, and waits up to a second.
	readShare = 10
)
