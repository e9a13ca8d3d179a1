package history

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
)

// EachMerge calls fn for each merge and cherry-pick that head has and other lacks.
func (p *Past) EachMerge(head, other objectstore.Hash, fn func(branch.Block, branch.MergeRecord) error) error {
	ids, err := p.History.Only(head, other)
	for i := 0; i < len(ids) && err == nil; i++ {
		var b branch.Block
		if b, err = p.History.Read(ids[i]); err != nil || b.MergeRecord.IsZero() {
			continue
		}
		var record branch.MergeRecord
		if record, err = branch.ReadMergeRecord(p.Store, b.MergeRecord); err == nil {
			err = fn(b, record)
		}
	}
	return err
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
		if err != nil {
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
