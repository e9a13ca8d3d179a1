package backup

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
)

// The same rules decide which files Write copies, and which ones Restore accepts. So a backup cannot bring a database or a cache that
// nobody has verified.

// metaFolder has the files of a host, or of a ledger.
const metaFolder = ".aergo"

// hostExcluded are the patterns of what is not copied from the host's folder: caches, traces of a process, and the deleted ledgers,
// which have snapshots.
var hostExcluded = []string{".aergo/index", ".aergo/compiled", ".aergo/trash", ".aergo/socket", ".aergo/serving", ".aergo/user", ".aergo/deleted/*/ledger", ".aergo/db", ".aergo/before"}

// ledgerExcluded are the patterns of what is not copied from the folder of a ledger. Its snapshot replaces db and files. A restored ledger
// is attached to no store, because the original may still write there.
var ledgerExcluded = []string{
	".aergo/db", ".aergo/files", ".aergo/work", ".aergo/git", ".aergo/votes", ".aergo/next", ".aergo/hooks/*/compiled",
	".aergo/socket", ".aergo/serving", ".aergo/user", ".aergo/store", ".aergo/store.keys", ".aergo/cache",
}

func isHostFile(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return top == metaFolder && !isExcluded(hostExcluded, name)
}

func isLedgerFile(name string) bool { return !isExcluded(ledgerExcluded, name) }

// isExcluded reports whether a pattern matches a path or a folder above it. Like some file systems, it ignores case, and dots and spaces
// at the end of a name.
func isExcluded(patterns []string, name string) bool {
	above := ""
	for part := range strings.SplitSeq(strings.ToLower(name), "/") {
		above = path.Join(above, strings.TrimRight(part, ". "))
		matches := func(pattern string) bool {
			is, _ := path.Match(pattern, above) // the patterns are valid
			return is
		}
		if slices.ContainsFunc(patterns, matches) {
			return true
		}
	}
	return false
}

// isValidPath reports whether a path with slashes names something inside a folder, in exactly one way.
func isValidPath(name string) bool {
	isPlain := fs.ValidPath(name) && name != "." && !strings.ContainsAny(name, "\\\x00")
	return isPlain && len(name) <= maxPath && filepath.IsLocal(filepath.FromSlash(name))
}

func isLedgerPath(name string) bool {
	return isValidPath(name) && (tenant.IsPlace(name) || tenant.IsDeletedPath(name))
}
