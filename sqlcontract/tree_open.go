package sqlcontract

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/treefile"
)

// openFile opens the contract's file if it is valid. Otherwise it forks or copies the file of another tree, or builds a new one. The
// database may have another state, and another version of the contract.
func (t *Tree) openFile(c *Contract) (*database, error) {
	if t.dir == "" {
		return t.rebuild(c)
	}
	db, err := t.openKept(c)
	if db != nil || err != nil {
		return db, err
	}

	if t.makesForks && t.from != nil {
		if db, err := t.openFork(c); err == nil {
			return db, nil
		}
	} else if t.from != nil {
		path := filepath.Join(t.dir, fileName(c, 0))
		if db, err := t.openCopy(c, path); err == nil {
			return db, nil
		}
		if err := treefile.Remove(path); err != nil {
			return nil, fmt.Errorf("removing an incomplete working tree of contract %s: %w", c.Name, err)
		}
	}
	return t.rebuild(c)
}

// openKept opens a valid file that the tree's folder has for a contract, or returns nil. It removes those that are not valid.
func (t *Tree) openKept(c *Contract) (*database, error) {
	for serial := range maxSerials {
		path := filepath.Join(t.dir, fileName(c, serial))
		if _, err := os.Lstat(path); err != nil {
			continue
		}
		if db, err := t.recoverFile(c, path); err == nil {
			return db, nil
		}
		if err := treefile.Remove(path); err != nil {
			return nil, fmt.Errorf("removing the damaged working tree of contract %s: %w", c.Name, err)
		}
	}
	return nil, nil
}

// recoverFile opens a file that matches its checksums. A killed process may have committed blocks in SQLite that the store never got.
// Their transactions are undone, in growing steps.
func (t *Tree) recoverFile(c *Contract, path string) (*database, error) {
	for step := 1; ; step *= 2 {
		file, err := treefile.Open(path)
		if err != nil {
			return nil, err
		}
		db, err := openOwned(c, file, sqlite.Options{WAL: true})
		if err != nil {
			return nil, err
		}

		if !file.HasLog() || t.knowsStateOf(db) {
			return t.identify(db)
		}
		if err := db.suspend(); err != nil {
			return nil, err
		}
		if err := treefile.Undo(path, step); err != nil {
			return nil, err
		}
	}
}

// knowsStateOf reports whether the store has the state of a file, or can compute it.
func (t *Tree) knowsStateOf(db *database) bool {
	root, _, err := db.readVersion()
	if err == nil {
		_, err = prolly.Load(t.engine.nodes, root).Format()
	}
	return err == nil
}

// suspend closes a database and leaves its log as it is.
func (db *database) suspend() error {
	if err := db.conn.KeepLog(); err != nil {
		return errors.Join(err, db.close())
	}
	defer db.file.Release()
	return db.disconnect()
}

// openCopy copies the file of the tree t.from to a path, and opens it.
func (t *Tree) openCopy(c *Contract, path string) (*database, error) {
	version, err := t.from.versionToCopy(c)
	if err != nil {
		return nil, err
	}
	file, err := treefile.Create(path)
	if err != nil {
		return nil, err
	}
	if err := t.from.copyTo(version, path); err != nil {
		return nil, errors.Join(err, file.Distrust())
	}

	db, err := openOwned(version, file, sqlite.Options{WAL: true})
	if err != nil {
		return nil, err
	}
	if err := file.Save(); err != nil {
		return nil, errors.Join(err, db.close())
	}
	return t.identify(db)
}

// versionToCopy returns the version of a contract for which the tree has a file, if that file can be converted to c. Otherwise it returns c.
func (t *Tree) versionToCopy(c *Contract) (*Contract, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	db := t.open[c.Name]
	isIdle := !t.closed && t.session == nil && len(t.reserved) == 0 // a session may have files that are not among the open ones
	if db == nil && isIdle && t.dir != "" {
		var err error
		if db, err = t.openKept(c); err != nil {
			return nil, err
		}
		if db != nil {
			t.open[c.Name] = db
		}
	}

	if db == nil {
		return c, nil
	}

	isAtHand, err := t.engine.hasState(db.state.Root())
	if err != nil {
		return nil, err
	}
	if !isAtHand { // the copy would have to wait until the state of another branch is computed again
		return nil, errOtherFile
	}
	if !isConvertible(db.contract, c) {
		return c, nil
	}
	return db.contract, nil
}

// identify returns a newly opened database with the state and the version of the contract that its file names. It closes db after an error.
func (t *Tree) identify(db *database) (_ *database, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, db.close())
		}
	}()

	root, code, err := db.readVersion()
	if err != nil {
		return nil, err
	}
	db.state = prolly.Load(t.engine.nodes, root)

	if code != db.contract.Code {
		active, err := t.find(db.state.Get, db.contract.Name)
		if err != nil {
			return nil, err
		}
		if active == nil || active.contract.Code != code || !isConvertible(active.contract, db.contract) {
			return nil, errOtherFile
		}
		if db, err = db.passTo(active.contract); err != nil {
			return nil, err
		}
	}
	return db, db.enforceForeignKeys(true)
}

// openOwned opens the connection that writes a file. If that fails, it ends the use of the file.
func openOwned(c *Contract, file *treefile.File, o sqlite.Options) (*database, error) {
	o.Exclusive, o.CacheKiB = true, cacheKiB
	db, err := openDatabase(c, file.Path(), o)
	if err != nil {
		return nil, errors.Join(err, file.Distrust())
	}
	db.file = file
	return db, nil
}

// openEmpty opens a database without a schema: a new file, or a temporary database if path is "".
func openEmpty(c *Contract, path string, o sqlite.Options) (*database, error) {
	if path == "" {
		return openDatabase(c, "", sqlite.Options{CacheKiB: cacheKiB})
	}
	file, err := treefile.Create(path)
	if err != nil {
		return nil, err
	}
	return openOwned(c, file, o)
}
