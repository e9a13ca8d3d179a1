package replicate

import (
	"crypto"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
)

// Config connects a Replica to one view of an open repository.
type Config struct {
	Ledger   *ledger.Ledger
	Files    *files.Store
	Pipeline *commit.Pipeline
	Locks    *txlock.Table
	Changed  *notify.Signal // is sent after a head has moved or the stored requests have changed
	Clock    func() time.Time
	Sealer   crypto.Signer // may be nil, see repo.Options
	// Fetching has the capacity 1, and is shared by all views. It has an element while a Link fetches.
	Fetching chan struct{}
	Naming   *Naming
	Hooks
}

// Naming is what all views share about the signed names of branches. Its lock is held while these change, or are followed.
type Naming struct {
	sync.Mutex
	// hasPeers says that the replica has exchanged with a peer since it was opened. A signed name then counts more than that of the origin.
	hasPeers atomic.Bool
}

// Hooks are the parts of replication that the repository decides. All must be set.
type Hooks struct {
	// PublishHead signs a head statement for a branch, if key belongs to its producer. The caller holds Pipeline.Exclusive.
	PublishHead func(key crypto.Signer, rec branch.Record, audience Audience) (st dd.Statement, seal []byte, err error)
	// StoreRequests stores requests that waited in another replica. refused[i] says why request i was not stored, or is nil.
	StoreRequests func([]request.Request) (refused []error, err error)
	// EraseAfter deletes erased values that may have arrived, unless *err is set. It is deferred, and runs without locks.
	EraseAfter func(err *error)
}

// Replica is the local side of replication. It has no state of its own, so it is cheap to make and safe for concurrent use.
type Replica struct {
	ledger   *ledger.Ledger
	files    *files.Store
	pipeline *commit.Pipeline
	locks    *txlock.Table
	changed  *notify.Signal
	clock    func() time.Time
	sealer   crypto.Signer
	fetching chan struct{}
	naming   *Naming
	hooks    Hooks
}

// New returns the replica of a repository.
func New(c Config) *Replica {
	return &Replica{c.Ledger, c.Files, c.Pipeline, c.Locks, c.Changed, c.Clock, c.Sealer, c.Fetching, c.Naming, c.Hooks}
}
