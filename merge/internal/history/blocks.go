package history

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A stored transaction can only be understood with the contract that it ran on. The state of its block may have a later version: a block
// can have a call, and then a deploy that drops a column. This file finds the versions at any position of a block, by stepping back over
// the deploys that follow it.

// A Blocks tells what the transactions of stored blocks have changed, and which versions of the contracts they have met. Its answers
// do not depend on a target.
type Blocks struct {
	Sources
	history *branch.History
	engine  *sqlcontract.Engine
	Lists   *ChangeLists

	deploys  map[objectstore.Hash]blockDeploys
	versions map[versionsKey][]sqlcontract.ContractVersion
}

// blockDeploys has the deploys of a block, and a state with the contracts after it.
type blockDeploys struct {
	list      []deployAt
	contracts objectstore.Hash
}

type deployAt struct {
	sqlcontract.Deployment
	position int
}

// versionsKey identifies the versions that a call of a contract met. block and position name the next deploy in the call's block, if any.
type versionsKey struct {
	state, block objectstore.Hash
	contract     string
	position     int
}

// NewBlocks returns a reader with empty caches.
func NewBlocks(history *branch.History, engine *sqlcontract.Engine, sources Sources) *Blocks {
	return &Blocks{
		Sources: sources, history: history, engine: engine, Lists: NewChangeLists(history),
		deploys: map[objectstore.Hash]blockDeploys{}, versions: map[versionsKey][]sqlcontract.ContractVersion{},
	}
}

// Changes gives the rows that the transaction at a position of a block changed.
func (r *Blocks) Changes(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	return r.Lists.Of(block, position)
}

// VersionsIn gives the versions of a contract and of those that it USEs after the transaction at a position of a block, and a
// state that has them.
func (r *Blocks) VersionsIn(block objectstore.Hash, position int, contract string) (list []sqlcontract.ContractVersion, state objectstore.Hash, err error) {
	deploys, err := r.deploysIn(block)
	if err != nil {
		return nil, state, err
	}

	key := versionsKey{state: deploys.contracts, contract: contract}
	earlier := map[string]int{}                       // the numbers of the versions to read instead of those in the state
	for _, d := range slices.Backward(deploys.list) { // a later deploy in the same block has replaced the version of the call
		if d.position > position {
			key.block, key.position = block, d.position
			earlier[d.Contract] = d.Before
		}
	}
	if list = r.versions[key]; list == nil {
		list, err = r.engine.VersionsAt(deploys.contracts, contract, earlier)
		r.versions[key] = list
	}
	return list, deploys.contracts, err
}

func (r *Blocks) deploysIn(block objectstore.Hash) (blockDeploys, error) {
	deploys, isKnown := r.deploys[block]
	if isKnown {
		return deploys, nil
	}
	b, err := r.history.Read(block)
	if err != nil {
		return deploys, err
	}

	for i := range int(b.Transactions.Count) {
		rows, err := r.Changes(block, i)
		if err != nil {
			return deploys, err
		}
		d, isDeploy, err := sqlcontract.DeploymentIn(rows)
		if err != nil {
			return deploys, err
		}
		if isDeploy {
			deploys.list = append(deploys.list, deployAt{d, i})
		}
	}
	if deploys.contracts, err = r.Contracts(block); err != nil {
		return deploys, err
	}
	r.deploys[block] = deploys
	return deploys, nil
}

// Sources are the functions with which Blocks reads the ledger. merge.Sources describes them.
type Sources struct {
	Scan      func(prefix []byte, fn func(key, value []byte) error) error
	Contracts func(block objectstore.Hash) (objectstore.Hash, error)
	Stored    func() error
}
