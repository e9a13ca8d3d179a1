package sqlcontract

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/treefile"
)

// ForkFrom makes the tree take the files that it lacks from another tree, as forks: they share all pages that neither tree changes, so
// they cost nothing to make, and end when the tree is closed. Call it before each session, with the tree whose state is nearest. A tree
// in memory uses forks only for its queries and READONLY actions. An origin that is nil or in memory changes nothing.
func (t *Tree) ForkFrom(origin *Tree) error {
	isSameOrigin, canFork := t.setOrigin(origin)
	t.mu.Lock()
	defer t.mu.Unlock()
	if !canFork || t.session != nil || len(t.reserved) > 0 {
		return nil
	}

	for name, db := range t.open { // a new fork is cheaper than the rows that the origin has got meanwhile
		if db.conn == nil || !db.conn.IsFork() {
			continue
		}
		hasState := true
		if !t.unstored {
			var err error
			if hasState, err = t.engine.hasState(db.state.Root()); err != nil { // it may have been a provisional one
				return err
			}
		}
		if isSameOrigin && hasState && !db.conn.IsOldFork() {
			continue
		}

		delete(t.open, name)
		if err := db.close(); err != nil {
			return err
		}
	}
	return nil
}

// setOrigin is ForkFrom, but keeps the forks that the tree has.
func (t *Tree) setOrigin(origin *Tree) (isSame, canFork bool) {
	if origin == nil || origin.dir == "" {
		return false, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	isSame = t.from == origin
	t.from, t.makesForks = origin, true
	return isSame, true
}

// openFork opens a fork of the origin's file, which may have another version of the contract if that can be converted.
func (t *Tree) openFork(c *Contract) (*database, error) {
	version, path, release, err := t.from.forkFile(c.Name, t.dir)
	if err != nil {
		return nil, err
	}
	defer release()
	if version.Code != c.Code && !isConvertible(version, c) {
		return nil, errOtherFile
	}

	db, err := openDatabase(version, path, sqlite.Options{WAL: true, CacheKiB: cacheKiB})
	if err != nil {
		return nil, err
	}
	return t.identify(db)
}

// forkFile makes a fork of the committed file of a contract in a folder, also while a session changes the file. It returns the version of
// the contract that the file has. Open the path, and then call release.
func (t *Tree) forkFile(name, dir string) (c *Contract, path string, release func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil, "", nil, ErrBusy
	}

	db := t.open[name]
	if db == nil || !db.lent {
		if db, err = t.reader(name); err != nil {
			return nil, "", nil, err
		}
	}
	if db.conn == nil {
		return nil, "", nil, ErrBusy
	}
	path, release, err = db.conn.Fork(dir)
	return db.contract, path, release, err
}

// forkEmpty makes a fork of an empty database in a folder. Unlike a file, it is deleted with its last connection.
func forkEmpty(dir string) (path string, release func(), err error) {
	file, err := os.CreateTemp(dir, "empty-")
	if err != nil {
		return "", nil, err
	}
	defer treefile.Remove(file.Name()) // the next process deletes the folder
	if err := file.Close(); err != nil {
		return "", nil, err
	}

	empty, err := sqlite.Open(file.Name(), sqlite.Options{WAL: true, Exclusive: true, NoPreupdate: true})
	if err != nil {
		return "", nil, err
	}
	defer empty.Close() // the fork then has its only page
	empty.CheckpointAfter(checkpointPages)
	return empty.Fork(dir)
}

// canFork reports whether forkFile is likely to find a file of a contract, and so need not build one.
func (t *Tree) canFork(name string) (bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open[name] != nil || t.from != nil {
		return true, nil
	}

	entries, err := os.ReadDir(t.dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), name+"-") }), err
}

// openSnapshot opens a read-only connection that keeps the present rows of a file.
func openSnapshot(c *Contract, path string) (*database, error) {
	db, err := openDatabase(c, path, sqlite.Options{ReadOnly: true, WAL: true, NoPreupdate: true})
	if err != nil {
		return nil, err
	}
	if err := db.conn.Exec("BEGIN; SELECT root FROM aergo_meta"); err != nil {
		return nil, errors.Join(err, db.close())
	}
	return db, nil
}
