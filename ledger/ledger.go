package ledger

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// maxOrigins limits a chain of private branches, where each ledger is a private branch of the next.
// Each origin costs time, because its directory must be opened.
const maxOrigins = 8

// Ledger reads a ledger: its blocks, directories and states. It takes no lock, has no key and
// writes nothing.
type Ledger struct {
	now       func() time.Time
	db        *objectstore.DB
	states    *states.Store
	nodes     *prolly.Cache
	history   *branch.History
	directory *dd.Directory
	engine    *sqlcontract.Engine
	verifier  *sqlcontract.Verifier
	ledger    objectstore.Hash
	owner     objectstore.Account
	parts     []*Part // this ledger, then its origins
	recent    *recent
	mains     *opaque.Memo[objectstore.Hash, branch.ID]   // cache of rulingBranch, by directory block
	cutOff    *opaque.Memo[cutOffKey, []objectstore.Hash] // cache of CutOff
	ruling    *opaque.Pointer[ruling]                     // cache of AccessOf
	names     *opaque.Map                                 // cache of named: the last known name of each branch, by id
	real      *Ledger                                     // the ledger without provisional blocks, see Provisional; otherwise nil
	asks      *objectstore.Account                        // the reader, see For; nil means the owner of the folder, who may read everything
}

// New reads the ledger in an open store. If the store has no ledger yet, call Load after one was
// written.
func New(db *objectstore.DB, now func() time.Time) *Ledger {
	kept := states.New(db)
	engine := kept.Engine()
	return &Ledger{states: kept, recent: &recent{}, names: new(opaque.Map), mains: new(opaque.Memo[objectstore.Hash, branch.ID]), cutOff: new(opaque.Memo[cutOffKey, []objectstore.Hash]),
		now: now, db: db, history: branch.NewHistory(db, db.Index), engine: engine, nodes: prolly.Shared(engine)}
}

// Over returns a view that also reads the unsaved blocks in db, which is a result of Store().Over. It shares the directories and
// the states with r, so it cannot compute the state of an unsaved block again.
func (r *Ledger) Over(db *objectstore.DB) *Ledger {
	view := *r
	view.db, view.history, view.recent = db, branch.NewHistory(db, db.Index), &recent{}
	return &view
}

// Provisional returns a view whose store keeps all writes in memory, for blocks that no producer has made yet. A branch's name with ~ or ^ still
// counts from its head in r.
func (r *Ledger) Provisional() *Ledger {
	view := r.Over(r.db.Over())
	view.real = r
	return view
}

// Real returns the ledger of which r is a Provisional view, or else r. It has the reader of r.
func (r *Ledger) Real() *Ledger {
	switch {
	case r.real == nil:
		return r
	case r.asks != r.real.asks:
		return r.real.For(*r.asks)
	}
	return r.real
}

// Load finds the ledger in the store.
func (r *Ledger) Load() error {
	directory, err := dd.Open(r.db, r.db)
	if err != nil {
		return err
	}
	return r.LoadAt(directory, objectstore.Hash{})
}

// LoadAt reads the store as the ledger of a directory, up to the block newest. A zero newest means
// that the ledger has no last block.
func (r *Ledger) LoadAt(directory *dd.Directory, newest objectstore.Hash) (err error) {
	if r.parts, err = partsFrom(r.db, directory, newest); err != nil {
		return err
	}
	r.directory, r.ledger, r.ruling = directory, directory.Ledger(), new(opaque.Pointer[ruling])
	r.owner, r.verifier = r.parts[0].owner, r.parts[0].Verifier
	return nil
}

// ID is the ledger id. To verify a proof, nothing else is needed.
func (r *Ledger) ID() objectstore.Hash { return r.ledger }

// Owner is the ledger's owner.
func (r *Ledger) Owner() objectstore.Account { return r.owner }
