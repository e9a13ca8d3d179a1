package replicate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ReferencedFiles returns the files that are named by a block, a received state of a shallow replica, or a stored request.
func ReferencedFiles(l *ledger.Ledger) ([]objectstore.Hash, error) {
	named, err := l.Files()
	if err != nil {
		return nil, err
	}
	if err := request.Each(l, func(_ objectstore.Hash, data []byte) error {
		named = append(named, sqlcontract.NamesIn(data)...)
		return nil
	}); err != nil {
		return nil, err
	}
	err = stateFiles(l, func(branch.Block) bool { return true }, func(name objectstore.Hash) { named = append(named, name) })
	return named, err
}

// stateFiles calls fn for each file in the states of a shallow replica, which lacks the blocks that wrote these rows.
func stateFiles(l *ledger.Ledger, wants func(branch.Block) bool, fn func(name objectstore.Hash)) error {
	if partial, err := l.Partial(); err != nil || !partial {
		return err
	}
	return l.States().Lasting(func(b branch.Block, contract string) error {
		if !wants(b) {
			return nil
		}
		err := l.FilesOf(b.State, contract, fn)
		if fault.Is(err, branch.ShallowCode) { // that state is not here
			return nil
		}
		return err
	})
}

// filesOf returns the files that a request names.
func filesOf(q request.Request) []sqlcontract.File {
	var list []sqlcontract.File
	for _, t := range q.Transactions() {
		named, err := t.Files()
		if err != nil { // the error is reported when the request runs
			return nil
		}
		list = append(list, named...)
	}
	return list
}
