package repo

import (
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Observe sets the observer of all transactions that run from now on: calls, batches, submissions,
// deploys, merges and READONLY calls. It measures the coverage of tests and explains refusals. nil
// removes the observer. The observer runs while a block is made, so it must not call methods that
// make a block. Two branches, or a long call and other calls, may call it at the same time.
func (r *Repository) Observe(o sqlcontract.Observer) { opaque.Store(&r.observer, &o) }

func (r *Repository) observed() sqlcontract.Observer {
	if o := opaque.Load(&r.observer); o != nil {
		return *o
	}
	return nil
}
