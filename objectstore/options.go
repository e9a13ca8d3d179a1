package objectstore

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
)

// Options say how to open a DB. With the zero value, the store is on disk and cannot read
// nodes of the state map.
type Options struct {
	// FS is the file system; nil is the disk.
	FS vfs.FS
	// NodeHash checks the stored bytes of a KindLeaf or KindInner object and
	// gives its id. It must be safe for concurrent use.
	NodeHash func(kind Kind, stored []byte) (Hash, error)
	// Whole reports whether the data beside a leaf is complete and matches the leaf,
	// which the list's id does not prove. If Whole is set, a good copy of a list mends
	// the stored copy. It must be safe for concurrent use.
	Whole func(kind Kind, l Leaf) bool
	// ReadOnly refuses writes and changes no byte of the directory. It is locked nevertheless,
	// if that is possible without a change.
	ReadOnly bool
	// Lost opens a store even if confirmed batches are missing. DB.Lost names them.
	Lost bool
	// Remote keeps each commit in a bucket, too. Nil means that this machine alone has the store. With ReadOnly, only
	// cold files are read from the bucket; then only Bucket and Name count, and without a Bucket such a read fails.
	Remote *Remote
	// BeforePacking lets the store keep large lists in their packed form, which releases before 1.3 cannot read. It is called before
	// each such write, and its error stops the write. A store with a Remote packs nothing, because the format of a bucket has no packed lists.
	BeforePacking func() error

	cold    *coldFS      // see DB.cold
	crowded bool         // too little free disk space to rewrite tables
	copying *atomic.Bool // see DB.Compact
	share   int          // see DB.Share
	size    uint64       // of all files before the store is opened
}

const (
	memTableBytes   = 16 << 20 // at most; bounds the logs, which the next Open reads after a crash
	targetFileBytes = 32 << 20
	blockBytes      = 16 << 10 // compressed together

	// separateFrom is the size from which Pebble stores a value in a blob file, so that
	// compactions do not copy it. Nodes (2 KB) are larger, refs and index entries
	// smaller.
	separateFrom = 512

	// memTables is how many memtables may wait for a flush before writes stop.
	memTables = 4
	// newTables is twice the number of flushed tables that may overlap before Pebble compacts them. Each command that writes
	// flushes one table, and a compaction rewrites a small store completely. With Pebble's default of 4, every second command
	// caused one. Filters keep reads from searching every table.
	newTables = 16

	// baseLevelBytes bounds the level into which flushed tables are compacted. Keys are hashes, so each such compaction rewrites all of
	// that level, and the command that causes it waits for it.
	baseLevelBytes = 4 << 20
	// leastBlobDepth is how many blob files may hold the values of one table before a compaction copies them, and compresses them again.
	// That only serves to join small files, so a store may have one more for each bytesPerBlobDepth of its size.
	leastBlobDepth    = 64
	bytesPerBlobDepth = 2 << 20

	// formatVersion is pinned, so that a newer Pebble writes files that this one can
	// read. FormatValueSeparation is the first version with blob files.
	formatVersion = pebble.FormatValueSeparation
)

// All stores of a process share memory and file handles. So a program can have many open.
const (
	cacheBytes     = 128 << 20 // for blocks read from disk, less the memtables
	bulkCacheBytes = 56 << 20  // see gcpace.IsShort
	openFiles      = 1000

	// mostShare is the write buffer memory of the first open store. The nth store gets 1/n² of it, but at least leastShare.
	// Apart from that minimum, all stores together use less than twice mostShare.
	mostShare  = 64 << 20
	leastShare = 1 << 20
)

// caches creates the caches that all stores share.
var caches = sync.OnceValues(func() (*pebble.Cache, *pebble.FileCache) {
	return pebble.NewCache(cacheBytes), pebble.NewFileCache(runtime.GOMAXPROCS(0), openFiles)
})

// shrunk tells whether the cache of blocks has only bulkCacheBytes.
var shrunk struct {
	atomic.Bool
	mu      sync.Mutex // guards changes
	restore func()
}

// fitCache shrinks the cache of blocks while memory is short, and restores it afterwards.
func fitCache() {
	bulk := gcpace.IsShort()
	if shrunk.Load() == bulk {
		return
	}
	shrunk.mu.Lock()
	defer shrunk.mu.Unlock()
	switch cache, _ := caches(); {
	case shrunk.Swap(bulk) == bulk:
	case bulk:
		shrunk.restore = cache.Reserve(cacheBytes - bulkCacheBytes)
	default:
		shrunk.restore()
	}
}

// compression is that of all files: Zstandard at level 1, whose encoder needs half the memory of the default level. Tests replace it.
var compression = func() *block.CompressionProfile {
	p, fast := *block.ZstdCompression, block.BalancedCompression.DataBlocks
	p.DataBlocks, p.ValueBlocks, p.OtherBlocks = fast, fast, fast
	return &p
}()

// writing is how many stores are open for writing.
var writing atomic.Int64

// Share returns this store's share of memory for pending writes, in bytes.
func (db *DB) Share() int { return db.share }

// pebbleOptions returns options that we measured for the writes of a ledger: mostly new
// keys with values of some KB, in synced batches. Pebble's defaults cause six times the
// write IO and stalls of 250 ms.
func pebbleOptions(o Options, fs vfs.FS, health *health) *pebble.Options {
	cache, files := caches()
	p := &pebble.Options{
		FS:                          fs,
		Cache:                       cache,
		FileCache:                   files,
		FormatMajorVersion:          formatVersion,
		Logger:                      health,
		EventListener:               listenerOf(health),
		MemTableSize:                uint64(min(o.share, memTableBytes)),
		MemTableStopWritesThreshold: memTables,
		L0CompactionThreshold:       newTables,
		LBaseMaxBytes:               baseLevelBytes,
		L0StopWritesThreshold:       4 * newTables,
		ReadOnly:                    o.ReadOnly,
		CompactionConcurrencyRange:  func() (int, int) { return 1, max(1, runtime.GOMAXPROCS(0)/2) },
	}
	if o.cold != nil && o.cold.some.Load() {
		p.DisableTableStats = true // each Open would read from all tables
	}
	if o.crowded {
		// A compaction that fills the disk stops all other work. Without compactions, the
		// number of new tables must not stop writes.
		p.DisableAutomaticCompactions, p.L0StopWritesThreshold = true, math.MaxInt
	}
	for i := range p.Levels {
		p.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		// Zstandard over many records at once: a tenth less disk than MinLZ over 4 KB, and no more
		// CPU time. What remains is mostly hashes and signatures.
		p.Levels[i].Compression = func() *sstable.CompressionProfile { return compression }
		p.Levels[i].BlockSize = blockBytes
		p.TargetFileSizes[i] = targetFileBytes
	}
	var flushed atomic.Uint64
	p.AddEventListener(pebble.EventListener{FlushEnd: func(i pebble.FlushInfo) { flushed.Add(i.InputBytes) }})
	p.Experimental.ValueSeparationPolicy = func() pebble.ValueSeparationPolicy {
		depth := blobDepth(o.size + flushed.Load())
		if o.cold != nil && o.cold.some.Load() {
			depth = max(depth, 100) // a compaction that copies values reads them from the bucket, and the next base sends them again
		}
		if o.copying.Load() {
			depth = 0 // a compaction copies all values to new files
		}
		return pebble.ValueSeparationPolicy{
			Enabled:               true,
			MinimumSize:           separateFrom,
			MaxBlobReferenceDepth: depth,
			RewriteMinimumAge:     5 * time.Minute,
			TargetGarbageRatio:    0.3,
		}
	}
	return p
}

// blobDepth returns the most blob files for the values of one table, in a store of some bytes.
func blobDepth(size uint64) int {
	return int(min(leastBlobDepth+size/bytesPerBlobDepth, openFiles))
}

// health collects the errors that Pebble reports about itself. Pebble would log them, and
// end the process on a fatal one. We keep the error and refuse further work.
type health struct {
	damaged opaque.Pointer[CorruptError] // see DB.Damage

	// fatal is the first error after which the state is unknown. It is never cleared.
	fatal opaque.Pointer[error]
	// background is the last error of a flush or compaction; a success clears it.
	// Meanwhile writes are refused, since they would fill the memory and then block for
	// ever.
	background opaque.Pointer[error]
	// failing passes the first background error to Open, which would otherwise wait for
	// ever.
	failing chan error
	reads   reads
	syncs   atomic.Uint64
}

// reads counts running reads, because Pebble can be closed only after them.
type reads struct {
	mu     sync.Mutex
	closed bool
	begun  uint64
	open   sync.WaitGroup
}

func (r *reads) begin() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return errClosed
	}
	r.begun++
	r.open.Add(1)
	return nil
}

// close refuses new reads, and waits for the running ones.
func (r *reads) close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.open.Wait()
}

var errClosed = fault.Closed("the store")

func newHealth() *health { return &health{failing: make(chan error, 1)} }

// Infof implements pebble.Logger. This library prints nothing.
func (h *health) Infof(string, ...any) {}

// Errorf implements pebble.Logger. The same errors arrive as events.
func (h *health) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger. Pebble expects that Fatalf never returns, but here it
// does. We read each of its callers: the failed operation returns an error, or a commit
// loses it. That is why Commit looks here.
func (h *health) Fatalf(format string, args ...any) {
	err := fmt.Errorf(format, args...)
	opaque.CompareAndSwap(&h.fatal, nil, &err)
}

func listenerOf(h *health) *pebble.EventListener {
	note := func(err error) {
		switch {
		case err == nil || err.Error() == flushedNothing:
			opaque.Store(&h.background, nil)
		case !errors.Is(err, pebble.ErrCancelledCompaction): // Pebble retries a cancelled compaction
			opaque.Store(&h.background, &err)
			select {
			case h.failing <- err:
			default:
			}
		}
	}
	return &pebble.EventListener{
		BackgroundError: func(error) {},
		// The read that finds damage returns the error. One damaged file must not stop
		// reads of other files.
		DataCorruption: func(i pebble.DataCorruptionInfo) {
			text, _, _ := strings.Cut(i.Details.Error(), "\n") // the other lines are internals of Pebble
			h.noteDamage(i.Path, errors.New(text))
		},
		FlushEnd:      func(i pebble.FlushInfo) { note(i.Err) },
		CompactionEnd: func(i pebble.CompactionInfo) { note(i.Err) },
	}
}

// flushedNothing is Pebble's error text after the flush of an empty log, which is a
// success. Pebble exports no name for this error.
const flushedNothing = "pebble: empty table"

// broken returns the error of every call after a fatal error.
func (h *health) broken() error {
	if p := opaque.Load(&h.fatal); p != nil {
		return fault.MarkOS(fmt.Errorf("%w (%w)", ErrStateUnknown, *p))
	}
	return nil
}

// stalled returns the error of every write while flushes or compactions fail.
func (h *health) stalled() error {
	if p := opaque.Load(&h.background); p != nil {
		return fmt.Errorf("nothing was written, because background writes of the store fail. Check the disk: %w", damage(Hash{}, *p))
	}
	return nil
}

// isLocked reports whether the directory is locked, by another process (an error of the
// system) or by this one (a text of Pebble, which has no type for it).
func isLocked(err error) bool {
	const windowsSharingViolation = syscall.Errno(32)
	return errors.Is(err, syscall.EAGAIN) ||
		runtime.GOOS == "windows" && errors.Is(err, windowsSharingViolation) ||
		strings.Contains(err.Error(), "lock held by current process")
}
