package httpapi

import "time"

const (
	// patience is how long one answer may take.
	patience = 30 * time.Second

	// forever is the cache lifetime of data that is addressed by a block id. The data never changes, but an erased value must
	// eventually leave the caches.
	forever = "max-age=86400, immutable"

	// mostStreams is the maximum number of streams. One address gets at most half of those that other addresses do not use.
	mostStreams = 1024

	// mostMemory is the memory for request bodies, in bytes. One address gets at most half of the memory that others do not use.
	// One byte of a body needs up to textTakes bytes or, in JSON, jsonTakes: {"":0} becomes a map.
	mostMemory = 320 << 20
	textTakes  = 4
	jsonTakes  = 64

	// patienceForLists is the time limit for an answer with a million rows, including the transfer.
	patienceForLists = 10 * time.Minute

	// shortList is how many bytes of a list the server holds before the client gets them.
	shortList = 256 << 10

	// mostJSON and mostText limit the size of a body in bytes. The largest call fits in mostText. A member of the ledger may
	// send mostOfMember bytes of text, which is room for many requests, or for a deploy with its modules.
	mostJSON     = 1 << 20
	mostText     = 2 << 20
	mostOfMember = 32 << 20

	// alive is how often a stream without news shows that it is still open.
	alive = 15 * time.Second

	// slowReader is how long a client may take for one message of a stream, or for one part of a list.
	slowReader = 30 * time.Second
)
