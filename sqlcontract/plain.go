package sqlcontract

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Plain returns the plain database with a name in a state. Its Source is "" if the name is free.
func (e *Engine) Plain(root objectstore.Hash, name string) (plaindb.Version, error) {
	v := plaindb.Missing(name, prolly.Load(e.nodes, root))
	d, err := e.find(v.Rows.Get, name, "")
	switch err = cmp.Or(err, ir.CheckContractName(name, false)); {
	case err != nil:
		return v, err
	case d == nil && (name == "main" || name == "temp"):
		return v, fault.New(fault.InvalidSchema, "Choose another name.", "%s cannot be the name of a plain database, because SQLite uses it", name)
	case d == nil:
		return v, nil
	case d.contract.Plain() == nil:
		return v, fault.New(fault.UnsupportedDatabase, "To write a contract's tables to a SQLite file: aergo export", "%s is a contract, and no plain database", name)
	}
	v.Schema = d.contract.Plain()
	return v, nil
}

// IsPlain reports whether a state has a plain database with a name. It compiles nothing.
func (e *Engine) IsPlain(root objectstore.Hash, name string) (bool, error) {
	source, err := activeSource(prolly.Load(e.nodes, root).Get, name)
	return plaindb.Is(source), err
}

// CompilePlain compiles the source of a plain database, with the engine's cache.
func (e *Engine) CompilePlain(name, source string) (*plaindb.Schema, error) {
	c, err := e.Compile(name, source)
	if err != nil {
		return nil, err
	} else if c.Plain() == nil {
		return nil, errors.New("the source is that of a contract")
	}
	return c.Plain(), nil
}

// CopyPlain copies the tree's file of a plain database to a new path, and returns the version that the copy has. That is faster than writing its rows.
func (t *Tree) CopyPlain(s *plaindb.Schema, path string) (v plaindb.Version, err error) {
	if origin := t.origin(); origin != nil && t.dir == "" {
		return origin.CopyPlain(s, path)
	}

	c, err := t.engine.Compile(s.Name, s.Source)
	if err != nil || t.dir == "" {
		return v, cmp.Or(err, ErrBusy)
	} else if err := t.copyTo(c, path); err != nil {
		return v, err
	}
	db, err := openDatabase(c, path, sqlite.Options{WAL: true})
	if err != nil {
		return v, err
	}
	root, err := db.readMeta()
	return plaindb.Version{Schema: s, Rows: prolly.Load(t.engine.nodes, root)}, errors.Join(err, db.conn.Exec("DROP TABLE "+metaName), db.close())
}

// loadPlain gives a new database the schema and rows of a plain database.
func (db *database) loadPlain(state *prolly.Map) error {
	_, err := db.writer.Alter(&plaindb.Schema{}, db.contract.Plain())
	for _, t := range db.contract.Plain().Tables {
		if err == nil {
			err = db.writer.Fill(t, state)
		}
	}
	return err
}

// applyPlain is apply for a plain database.
func (db *database) applyPlain(each tableChanges) error {
	for i, t := range db.contract.Plain().Tables {
		empty := db.unfilled[t] // then an old row may even have another kind of key
		err := db.writer.Change(t, func(fn func(key, old, new []byte) error) error {
			return each(db.tables[i], func(key, old, new []byte) error {
				if empty {
					old = nil
				}
				return fn(key, old, new)
			})
		})
		if err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return nil
}

// enforceForeignKeys switches foreign keys on or off, also in a transaction. Those of a plain database are always off.
func (db *database) enforceForeignKeys(on bool) error {
	if db.writer != nil {
		return nil
	}
	return db.conn.ForceForeignKeys(on)
}
