package commit

import (
	"errors"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/folderstamp"
)

// RemoveBranch deletes a local branch and frees its files. The caller must not hold Exclusive.
func (p *Pipeline) RemoveBranch(rec branch.Record) error {
	err := p.Update(func(b objectstore.Batch) error { return p.ledger.RemoveBranch(b, rec) })
	if err != nil {
		return err
	}
	p.ReleaseDeleted()
	return nil
}

// ReleaseDeleted frees the working trees, workspaces and plain databases of deleted branches. They are only caches, so a file that
// cannot be removed does not fail the deletion. It is left to the next process or to PruneTrees.
func (p *Pipeline) ReleaseDeleted() {
	p.scratch.releaseDeleted()
	p.releaseTrees()
}

func (p *Pipeline) releaseTrees() {
	for l, dir := range p.existingTrees() {
		last, isDeleted := p.deletedHead(l.id)
		if !isDeleted {
			continue
		}
		if isRemoved := p.releaseTree(l, p.heirOf(dir, last)); isRemoved {
			p.scratch.closeIdleForks()
		}
	}
}

// deletedHead returns the last head of a branch, if the reflog shows that the branch is deleted.
func (p *Pipeline) deletedHead(id branch.ID) (last objectstore.Hash, isDeleted bool) {
	head, err := branch.Head(p.ledger.Store(), id)
	if err != nil || !head.IsZero() {
		return last, false
	}
	moves, err := p.ledger.MovesOf(id)
	if err != nil || len(moves) == 0 {
		return last, false
	}
	return moves[0].Was, moves[0].Kind == ledger.MoveDelete
}

func (p *Pipeline) isDeleted(id branch.ID) bool {
	_, isDeleted := p.deletedHead(id)
	return isDeleted
}

// existingTrees returns the folders of the working trees, including those of earlier processes. It creates no folder.
func (p *Pipeline) existingTrees() map[*lane]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.treesReady && p.treeDir != "" && folderstamp.IsOwnCache(p.treeDir) {
		p.treesReady = true
		p.findTrees()
	}

	dirs := map[*lane]string{}
	for _, l := range p.trees {
		dirs[l] = l.treeDir
	}
	return dirs
}

// heirOf returns the lane that should get the tree of a deleted branch, or nil. A branch usually takes its tree from the current
// branch, which would have to build all its tables again if it did not get the tree back.
func (p *Pipeline) heirOf(dir string, last objectstore.Hash) *lane {
	current, err := p.ledger.Record("")
	if err != nil || p.HasTree(current.ID, nil) {
		return nil
	}
	if err := p.checkSurplus(last, current.ID, folderSize(dir)/surplusDivisor); err != nil {
		return nil
	}
	return p.lane(current.ID)
}

var errSurplus = errors.New("the tree has too many rows of the deleted branch")

// checkSurplus fails if the rows that a block has, and the head of a branch lacks, exceed a number of bytes.
func (p *Pipeline) checkSurplus(block objectstore.Hash, id branch.ID, bytes int64) error {
	from, err := p.ledger.History().Read(block)
	if err != nil {
		return err
	}
	to, err := p.ledger.HeadState(id)
	if err != nil {
		return err
	}

	nodes := prolly.Shared(p.ledger.Engine())
	return prolly.Diff(prolly.Load(nodes, from.State), prolly.Load(nodes, to), nil, nil, func(key, surplus, _ []byte) error {
		bytes -= int64(len(key) + len(surplus))
		if bytes < 0 {
			return errSurplus
		}
		return nil
	})
}

// folderSize returns the bytes of the files in a folder, as far as it can be read.
func folderSize(dir string) (bytes int64) {
	entries, _ := os.ReadDir(dir) // a tree in memory has no folder
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// releaseTree gives the tree of a deleted branch to its heir, or else removes it. A borrowed tree is left to returnTree.
func (p *Pipeline) releaseTree(l, heir *lane) (isRemoved bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.trees, l)
	l.awaitsRelease = l.borrowed()
	if i < 0 || l.awaitsRelease {
		return false
	}

	if heir != nil && !slices.Contains(p.trees, heir) {
		heir.tree, heir.treeDir = l.tree, l.treeDir
		l.tree, l.treeDir = nil, ""
		p.trees[i] = heir
		_ = heir.nameTreeDir() // the next process would only build another tree
		return false
	}

	_ = l.closeTree() // see ReleaseDeleted
	_ = os.RemoveAll(l.treeDir)
	l.treeDir = ""
	p.trees = slices.Delete(p.trees, i, i+1)
	return true
}

// releaseDeleted closes and removes the shared objects and idle workspaces of deleted branches.
func (s *Scratch) releaseDeleted() {
	s.closeIdle(func(w *workspace) bool { return s.p.isDeleted(w.Branch) })

	var released []sharedObject
	s.mu.Lock()
	for key, object := range s.shared {
		if s.p.isDeleted(object.branch) {
			released = append(released, object)
			delete(s.shared, key)
		}
	}
	s.mu.Unlock()

	for _, object := range released { // without the lock, because Close waits for the object's users
		_ = object.remove() // see ReleaseDeleted
	}
}

// closeIdleForks closes the forks that nobody needs, because they may keep the files of a removed tree open.
func (s *Scratch) closeIdleForks() {
	s.closeIdle((*workspace).isFree)
	if previews := s.p.lane(previewLane); previews.building.TryLock() {
		defer previews.building.Unlock()
		s.dropPreviewTree()
	}
}

// closeIdle closes the idle workspaces that a function selects.
func (s *Scratch) closeIdle(selects func(*workspace) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.idle) - 1; i >= 0; i-- {
		if selects(s.idle[i]) {
			_ = s.remove(i).close() // see ReleaseDeleted
		}
	}
}
