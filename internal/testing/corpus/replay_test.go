package corpus_test

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// replay makes a merge block in which only the engine and the guard decide about a source. Stored ledgers have such blocks also
// where an edit is excluded. Repository.Merge would restate that edit, so it cannot make them.
func (p *player) replay(name string) string {
	l, history := p.Ledger(), p.Ledger().History()
	target := must(history.Read(must(l.Resolve(p.branch))))
	source := must(history.Read(must(l.Resolve(name))))
	directory := must(l.DD().Head())
	h := branch.Header{
		Version: 1, Ledger: l.ID(), Branch: target.Branch, Parents: []objectstore.Hash{target.ID, source.ID},
		Time: l.Now().UnixMilli(), Engine: target.Engine, Directory: directory.Block().ID, Producer: keys.Account(owner),
	}
	h.Number, h.Generation = branch.Child(target.Header, source.Header)

	tree := must(l.TreeIn(l.Parts()[0], target.State))
	defer tree.Close()
	session := must(tree.Begin(sqlcontract.Block{Parent: target.State, Branch: h.Branch, Number: uint64(h.Number), Time: h.Time, Engine: h.Engine, Merge: true}))
	candidates := must(merge.Candidates(history, source.ID, target.ID))
	past := l.PastFor(directory, target.ID)
	past.Guard = merge.NewGuard(l.PastOf(target.ID), merge.Sources{Scan: l.Store().ScanIndex, Contracts: p.contractsOf})
	outcomes := must(merge.Automatic(p.Context(), past, session, l.Verifier(), candidates, merge.Options{}))
	sealed := must(session.Seal())

	record := branch.MergeRecord{Version: 1, Kind: branch.Automatic, Source: source.ID, Bases: must(history.MergeBases(source.ID, target.ID))}
	excluded := 0
	for _, o := range outcomes {
		record.Verdicts = append(record.Verdicts, o.Verdict)
		if o.Code == branch.Excluded {
			excluded++
		}
	}
	p.store(h, target, record, sealed)
	p.check(session.Rollback())
	return fmt.Sprint(len(outcomes)-excluded, " included, ", excluded, " excluded")
}

// contractsOf returns a state that has the contracts of a block.
func (p *player) contractsOf(id objectstore.Hash) (objectstore.Hash, error) {
	return p.Ledger().ContractStates().Of(must(p.Ledger().History().Read(id)))
}

// store completes the header of a merge block, signs it, and makes it the head of its branch.
func (p *player) store(h branch.Header, parent branch.Block, record branch.MergeRecord, sealed *sqlcontract.Sealed) {
	l := p.Ledger()
	h.State = sealed.State
	h.Transactions = branch.List{Root: sealed.Transactions, Count: sealed.Count}
	h.Receipts = branch.List{Root: sealed.Receipts, Count: sealed.Count}
	h.Changes = branch.List{Root: sealed.Changes, Count: sealed.Leaves}
	p.check(new(branch.Lineage).Commit(&h, l.History(), parent.Header))
	p.check(definitions.Commit(l.Engine(), &h, parent.Header, sealed))

	var block branch.Block
	seal := func(b branch.Block) ([]byte, error) { return branch.SignBlock(b, nil, owner) }
	p.check(l.Store().Update(func(batch objectstore.Batch) error {
		h.MergeRecord = must(batch.Put(objectstore.KindMergeRecord, must(record.Encode())))
		block = must(l.History().Add(batch, h, seal))
		return sealed.WriteLists(batch)
	}))
	p.check(l.States().Hold(parent, block, sealed))
	p.check(l.Store().Update(func(batch objectstore.Batch) error {
		p.check(l.Index(batch, block))
		return branch.Advance(batch, block.Branch, parent.ID, block.ID)
	}))
}

func (p *player) check(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}
