package browse

const (
	// ScanRows is how many rows of a table a facet counts, and a search of all tables reads. No index helps either of them.
	ScanRows = 50_000

	// MaxFacets is how many facets one page may have, because each is a scan.
	MaxFacets = 6

	// facetValues is how many of its most frequent values a facet lists.
	facetValues = 30

	// maxFilters and maxWords keep a condition small, because it runs for every row.
	maxFilters = 32
	maxWords   = 10
)
