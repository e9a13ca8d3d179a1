package commit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/conflictfile"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
)

// Working trees answer queries and compute the rows of transactions, so a false row in one would be shown and signed. Therefore
// this program builds the trees itself from the state, and never opens files that another program may have made. It rebuilds all
// trees after a verification, and if their folder was copied or replaced.

// branchFile, in the subfolder of each tree, names the tree's branch.
const branchFile = "branch"

// TreeDir returns the folder of the working trees, or "" if there is none.
func (p *Pipeline) TreeDir() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.treeDir
}

// ResetTrees removes all working trees from Config.TreeDir, and returns the number of contracts that had a file. It leaves
// temporary trees and those in memory alone. The caller holds Exclusive.
func (p *Pipeline) ResetTrees() (files int, err error) {
	if p.config.TreeDir == "" || p.config.TempTrees {
		return 0, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.resetTreesLocked()
}

// PruneTrees removes the folders of the working trees whose branches are not live, and returns their number. With dryRun it only
// counts them. The caller holds Exclusive.
func (p *Pipeline) PruneTrees(live map[branch.ID]bool, dryRun bool) (n int, err error) {
	if p.config.TreeDir == "" {
		return 0, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.prepareTreeDir(nil); err != nil {
		return 0, err
	}
	p.trees = slices.DeleteFunc(p.trees, func(l *lane) bool {
		if live[l.id] {
			return false
		}
		if n++; dryRun {
			return false
		}
		err = errors.Join(err, l.closeTree(), os.RemoveAll(l.treeDir))
		delete(p.lanes, l.id)
		return true
	})
	return n, err
}

// prepareTreeDir checks, before the first working tree is opened, that their folder is not a copy. Otherwise it removes all
// working trees. The caller holds mu.
func (p *Pipeline) prepareTreeDir(slow func(why string)) error {
	if p.treesReady || p.config.TreeDir == "" {
		return nil
	}
	if p.config.TempTrees {
		temp, err := tempdir.New("trees")
		if err != nil {
			return err
		}
		p.tempTrees, p.treeDir, p.treesReady = temp, temp.Path, true
		return nil
	}
	if folderstamp.IsOwnCache(p.treeDir) {
		p.treesReady = true
		p.findTrees()
		return nil
	}
	removed, err := p.resetTreesLocked()
	if removed > 0 && slow != nil {
		slow("This folder was copied or moved, so the tables for queries are made again from the ledger. This takes longer once.")
	}
	return err
}

// resetTreesLocked is ResetTrees for a caller that holds mu. No tree is borrowed.
func (p *Pipeline) resetTreesLocked() (files int, err error) {
	for _, l := range p.trees {
		_ = l.closeTree() // it is removed
		l.treeDir = ""
	}
	p.trees = nil
	_ = p.scratch.clear()                                          // it is removed, too
	old, _ := filepath.Glob(filepath.Join(p.treeDir, "*", "*.db")) // there may be none
	if err := os.RemoveAll(p.treeDir); err != nil {                // removes only the link if the folder is a link
		return len(old), fmt.Errorf("removing the working trees: %w", err)
	}
	if err := folderstamp.MarkCache(p.treeDir); err != nil {
		return len(old), fmt.Errorf("making the folder of the working trees: %w", err)
	}
	p.treesReady = true
	return len(old), nil
}

// newTreeDir makes the folder of a new working tree.
func (p *Pipeline) newTreeDir() (string, error) {
	if err := os.Mkdir(p.treeDir, 0o700); err != nil && !os.IsExist(err) { // somebody may have deleted the cache of a running daemon
		return "", fmt.Errorf("making the folder of the working trees: %w", err)
	}
	for i := 0; ; i++ {
		dir := filepath.Join(p.treeDir, fmt.Sprint(i))
		err := os.Mkdir(dir, 0o700)
		if err == nil {
			return dir, nil
		}
		if !os.IsExist(err) {
			return "", fmt.Errorf("making the folder of a working tree: %w", err)
		}
	}
}

// nameTreeDir records the lane's branch in the folder of its working tree, so that the next process finds the tree also after a kill.
// The caller holds Pipeline.mu.
func (l *lane) nameTreeDir() error {
	if l.treeDir == "" {
		return nil
	}
	if err := os.WriteFile(filepath.Join(l.treeDir, branchFile), []byte(l.id.String()), 0o600); err != nil {
		return fmt.Errorf("naming the folder of a working tree: %w", err)
	}
	return nil
}

// findTrees finds the working trees that earlier processes left. The caller holds mu.
func (p *Pipeline) findTrees() {
	entries, _ := os.ReadDir(p.treeDir) // none is fine
	for _, e := range entries {
		if !e.IsDir() || e.Name() == conflictfile.FolderName {
			continue
		}
		dir := filepath.Join(p.treeDir, e.Name())
		name, err := os.ReadFile(filepath.Join(dir, branchFile))
		if err != nil {
			_ = os.RemoveAll(dir) // the process that made it was killed
			continue
		}
		id, err := objectstore.ParseHash(string(name))
		l := p.laneLocked(id)
		if err != nil || l.treeDir != "" {
			_ = os.RemoveAll(dir) // after a kill two folders can name one branch
			continue
		}
		l.treeDir = dir
		p.trees = append(p.trees, l)
	}
}
