package commit

import (
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
)

// NewTreeDir returns an empty folder in which the caller may build a working tree, or "" if the trees are in memory. Give the folder
// to AdoptTree, or remove it. The next process removes a folder that was forgotten.
func (p *Pipeline) NewTreeDir() (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.prepareTreeDir(nil); err != nil {
		return "", err
	}
	if p.treeDir == "" {
		return "", nil
	}
	return p.newTreeDir()
}

// AdoptTree makes the closed tree in a folder of NewTreeDir that of a branch. If the branch has a tree already, it removes the folder.
func (p *Pipeline) AdoptTree(id branch.ID, dir string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.laneLocked(id)
	if slices.Contains(p.trees, l) {
		return os.RemoveAll(dir)
	}

	l.treeDir = dir
	if err := l.nameTreeDir(); err != nil {
		l.treeDir = ""
		return err
	}
	p.trees = append(p.trees, l)
	return nil
}
