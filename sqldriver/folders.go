package sqldriver

import (
	"path/filepath"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/repo"
)

// folders has the ledgers that data sources have opened. A ledger can be open only once, but programs call sql.Open several times,
// for example for a pool of readers and one of writers.
type folders struct {
	byPath sync.Map // of *folder
}

// folder is a ledger that stays open while it has users.
type folder struct {
	mu    sync.Mutex // guards the other fields
	repo  *repo.Repository
	users int
}

// open returns the ledger in or above dir. The caller calls release once.
func (all *folders) open(dir string, wait time.Duration) (r *repo.Repository, release func() error, err error) {
	if dir, err = repo.Find(dir); err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, nil, err
	}
	entry, _ := all.byPath.LoadOrStore(dir, &folder{})
	f := entry.(*folder)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.users == 0 {
		if f.repo, err = repo.Open(dir, repo.Options{Wait: wait}); err != nil {
			return nil, nil, err
		}
	}
	f.users++
	return f.repo, f.release, nil
}

func (f *folder) release() (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.users--; f.users == 0 {
		err, f.repo = f.repo.Close(), nil
	}
	return err
}
