package browse

import "time"

const (
	// ScanRows is how many rows of a table a facet counts, and a search of all tables reads. No index helps either of them.
	ScanRows = 50_000

	// quickCountTimeout is how long a page waits for the number of matching rows in a larger table.
	quickCountTimeout = 30 * time.Millisecond

	// sortWindow is how many rows one sort of a larger table puts in order, and cachedOrders is how many such lists of keys are kept.
	sortWindow   = 1000
	cachedOrders = 32

	// MaxFacets is how many facets one page may have, because each is a scan.
	MaxFacets = 6

	// facetValues is how many of its most frequent values a facet lists.
	facetValues = 30

	// maxFilters and maxWords keep a condition small, because it runs for every row.
	maxFilters = 32
	maxWords   = 10
)
