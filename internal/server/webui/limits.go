package webui

import "time"

const (
	// patience is how long the making of a page may take.
	patience = 30 * time.Second

	// beat is the unit of the time that a page takes. A page about a hidden branch costs up to 0.2 ms more than one about
	// nothing, so each answer waits for the next beat.
	beat = 5 * time.Millisecond

	// logLines, tableLines and lifeLines are how many blocks, rows, and changes of one row or file a page shows. rowLines is how
	// many changed rows it shows.
	logLines   = 60
	tableLines = 100
	lifeLines  = 50
	rowLines   = 500

	// csvLines is the most blocks, calls or changes in a CSV download; a longer one is refused. Only mostBytes limits the rows of a query.
	csvLines = 100_000

	// mostBytes is how many bytes of values a page may have. Rendering needs several times as much memory, and one query can
	// produce gigabytes.
	mostBytes = 32 << 20

	// mostText is how many bytes of a text file a page shows.
	mostText = 64 << 10

	// activityCalls is how many calls the page of activity counts.
	activityCalls = 1000

	// mostProof is the size of a proof file that the server checks.
	mostProof = 4 << 20

	// mostLogin is the largest request of a login step, and guess is the delay after a failed one.
	mostLogin = 16 << 10
	guess     = 2 * time.Second

	// posts is the prefix, before a ledger's path, of the URL at which a browser has a proof made or checked.
	posts = "/-/post"

	// forever is the cache lifetime of pages that are addressed by a block id. It is finite, because values can be erased.
	forever = "max-age=86400, immutable"
)
