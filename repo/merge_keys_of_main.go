package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
)

// All branches rely on the keys of main. If a merge into a branch gave a row of main another key, that key would reach main with the branch,
// and the edits of the other branches would then mean the wrong row. This file tells which rows of a source are those of main. The branch on
// which a block was made does not tell that, because main may have merged the block, and a source may have merged main.

// arrivingFromMain returns the newest blocks that a source shares with main, and that the draft lacks. It returns none for a draft of main.
func (d *draft) arrivingFromMain(source objectstore.Hash) (blocks []objectstore.Hash, err error) {
	if source.IsZero() || d.record.Name == branch.Main {
		return nil, nil
	}
	history := d.r.ledger.History()
	main, err := d.r.ledger.Record(string(branch.Main))
	if err != nil {
		return nil, err
	}
	last, err := history.Read(source)
	if err != nil {
		return nil, err
	}
	if last.Branch == main.ID { // it may be newer than this replica's head of main
		return []objectstore.Hash{source}, nil
	}

	head, err := branch.Head(d.r.ledger.Store(), main.ID)
	if err != nil || head.IsZero() {
		return nil, err
	}
	shared, err := history.MergeBases(source, head)
	if err != nil {
		return nil, err
	}
	for _, block := range shared {
		isKnown, err := history.IsAncestor(block, d.Parent().ID)
		if err != nil {
			return nil, err
		}
		if !isKnown {
			blocks = append(blocks, block)
		}
	}
	return blocks, nil
}

// mergesMain tells whether main contains a source, and the draft belongs to another branch.
func (d *draft) mergesMain(source objectstore.Hash) (bool, error) {
	blocks, err := d.arrivingFromMain(source)
	return slices.Contains(blocks, source), err
}

// keepKeysOfMain withdraws the choice merge.Both from the conflicts of contracts if it would give a row of main another key. A merge of a plain
// database records the new key instead.
func (d *draft) keepKeysOfMain(source objectstore.Hash, conflicts []Conflict) error {
	blocks, err := d.arrivingFromMain(source)
	if err != nil || len(blocks) == 0 {
		return err
	}
	for i, c := range conflicts {
		if !c.renumbers && c.rival == nil {
			continue
		}
		contract, _, _, err := d.Session().Contract(c.Contract)
		if err != nil {
			return err
		}
		if contract.Plain() != nil {
			continue
		}

		wasOnMain, err := d.anyHasRow(blocks, c.keyOfKeptRow())
		if err != nil {
			return err
		}
		if wasOnMain || slices.Contains(blocks, source) {
			conflicts[i].renumbers, conflicts[i].rival = false, nil
			conflicts[i].BothNeedsRebase = true
		}
	}
	return nil
}

// anyHasRow tells whether the state of one of some blocks has a row under a state key.
func (d *draft) anyHasRow(blocks []objectstore.Hash, key []byte) (bool, error) {
	for _, id := range blocks {
		block, err := d.r.ledger.History().Read(id)
		if err != nil {
			return false, err
		}
		_, exists, err := prolly.Load(d.r.ledger.Nodes(), block.State).Get(key)
		if err != nil || exists {
			return exists, err
		}
	}
	return false, nil
}
