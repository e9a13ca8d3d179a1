package rewind

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FindChange returns the range that reverts the change to which a block in the history of head belongs. isImport tells that the change has
// loaded the rows of a file. The tables and columns that an import has made stay.
func FindChange(l *ledger.Ledger, b branch.Block, head objectstore.Hash) (of Range, isImport bool, err error) {
	blocks, err := l.ChangeOf(b, head)
	if err != nil {
		return of, false, err
	}

	first, last := -1, len(blocks)-1 // of the blocks that do more than set up tables
	for i, part := range blocks {
		work, err := workIn(l, part)
		if err != nil {
			return of, false, err
		}
		if work.isSetup {
			continue
		}
		if first < 0 {
			first = i
		}
		last, isImport = i, isImport || work.imports
	}

	since, err := l.History().Read(blocks[max(first, 0)].Parents[0])
	return Range{Since: since, Last: blocks[last], Position: -1, KeepsSchema: isImport}, isImport, err
}

// blockWork is what a block of a change does.
type blockWork struct {
	isSetup bool // it only deploys contracts and gives them to the team
	imports bool // it does nothing else but load or remove the rows of a file
}

func workIn(l *ledger.Ledger, b branch.Block) (blockWork, error) {
	lands, err := l.Lands(b)
	if err != nil {
		return blockWork{}, err
	}
	if !b.MergeRecord.IsZero() && !lands {
		return blockWork{}, nil
	}
	bodies, _, err := l.Bodies(b)
	if err != nil {
		return blockWork{}, err
	}

	others := slices.DeleteFunc(bodies, setsUp)
	if len(others) == 0 {
		return blockWork{isSetup: true}, nil
	}
	isOtherWork := func(t ledger.Body) bool { return !mayImport(t.Header) }
	return blockWork{imports: !slices.ContainsFunc(others, isOtherWork)}, nil
}

// setsUp tells whether a transaction deploys a contract or grants one of its roles. The deploy of a plain database has rows, and a restated
// one belongs to its merge.
func setsUp(t ledger.Body) bool {
	if _, restates := t.Header.Restates(); restates {
		return false
	}
	isDeploy := t.Header.Kind == sqlcontract.KindDeploy && t.Args[sqlcontract.RowsArg] == nil
	return isDeploy || t.Header.Contract == ledger.RoleContract
}

// mayImport tells whether a transaction may be a call of an import, or the row changes of an import that has written with SQL.
func mayImport(h sqlcontract.Header) bool {
	hasImportedRows := h.HasRowChanges() && h.GasLimit == sqlcontract.MaxGas-importactions.RowsMark
	return merge.MayBeImport(h) || hasImportedRows
}
