package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Every replay begins with the list of transactions that the source has and the target lacks. This file is the public form of that list,
// which package history computes.

// Candidate is a transaction of the source's line that may be new to the target.
type Candidate struct {
	Transaction sqlcontract.Transaction
	// Block and Position name the last execution on the source's line. A merge compares the rows
	// that were changed there, see Unlike.
	Block    objectstore.Hash
	Position int

	entry history.Entry
}

// OfMerge tells whether the transaction is the patch of a merge.
func (c Candidate) OfMerge() bool { return c.entry.OfMerge }

// Contract and Account name the called contract and the signer.
func (c Candidate) Contract() string             { return c.entry.Contract }
func (c Candidate) Account() objectstore.Account { return c.entry.Account }

// Candidates gives, in the order of replay, the transactions of blocks that can be reached from source but not from target, if
// their last status on the source's line is ok. The target may have seen some of them already: only its state shows that.
func Candidates(graph *branch.History, source, target objectstore.Hash) ([]Candidate, error) {
	entries, err := history.NewEntries(graph, source, target)
	if err != nil {
		return nil, err
	}
	var list []Candidate
	for _, e := range entries {
		list = append(list, Candidate{Transaction: e.Transaction, Block: e.Block, Position: e.Position, entry: e})
	}
	return list, nil
}

// entriesOf returns the entries of candidates, whose exported fields a caller may have set.
func entriesOf(candidates []Candidate) []history.Entry {
	return slicesx.Map(candidates, func(c Candidate) history.Entry {
		c.entry.Transaction, c.entry.Block, c.entry.Position = c.Transaction, c.Block, c.Position
		return c.entry
	})
}
