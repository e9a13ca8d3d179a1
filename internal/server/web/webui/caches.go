package webui

import (
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
)

// caches has the results that visits share. Each key names the ledger, the state or block, and the reader, so no entry becomes stale.
type caches struct {
	tables *browse.Cache
	calls  *memo.Map[string, []countedCall] // see lastCalls
	blocks *changelog.Cache
}

func newCaches() caches {
	return caches{tables: browse.NewCache(), calls: &memo.Map[string, []countedCall]{Limit: cachedActivities}, blocks: changelog.NewCache()}
}
