package sqlcontract

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/personal"
)

// maxOpenPersonal is how many files of personal contracts a tree keeps open between blocks. Anybody may be able to deploy such
// contracts, and each open file takes memory and two file descriptors.
const maxOpenPersonal = 64

// noteUse makes a database the most recently used one. The caller holds mu.
func (t *Tree) noteUse(db *database) {
	t.uses++
	db.lastUse = t.uses
}

// closeIdle closes the least recently used files beyond maxOpenPersonal. The caller holds mu, and no database of the tree.
func (t *Tree) closeIdle() error {
	if len(t.open) <= maxOpenPersonal || t.session != nil || len(t.reserved) > 0 {
		return nil
	}
	var files []*database
	for name, db := range t.open {
		if db.file != nil && personal.Is(name) {
			files = append(files, db)
		}
	}
	slices.SortFunc(files, func(a, b *database) int { return cmp.Compare(b.lastUse, a.lastUse) })

	for _, db := range files[min(len(files), maxOpenPersonal):] {
		delete(t.open, db.contract.Name)
		if err := db.leave(); err != nil {
			return fmt.Errorf("closing the working tree of contract %s: %w", db.contract.Name, err)
		}
	}
	return nil
}
