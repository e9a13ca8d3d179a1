package query

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const (
	// largeCacheKiB is the page cache of a server's reader for a contract with a table of largeCacheRows. SQLite's own has 2 MiB.
	largeCacheKiB  = 40 << 10
	largeCacheRows = 10_000

	// largeCacheRoom is how much of the client's memory budget must be free. A page takes twice its size, and the cache may take a quarter.
	largeCacheRoom = 8 * largeCacheKiB << 10
)

// sizeCache gives the reader a large page cache while its clients can afford one. A command or a program without a memory budget
// keeps the small one, since a cache that is filled only once costs more than it saves.
func (o *opening) sizeCache(tables []*sqlite.TableStatistics) error {
	r := o.conn
	hasLargeTable := slices.ContainsFunc(tables, func(s *sqlite.TableStatistics) bool { return s.Rows >= largeCacheRows })
	if !hasLargeTable || r.contract == nil {
		return nil
	}
	affordable := membudget.From(o.ctx).HasRoom(largeCacheRoom)
	if affordable == r.hasLargeCache {
		return nil
	}

	size := 2000
	if affordable {
		size = largeCacheKiB
	}
	r.hasLargeCache = affordable
	return r.Exec(fmt.Sprintf("PRAGMA %s.cache_size = -%d", aergosql.Name(r.contract.Name), size))
}
