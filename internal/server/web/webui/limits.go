package webui

import "time"

const (
	// formTimeout is how long a visitor may take to send a form.
	formTimeout = 30 * time.Second

	// timingQuantum is the unit of the time that a page takes. A page about a hidden branch costs up to 0.2 ms more than one about
	// nothing, so each response waits for the next multiple of it.
	timingQuantum = 5 * time.Millisecond

	// logLines, tableLines and historyLines are how many blocks, rows, and changes of one row or file a page shows. rowLines is how
	// many changed rows it shows.
	logLines     = 60
	tableLines   = 100
	historyLines = 50
	rowLines     = 500

	// recentLines is how many changes the front page shows.
	recentLines = 8

	// peopleLines is how many people a page lists.
	peopleLines = 100

	// pickerLines is how many branches the picker offers.
	pickerLines = 30

	// searchLines is how many rows of each table a search of all tables shows.
	searchLines = 5

	// csvLines is the most blocks, calls or changes in a CSV download; a longer one is refused. Only maxPageBytes limits the rows of a query.
	csvLines = 100_000

	// maxPageBytes is how many bytes of values a page may have. Rendering needs several times as much memory, and one query can
	// produce gigabytes.
	maxPageBytes = 32 << 20

	// workbookCellBytes is about how much XML a cell of a workbook needs beside its value. It counts towards maxPageBytes.
	workbookCellBytes = 32

	// maxText is how many bytes of a text file a page shows.
	maxText = 64 << 10

	// activityCalls is how many calls the page of activity counts, and cachedActivities is how many such lists are kept.
	activityCalls    = 1000
	cachedActivities = 32

	// historySamples is at how many blocks a chart of the history runs its query. All runs share the timeout of the request.
	historySamples = 40

	// maxProof is the size of a proof file that the server checks.
	maxProof = 4 << 20

	// maxLogin is the largest request of a login step, and failedLoginDelay is the delay after a failed one.
	maxLogin         = 16 << 10
	failedLoginDelay = 2 * time.Second

	// postPrefix is the prefix, before a ledger's path, of the URL at which a browser has a proof made or checked.
	postPrefix = "/-/post"

	// immutableCache is the cache lifetime of pages that are addressed by a block id. It is finite, because values can be erased.
	immutableCache = "max-age=86400, immutable"
)
