package migrate

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
)

// noteOpenMerge names the unfinished merge into an old branch, if it has one. Such a merge has changed no row. It is a ref
// with its source, and a ref below that one for each resolved conflict.
func (m *migration) noteOpenMerge(target branch.Record) error {
	var source hash
	resolved := 0
	err := m.old.scan(spaceRef+"merge/"+target.ID.String(), func(choice string, data []byte) error {
		if choice != "" {
			resolved++
			return nil
		}
		open, err := decode[[1]hash](data, "its unfinished merge")
		source = open[0]
		return err
	})
	if err != nil || source.IsZero() && resolved == 0 {
		return err
	}
	if m.blocks[source].IsZero() {
		return damaged("the source of the unfinished merge into %s is missing", target.Name)
	}

	revision, err := m.revisionOf(m.blocks[source])
	if err != nil {
		return err
	}
	m.note("The merge of %s into %s is unfinished. Start it again: aergo merge %[1]s --into %[2]s --consistent",
		revision, target.Name)
	if resolved > 0 {
		m.note("Its conflicts are all open again, including the %d that you had resolved.", resolved)
	}
	return nil
}

// revisionOf returns the name of a branch whose head is a new block, or else the block's id.
func (m *migration) revisionOf(block hash) (string, error) {
	branches, err := branch.Branches(m.new.Store())
	if err != nil {
		return "", err
	}
	if i := slices.IndexFunc(branches, func(b branch.Record) bool { return m.heads[b.ID] == block }); i >= 0 {
		return string(branches[i].Name), nil
	}
	return block.String(), nil
}

func (m *migration) noteOpenMerges() error {
	return m.old.scan(spaceRef+"branch/", func(name string, data []byte) error {
		target, err := decode[branch.Record](data, "branch "+name)
		if err != nil {
			return err
		}
		return m.noteOpenMerge(target)
	})
}
