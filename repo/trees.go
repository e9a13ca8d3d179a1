package repo

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The number of working trees is small, however many branches there are. A branch without a tree takes over the tree of
// another branch if few rows differ, so the first call on a new branch copies nothing. Otherwise it gets a new tree, whose
// files begin as copies. A lent tree stays with its branch, so branches that are written concurrently have separate trees.
//
// Each tree has a folder below workDir. The file branchFile in it names the branch.
const branchFile = "branch"

// near returns a branch whose working tree b can take over because few rows differ, or nil if there is none or b
// has a tree. It may have to compute states, so the caller must not hold mu, which would block other branches.
func (r *Repository) near(b *openBranch) *openBranch {
	r.mu.Lock()
	err := r.settleWork() // tree returns the error
	has := slices.Contains(r.trees, b)
	others := slices.DeleteFunc(slices.Clone(r.trees), func(other *openBranch) bool { return !other.head.IsZero() })
	r.mu.Unlock()
	if err != nil {
		return nil
	}
	at, err := r.ledger.History().ReadHead(r.ledger.Store(), b.id)
	if err == nil {
		err = r.ledger.States().Ready(at) // otherwise the state would be computed while the tree is locked
	}
	if err != nil || has {
		return nil
	}
	for _, other := range others {
		there, err := r.ledger.HeadState(other.id)
		if err != nil || r.ledger.States().Making(there) {
			continue // the branch was deleted, or its state is not ready
		}
		if near, err := r.ledger.Engine().Near(there, at.State); near && err == nil {
			return other
		}
	}
	return nil
}

// tree returns the working tree of a branch, and opens it first if necessary. The caller has called the method near
// for the second argument, and holds mu.
func (r *Repository) tree(b, near *openBranch) (*sqlcontract.Tree, error) {
	if b.tree != nil && r.trees[0] == b {
		return b.tree, nil
	}
	if err := r.settleWork(); err != nil {
		return nil, err
	}
	var from *sqlcontract.Tree
	if i := slices.Index(r.trees, b); i >= 0 {
		r.trees = slices.Delete(r.trees, i, i+1)
	} else if i := r.spare(near); i >= 0 {
		other := r.trees[i]
		b.tree, b.folder, other.tree, other.folder = other.tree, other.folder, nil, ""
		r.trees = slices.Delete(r.trees, i, i+1)
	} else if len(r.trees) >= openTrees && b.head.IsZero() {
		return nil, sqlcontract.ErrBusy // all trees are in use, so the query reads the state map
	} else if r.dir != "" {
		if len(r.trees) > 0 {
			from, _ = r.open(r.trees[0], nil) // without it, the files are made from the state
		}
		var err error
		if b.folder, err = r.newFolder(); err != nil {
			return nil, err
		}
	}
	r.trees = slices.Insert(r.trees, 0, b)
	return r.open(b, from)
}

// open opens the working tree in a branch's folder, unless it is open.
func (r *Repository) open(b *openBranch, from *sqlcontract.Tree) (_ *sqlcontract.Tree, err error) {
	if b.tree == nil {
		b.tree, err = sqlcontract.OpenTree(sqlcontract.Options{
			Engine: r.ledger.Engine(), Ledger: r.ledger.ID(), Owner: r.ledger.Owner(), Dir: b.folder, From: from})
	}
	return b.tree, err
}

// spare returns the index in r.trees of the working tree that a branch takes over, or -1. This is
// the tree of near, or the least recently used tree if there are enough trees.
func (r *Repository) spare(near *openBranch) int {
	last := -1
	for i, other := range r.trees {
		if !other.head.IsZero() {
			continue // lent
		}
		if last = i; other == near {
			return i
		}
	}
	if len(r.trees) < openTrees {
		return -1
	}
	return last
}

// newFolder makes the folder of a new working tree.
func (r *Repository) newFolder() (string, error) {
	for i := 0; ; i++ {
		dir := filepath.Join(r.workDir(), fmt.Sprint(i))
		err := os.Mkdir(dir, 0o700)
		if err == nil {
			return dir, nil
		}
		if !os.IsExist(err) {
			return "", fmt.Errorf("making the folder of a working tree: %w", err)
		}
	}
}

// findTrees finds the working trees that earlier processes left. The caller holds mu.
func (r *Repository) findTrees() {
	entries, _ := os.ReadDir(r.workDir()) // none is fine
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		dir := filepath.Join(r.workDir(), e.Name())
		name, err := os.ReadFile(filepath.Join(dir, branchFile))
		if err != nil {
			_ = os.RemoveAll(dir) // the process that made it was killed
			continue
		}
		id, err := objectstore.ParseHash(string(name))
		b := r.known(id)
		if err != nil || b.folder != "" {
			_ = os.RemoveAll(dir) // after a kill two folders can name one branch
			continue
		}
		b.folder = dir
		r.trees = append(r.trees, b)
	}
}

// close closes the working tree. The caller holds Repository.mu.
func (b *openBranch) close() error {
	if b.tree == nil {
		return nil
	}
	err := b.tree.Close()
	b.tree = nil
	if err == nil && b.folder != "" {
		err = os.WriteFile(filepath.Join(b.folder, branchFile), []byte(b.id.String()), 0o600)
	}
	return err
}
