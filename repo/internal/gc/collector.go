package gc

import (
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
)

// Config connects a Collector to its repository.
type Config struct {
	Ledger   *ledger.Ledger
	Files    *files.Store
	Pipeline *commit.Pipeline
	// DropCaches deletes the files that cache rows outside the store. An erasure is not complete until it has succeeded.
	DropCaches func() error

	// The following paths are empty for a repository in memory.
	FailureFile string // keeps the errors of background work for the next process
	DerivedDir  string // has data that was derived from the ledger's values, so an erasure deletes it
	RemotesDir  string // has copies of Git remotes, which an erasure deletes too
}

// Collector deletes garbage and erased values from one open repository. It is safe for concurrent use.
type Collector struct {
	ledger     *ledger.Ledger
	files      *files.Store
	pipeline   *commit.Pipeline
	derivedDir string
	remotesDir string
	dropCaches func() error

	failures   func() *health.Board // reads Config.FailureFile when it is first needed
	background sync.WaitGroup
	dropping   sync.Mutex                   // held by Drop, before Pipeline.Exclusive
	lastCheck  atomic.Int64                 // the block time at which AfterBlock last started collectIfDue, in ms
	onErase    opaque.Pointer[func() error] // see OnErase
}

// The names of the background tasks, in errors and in Config.FailureFile.
const (
	eraseTask   = "erasing values"
	collectTask = "collecting garbage"
)

// checkInterval is how often a process that makes blocks checks whether a collection is due, in ms of block time.
const checkInterval = int64(time.Hour / time.Millisecond)

// New returns the collector of a repository. Close it before the store.
func New(c Config) *Collector {
	failures := sync.OnceValue(func() *health.Board {
		if c.FailureFile == "" {
			return &health.Board{}
		}
		return health.InFile(c.FailureFile)
	})
	return &Collector{
		ledger:     c.Ledger,
		files:      c.Files,
		pipeline:   c.Pipeline,
		derivedDir: c.DerivedDir,
		remotesDir: c.RemotesDir,
		dropCaches: c.DropCaches,
		failures:   failures,
	}
}

// AfterBlock starts the background work that a new block makes due. It does not block. A server may never call Close, so this is
// also what starts its collections.
func (c *Collector) AfterBlock(b branch.Block, changesErased bool) {
	if changesErased {
		c.background.Go(func() { c.attempt(eraseTask, c.erasePending) })
	}
	if last := c.lastCheck.Load(); b.Time >= last+checkInterval && c.lastCheck.CompareAndSwap(last, b.Time) {
		c.background.Go(func() { c.attempt(collectTask, c.collectIfDue) })
	}
}

// Wait waits for the background work that has started.
func (c *Collector) Wait() { c.background.Wait() }

// Close does the work that is due, and waits for it. Errors are recorded for the next process.
func (c *Collector) Close() {
	c.attempt(collectTask, c.collectIfDue)
	c.Wait()
	c.attempt(eraseTask, c.erasePending)
}

// Err joins the errors of the tasks whose last attempt has failed, in this process or an earlier one.
func (c *Collector) Err() error { return c.failures().Err() }

// RetryFailed runs the tasks again whose last attempt has failed.
func (c *Collector) RetryFailed() {
	for task, work := range map[string]func() error{eraseTask: c.erasePending, collectTask: c.collectIfDue} {
		if c.failures().Failing(task) {
			c.attempt(task, work)
		}
	}
}

// attempt runs a task and records the result. It does nothing if this process cannot write.
func (c *Collector) attempt(task string, work func() error) {
	if c.ledger.Store().Writable() == nil {
		c.failures().Report(task, work())
	}
}

// OnErase sets a function that an erasure calls instead of deleting Config.DerivedDir. nil removes it.
func (c *Collector) OnErase(drop func() error) { opaque.Store(&c.onErase, &drop) }

// dropDerived deletes the data that was derived from the ledger's values.
func (c *Collector) dropDerived() error {
	if err := os.RemoveAll(c.remotesDir); err != nil {
		return err
	}
	if drop := opaque.Load(&c.onErase); drop != nil && *drop != nil {
		return (*drop)()
	}
	return os.RemoveAll(c.derivedDir)
}
