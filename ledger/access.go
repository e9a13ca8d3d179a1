package ledger

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/states"
)

// The methods of this file do not check permissions. Only packages that verify or write ledgers use
// them.

// Store is the object store of the ledger.
func (r *Ledger) Store() *objectstore.DB { return r.db }

// Now is the ledger's clock.
func (r *Ledger) Now() time.Time { return r.now() }

// States returns the state of any block, whether the state is stored or not.
func (r *Ledger) States() *states.Store { return r.states }

// Nodes caches the nodes of state maps that were read last.
func (r *Ledger) Nodes() *prolly.Cache { return r.nodes }

// History reads blocks.
func (r *Ledger) History() *branch.History { return r.history }

// DD is the directory of names and rights.
func (r *Ledger) DD() *dd.Directory { return r.directory }

// Engine executes contracts.
func (r *Ledger) Engine() *sqlcontract.Engine { return r.engine }

// Verifier checks the signatures of this ledger's transactions.
func (r *Ledger) Verifier() *sqlcontract.Verifier { return r.verifier }

// Parts are the ledgers whose blocks are in this store: this ledger, then its origins.
func (r *Ledger) Parts() []*Part { return r.parts }
