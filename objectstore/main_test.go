package objectstore

import (
	"os"

	"github.com/cockroachdb/pebble/v2/sstable/block"
)

// These tests write tens of thousands of small files, and Pebble sets up a Zstandard encoder of some MB for each. Its checksums
// cover the compressed bytes, so another compression finds the same faults. make torture and all other packages use Zstandard.
func init() {
	if os.Getenv("AERGO_SOAK") == "" {
		compression = block.SnappyCompression
	}
}
