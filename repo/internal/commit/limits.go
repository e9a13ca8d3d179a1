package commit

import "time"

// BlockSize is the number of transactions at which the group commit stops adding to a block.
const BlockSize = 1000

// MaxQueued is how many transactions can wait for the blocks of a branch. One account can have half of them.
const MaxQueued = 20_000

// MaxGroupTime is how long a group commit can delay merges and changes of the directory, besides the time of its calls. Only tests change it.
var MaxGroupTime = 50 * time.Millisecond

// maxStrangerTime is how long the calls of all strangers together run before their block ends, and members get their turn again.
const maxStrangerTime = 50 * time.Millisecond

// mixedTime is how long after calls to different contracts the long calls of a queue yield. Yielding repeats a call's work so far, so it does
// not pay for one contract alone, and is cheapest before another call arrives.
const mixedTime = time.Minute

// pipelineDepth is the number of queued transactions at which the next block starts while its parent is still being synced.
const pipelineDepth = 32

// A block waits at most gatherTime for at most maxGathered callers. If that is in vain, one of maxGatherBackoff blocks still tries.
const (
	gatherTime       = 2 * time.Millisecond
	maxGathered      = 16
	maxGatherBackoff = 128
)

// idleTimeout is how long at least the goroutines of a queue stay alive while it is empty. New goroutines would first have to grow their
// stacks for SQLite and Pebble.
const idleTimeout = 10 * time.Millisecond

// maxTrees is the number of branches whose working tree stays open. Each open contract needs a few file handles.
const maxTrees = 8

// slotTimeout is how long a block waits for a slot while no other block ends, for example because users have to touch their keys.
const slotTimeout = 10 * time.Second

// maxSignAttempts is how often SignUnlocked runs a write. Two are enough unless the head or the directory changes meanwhile.
const maxSignAttempts = 5

// surplusDivisor divides the size of a deleted branch's working tree. If the branch's own rows exceed the result, no other branch gets the
// tree, because its files would not shrink.
const surplusDivisor = 8
