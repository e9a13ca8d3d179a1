package commit

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// scratchDir is the folder of Scratch among the working trees.
const scratchDir = "open"

// Limits of the idle workspaces. A transaction that loses its workspace has to write its rows again.
const (
	// usualWorkspaces is the number from which a transaction takes the workspace of another one whose log is short.
	usualWorkspaces = 4
	// maxWorkspaces is the number from which it also takes one with a long log.
	maxWorkspaces = 16
	// sharedLog is the length in bytes up to which writing the rows of a log again costs less than keeping one more workspace at the head.
	sharedLog = 2 << 10
)

// Scratch has the files in which open transactions and previews run. They are forks of the working trees, and end with them.
type Scratch struct {
	p *Pipeline

	mu     sync.Mutex   // taken after Pipeline.mu
	dir    string       // "" until it is needed
	temp   *tempdir.Dir // is dir if that is not among the working trees, and otherwise nil
	idle   []*workspace // the least recently used first
	shared map[any]sharedObject
	era    int // counts the calls of clear

	previews   *sqlcontract.Tree // nil until it is needed; only the holder of previewLane uses it
	previewDir string
}

type workspace struct {
	*sqlcontract.Workspace
	Use // the last one; its User is nil once that has ended
	dir string
	era int
}

// Use says for whom a workspace is wanted.
type Use struct {
	User   any
	Branch branch.ID
	// Follows is the contract that the user writes if each of its statements moves to the head of the branch, and otherwise "". Such users
	// take turns in one workspace while their logs are very short.
	Follows string
}

func (w *workspace) isFree() bool { return w.User == nil }

// isReserved reports whether the workspace has the long log of an open transaction.
func (w *workspace) isReserved() bool { return !w.isFree() && w.HasLongLog() }

// isSharedWith reports whether a user should take the workspace even if there are others.
func (w *workspace) isSharedWith(u Use) bool {
	isAlike := u.Follows != "" && w.Follows == u.Follows && w.Branch == u.Branch
	return isAlike && (w.isFree() || w.LogSize() <= sharedLog)
}

func (w *workspace) close() error { return errors.Join(w.Close(), os.RemoveAll(w.dir)) }

// Scratch returns the files of open transactions.
func (p *Pipeline) Scratch() *Scratch { return &p.scratch }

// prepare checks the folder of the working trees, which also deletes what an earlier process has left here.
func (s *Scratch) prepare() error {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	return s.p.prepareTreeDir(nil)
}

// newDir makes a folder. The caller holds mu.
func (s *Scratch) newDir() (string, error) {
	if config := s.p.config; s.dir == "" && (config.TreeDir == "" || config.TempTrees) {
		temp, err := tempdir.New("transactions")
		if err != nil {
			return "", err
		}
		s.temp, s.dir = temp, temp.Path
	} else if s.dir == "" {
		s.dir = filepath.Join(config.TreeDir, scratchDir)
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(s.dir, "")
}

// WithWorkspace runs fn on a workspace, if possible on the one that the same user had last, or else on one of the same branch.
func (s *Scratch) WithWorkspace(u Use, fn func(*sqlcontract.Workspace) error) error {
	w, err := s.take(u)
	if err != nil {
		return fmt.Errorf("making the files of a transaction: %w", err)
	}
	err = fn(w.Workspace)
	w.Use = u
	return errors.Join(err, s.giveBack(w))
}

// giveBack makes a workspace idle, and closes one if they are too many.
func (s *Scratch) giveBack(w *workspace) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.era != s.era {
		return w.close()
	}

	i := s.leastNeeded(usualWorkspaces + 1)
	s.idle = append(s.idle, w)
	if i < 0 {
		return nil
	}
	return s.remove(i).close()
}

// choose returns the idle workspace for a use, or -1 if it needs a new one.
func (s *Scratch) choose(u Use) int {
	if i := s.indexOf(u.User); i >= 0 {
		return i
	}
	if i := s.lastIndex(func(w *workspace) bool { return w.isSharedWith(u) }); i >= 0 {
		return i
	}
	if i := s.lastIndex(func(w *workspace) bool { return w.isFree() && w.Branch == u.Branch }); i >= 0 {
		return i
	}
	return s.leastNeeded(usualWorkspaces)
}

// leastNeeded returns the idle workspace that is missed least. It returns -1 if there may be more, and fewer than enough are not reserved.
func (s *Scratch) leastNeeded(enough int) int {
	unreserved := 0
	for _, w := range s.idle {
		if !w.isReserved() {
			unreserved++
		}
	}
	if unreserved < enough && len(s.idle) < maxWorkspaces {
		return -1
	}

	if i := slices.IndexFunc(s.idle, (*workspace).isFree); i >= 0 {
		return i
	}
	return max(slices.IndexFunc(s.idle, func(w *workspace) bool { return !w.isReserved() }), 0)
}

// remove takes a workspace out of the idle ones.
func (s *Scratch) remove(i int) *workspace {
	w := s.idle[i]
	s.idle = slices.Delete(s.idle, i, i+1)
	return w
}

func (s *Scratch) take(u Use) (w *workspace, err error) {
	if err := s.prepare(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.choose(u); i >= 0 {
		return s.remove(i), nil
	}

	if w = (&workspace{era: s.era}); s.p.config.TreeDir != "" {
		if w.dir, err = s.newDir(); err != nil {
			return nil, err
		}
	}
	l := s.p.ledger
	w.Workspace, err = sqlcontract.OpenWorkspace(sqlcontract.Options{Engine: l.Engine(), Ledger: l.ID(), Owner: l.Owner(), Dir: w.dir})
	return w, err
}

// indexOf returns the newest idle workspace of a user, or -1.
func (s *Scratch) indexOf(user any) int {
	return s.lastIndex(func(w *workspace) bool { return w.User == user })
}

func (s *Scratch) lastIndex(matches func(*workspace) bool) int {
	i := len(s.idle) - 1
	for i >= 0 && !matches(s.idle[i]) {
		i--
	}
	return i
}

// previewTree returns the tree in which previews run.
func (s *Scratch) previewTree() (_ *sqlcontract.Tree, err error) {
	if err := s.prepare(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.previews != nil {
		return s.previews, nil
	}

	if s.previewDir, err = s.newDir(); err != nil {
		return nil, fmt.Errorf("making the files of a preview: %w", err)
	}
	l := s.p.ledger
	s.previews, err = sqlcontract.OpenTree(sqlcontract.Options{Engine: l.Engine(), Ledger: l.ID(), Owner: l.Owner(), Dir: s.previewDir})
	return s.previews, err
}

// dropPreviewTree deletes that tree. The next preview gets a new one.
func (s *Scratch) dropPreviewTree() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.previews != nil {
		_ = s.previews.Close()         // only a cache
		_ = os.RemoveAll(s.previewDir) // clear tries again
		s.previews = nil
	}
}

// Forget makes the workspace of a user free for others.
func (s *Scratch) Forget(user any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.indexOf(user); i >= 0 {
		s.idle[i].User = nil
	}
}

// Discard closes the workspace of a user, which frees its memory.
func (s *Scratch) Discard(user any) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.indexOf(user); i >= 0 {
		err = s.remove(i).close()
	}
	return err
}

// A sharedObject is an object of Shared, with the folder of its files.
type sharedObject struct {
	io.Closer
	branch branch.ID
	dir    string
}

func (o sharedObject) remove() error { return errors.Join(o.Close(), os.RemoveAll(o.dir)) }

// Shared returns the object under a key. The first call makes it with open, which gets the path for a file. The object is closed when its
// branch is deleted.
func (s *Scratch) Shared(id branch.ID, key any, open func(path string) (io.Closer, error)) (_ io.Closer, err error) {
	if err := s.prepare(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	object, exists := s.shared[key]
	if !exists {
		object.branch = id
		object.dir, err = s.newDir()
	}
	era := s.era
	s.mu.Unlock()
	if exists || err != nil {
		return object.Closer, err
	}

	object.Closer, err = open(filepath.Join(object.dir, "db")) // without the lock, because it takes long and uses a working tree
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(object.dir))
	}
	s.mu.Lock()
	_, exists = s.shared[key]
	isDeleted := s.p.isDeleted(id)
	if !exists && !isDeleted && era == s.era {
		defer s.mu.Unlock()
		s.shared[key] = object
		return object.Closer, nil
	}
	s.mu.Unlock()

	if err := object.remove(); err != nil {
		return nil, err
	}
	if isDeleted {
		return nil, fault.New(fault.NoSuchBranch, "", "the branch was deleted while its database was being opened")
	}
	return s.Shared(id, key, open)
}

// clear closes and deletes everything.
func (s *Scratch) clear() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.idle {
		err = errors.Join(err, w.Close())
	}
	for _, object := range s.shared {
		err = errors.Join(err, object.Close())
	}
	if s.previews != nil {
		err, s.previews = errors.Join(err, s.previews.Close()), nil
	}
	_ = os.RemoveAll(s.dir) // on Windows a session may still have a file open, which the next process deletes
	_ = s.temp.Remove()     // likewise
	s.dir, s.temp, s.idle, s.era = "", nil, nil, s.era+1
	clear(s.shared)
	return err
}
