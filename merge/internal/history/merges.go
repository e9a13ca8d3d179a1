package history

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// This file walks through the merges of a branch, and reads the choices with which people have resolved the conflicts of a merge by cell.
// These are the arguments of its patch, the last transaction of the block, so an erasure can have removed them.

// EachMerge calls fn for each merge and cherry-pick that head has and other lacks.
func (p *Past) EachMerge(head, other objectstore.Hash, fn func(branch.Block, branch.MergeRecord) error) error {
	ids, err := p.History.Only(head, other)
	if err != nil {
		return err
	}
	for _, id := range ids {
		b, err := p.History.Read(id)
		if err != nil {
			return err
		}
		if b.MergeRecord.IsZero() {
			continue
		}
		record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
		if err != nil {
			return err
		}
		if err := fn(b, record); err != nil {
			return err
		}
	}
	return nil
}

// HasMergedByCell tells whether the first-parent chain of the target has a merge by cell that another block lacks. It reads only merges.
func (p *Past) HasMergedByCell(other objectstore.Hash) (bool, error) {
	for head := p.Target; ; {
		id, err := p.History.LastMerge(head)
		if err != nil || id.IsZero() {
			return false, err
		}
		isSeen, err := p.History.IsAncestor(id, other)
		if err != nil || isSeen {
			return false, err
		}
		b, err := p.History.Read(id)
		if err != nil {
			return false, err
		}
		record, err := branch.ReadMergeRecord(p.Store, b.MergeRecord)
		if err != nil {
			return false, err
		}
		if record.Kind == branch.Consistent {
			return true, nil
		}
		head = b.Parents[0]
	}
}

// Settled returns the state keys of the rows for which a person has chosen in a merge that the source has and the target lacks. If
// those choices were erased, it returns the rows that the merge has changed.
func (p *Past) Settled(source objectstore.Hash) (map[string]bool, error) {
	keys, rows := map[string]bool{}, NewChangeLists(p.History)
	return keys, p.EachMerge(source, p.Target, func(b branch.Block, record branch.MergeRecord) error {
		if record.Kind != branch.Consistent {
			return nil
		}
		entries, err := ReadBlock(p.History, b)
		if err != nil || len(entries) == 0 {
			return err
		}
		patch := entries[len(entries)-1].Transaction
		if patch.Erased() {
			changes, err := rows.Of(b.ID, len(entries)-1)
			for _, c := range changes {
				keys[string(c.Key)] = true
			}
			return err
		}
		_, args, err := patch.Read()
		if err != nil {
			return err
		}
		choices, err := tablerow.ChoicesOf(args)
		for _, c := range choices {
			keys[string(c.Key)] = true
		}
		return err
	})
}

// Choices returns the choices of a merge by cell. Erased choices are treated as no choices.
func (p *Past) Choices(b branch.Block) ([]model.Choice, error) {
	if list, ok := p.chosen[b.ID]; ok {
		return list, nil
	}
	entries, err := ReadBlock(p.History, b)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	patch := entries[len(entries)-1].Transaction
	_, args, err := patch.Read()
	if err != nil {
		return nil, err
	}
	switch erased, err := p.IsErased(patch.ID()); {
	case err != nil:
		return nil, err
	case erased:
		args = nil
	case args == nil && p.Erased != nil:
		return nil, fmt.Errorf("the choices of block %s: %w", b.ID.Short(), wire.ErrErased)
	}
	list, err := tablerow.ChoicesOf(args)
	if p.chosen == nil {
		p.chosen = map[objectstore.Hash][]model.Choice{}
	}
	p.chosen[b.ID] = list
	return list, err
}
