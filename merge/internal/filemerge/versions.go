package filemerge

import (
	"bytes"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The ledger stores a state only after each block, but a block can have several commits. To pick the second of three, a merge needs the
// file directly before and after it. This file builds such versions by applying the stored changes to the state of the block's parent.

// versionAt returns a file after a whole block.
func (m *Merger) versionAt(block objectstore.Hash, name string) (plaindb.Version, error) {
	b, err := m.Past.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	return m.Past.Engine.Plain(b.State, name)
}

// A fileCursor is the last version that versionIn has built inside a block. Commits are read in order, so the next one can start from it.
type fileCursor struct {
	plaindb.Version
	block objectstore.Hash
	done  int // number of the block's transactions that it has
}

// versionIn returns a file after the first n transactions of a block.
func (m *Merger) versionIn(f *File, block objectstore.Hash, n int) (plaindb.Version, error) {
	b, err := m.Past.History.Read(block)
	if err != nil {
		return plaindb.Version{}, err
	}
	if n == int(b.Transactions.Count) {
		return m.Past.Engine.Plain(b.State, f.Name)
	}
	if f.cursor.block != block || f.cursor.done > n {
		first, err := m.versionAt(b.Parents[0], f.Name)
		if err != nil {
			return first, err
		}
		f.cursor = fileCursor{Version: first, block: block}
	}

	for ; f.cursor.done < n; f.cursor.done++ {
		if f.cursor.Version, err = m.versionAfter(f.cursor.Version, b, f.cursor.done); err != nil {
			return plaindb.Version{}, err
		}
	}
	return f.cursor.Version, nil
}

// versionAfter applies the transaction at a position of a block to a version.
func (m *Merger) versionAfter(v plaindb.Version, b branch.Block, position int) (plaindb.Version, error) {
	changes, err := m.Blocks.Changes(b.ID, position)
	if err != nil {
		return v, err
	}
	deploy, deploys, err := sqlcontract.DeploymentIn(changes)
	if err != nil {
		return v, err
	}
	if deploys && deploy.Contract == v.Name {
		versions, _, err := m.Blocks.VersionsIn(b.ID, position, v.Name)
		if err != nil {
			return v, err
		}
		v.Schema = versions[0].Contract().Plain()
	}
	return WithChanges(v, changes)
}

// WithChanges applies those of some changes, which are in the order of their keys, that belong to a database.
func WithChanges(v plaindb.Version, changes []sqlcontract.RowChange) (plaindb.Version, error) {
	prefix, err := wire.AppendKey(nil, v.Name)
	if err != nil {
		return v, err
	}
	var edits []prolly.Edit
	for _, c := range changes {
		if !bytes.HasPrefix(c.Key, prefix) {
			continue
		}
		edit := prolly.Edit{Key: c.Key}
		if len(c.New) > 0 {
			edit.Value = c.New
		}
		edits = append(edits, edit)
	}
	v.Rows, err = v.Rows.Apply(edits)
	return v, err
}
