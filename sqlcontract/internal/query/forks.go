package query

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Forks gives any state the indexes of a working tree, in forks of its files.
type Forks interface {
	// CountRows estimates the number of rows with a prefix in a state.
	CountRows(root objectstore.Hash, prefix []byte) (uint64, error)
	// With calls fn with the forks for a state. They may show another one afterwards, so fn must take its snapshots.
	With(ctx context.Context, root objectstore.Hash, fn func(Files) error) error
}

// Files returns a file in which the mentioned tables and columns of a contract are right. It returns nil if the state map must serve.
type Files func(c *ir.Contract, m *Mentions) (*File, error)

// A File is a SQLite database with the tables of one contract.
type File struct {
	Path    string
	Readers *Readers
}

// forkCacheKiB is a reader's page cache for a fork, where a miss costs twice as much as in a file. Unused pages take no memory.
const forkCacheKiB = 16 << 10

func (f *File) attach(conn *sqlite.Conn, schema string) error {
	if err := conn.Attach(f.Path, schema); err != nil {
		return err
	}
	return conn.Exec(fmt.Sprintf("PRAGMA %s.cache_size = -%d", aergosql.Name(schema), forkCacheKiB))
}

// FewRows is the size of a table up to which reading all of it from the state map is cheaper than a fork.
const FewRows = 100

var errNeedsIndexes = errors.New("the query would read a large table of the state map without an index")

// Query runs a query on a state. If it finds its rows by their keys, or its tables are small, it reads the state map. Otherwise it reads forks.
func (e States) Query(ctx context.Context, on *Stored, past Past, sql string, args ...any) (*Rows, error) {
	now := func() *Stored { return on }
	if e.Forks == nil {
		return e.Open(ctx, now, past, sql, args, func(open func(Source) error) error { return open(on) })
	}

	trial := e
	trial.tried = on
	rows, err := trial.Open(ctx, now, past, sql, args, func(open func(Source) error) error { return open(&withoutCopies{on, e.Forks, sql}) })
	if !errors.Is(err, errNeedsIndexes) {
		return rows, err
	}

	refused := map[string]bool{}
	return e.Open(ctx, now, past, sql, args, func(open func(Source) error) error {
		return e.Forks.With(ctx, on.Root(), func(files Files) error {
			return open(&forked{Stored: on, sql: sql, files: files, ready: map[string]*File{}, refused: refused})
		})
	})
}

// isLarge reports whether a state has more than a few rows with a prefix.
func isLarge(forks Forks, on *Stored, prefix []byte) (bool, error) {
	if on.Indexed != nil { // its map would have to be computed
		rows, err := forks.CountRows(on.Root(), prefix)
		return rows > FewRows, err
	}
	rows, err := on.Map().CountRange(prefix, wire.KeyPrefixEnd(prefix))
	return rows > FewRows, err
}

// isLargeTable reports whether a table of a deployed contract has more than a few rows.
func isLargeTable(forks Forks, on *Stored, contract, table string) (bool, error) {
	c, err := on.Contract(contract)
	if err != nil || c == nil || ir.IsSystem(contract) || c.Table(table) == nil {
		return false, err
	}
	return isLarge(forks, on, statetable.TablePrefix(contract, c.Table(table).StoredAs()))
}

// withoutCopies is a Stored that fails with errNeedsIndexes where it would copy many rows.
type withoutCopies struct {
	*Stored
	forks Forks
	sql   string
}

// Readers implements Source.
func (s *withoutCopies) Readers(c *ir.Contract) (*Readers, error) {
	if err := s.checkCopies(c); err != nil {
		return nil, err
	}
	return s.Stored.Readers(c)
}

// Attach implements Source.
func (s *withoutCopies) Attach(conn *sqlite.Conn, name, query string) (bool, error) {
	c, err := s.Contract(name)
	if c == nil || err != nil {
		return false, err
	}
	if err := s.checkCopies(c); err != nil {
		return false, err
	}
	return s.Stored.Attach(conn, name, query)
}

func (s *withoutCopies) checkCopies(c *ir.Contract) error {
	for _, t := range c.Tables {
		isCopied := c.Plain() != nil || statetable.IsCopied(t) && MentionsOf(c, s.sql).Has(t.Name)
		if !isCopied {
			continue
		}
		large, err := isLarge(s.forks, s.Stored, statetable.TablePrefix(c.Name, t.StoredAs()))
		if err != nil {
			return err
		} else if large {
			return errNeedsIndexes
		}
	}
	return nil
}

// forked is the Source for a state whose contracts are read from forks, as far as there are any.
type forked struct {
	*Stored
	sql     string
	files   Files
	ready   map[string]*File // by contract
	refused map[string]bool  // the contracts that have no fork
}

// fileOf returns the fork of a contract, or nil.
func (s *forked) fileOf(c *ir.Contract) (*File, error) {
	if s.ready[c.Name] != nil || s.refused[c.Name] || ir.IsSystem(c.Name) {
		return s.ready[c.Name], nil
	}
	file, err := s.files(c, MentionsOf(c, s.sql))
	s.ready[c.Name], s.refused[c.Name] = file, file == nil
	return file, err
}

// Readers implements Source.
func (s *forked) Readers(c *ir.Contract) (*Readers, error) {
	file, err := s.fileOf(c)
	if err != nil {
		return nil, err
	} else if file == nil {
		return s.Stored.Readers(c)
	}
	return file.Readers, nil
}

// Attach implements Source.
func (s *forked) Attach(conn *sqlite.Conn, name, query string) (bool, error) {
	c, err := s.Contract(name)
	if c == nil || err != nil {
		return false, err
	}

	file, err := s.fileOf(c)
	if err != nil {
		return false, err
	} else if file == nil {
		return s.Stored.Attach(conn, name, query)
	}
	return true, file.attach(conn, name)
}

// ErrNoFork is the error of SearchForks if the state has no fork for the contract.
var ErrNoFork = errors.New("the state has no fork for the contract")

// SearchForks is Search on the fork for a state.
func (e States) SearchForks(ctx context.Context, on *Stored, s access.Search) (steps int64, err error) {
	return e.Search(ctx, s, func(open func(Source) error) error {
		return e.Forks.With(ctx, on.Root(), func(files Files) error {
			file, err := files(s.Contract, MentionsOf(s.Contract, s.SQL))
			if err != nil {
				return err
			} else if file == nil {
				return ErrNoFork
			}
			return open(&forked{Stored: on, files: files, ready: map[string]*File{s.Contract.Name: file}})
		})
	})
}

// useIndexes runs after a query has been opened. If that was a trial on the state map and has found the scan of a large table, it fails
// with errNeedsIndexes. Otherwise it lets the query read its large tables AS OF other revisions from forks.
func (o *opening) useIndexes(e States, args []any) error {
	if e.Forks == nil || e.tried == nil && len(o.old) == 0 {
		return nil
	}

	scans := statetable.Scans(o.prepared.Stmt)
	if e.tried != nil {
		if err := checkScans(e.Forks, e.tried, scans); err != nil {
			return err
		}
	}

	isReplaced := false
	for n, t := range o.old {
		if !slices.Contains(scans, statetable.Scan{Contract: t.contract, Table: tableAsOf(n)}) {
			continue
		}
		replaced, err := o.forkOld(e.Forks, t, tableAsOf(n))
		if err != nil {
			return fmt.Errorf("opening table %s.%s AS OF another revision: %w", t.contract, t.name, err)
		}
		isReplaced = isReplaced || replaced
	}
	if !isReplaced {
		return nil
	}
	return o.prepareAgain(args)
}

// checkScans fails with errNeedsIndexes if one of the scanned tables of a state is large.
func checkScans(forks Forks, on *Stored, scans []statetable.Scan) error {
	for _, scan := range scans {
		large, err := isLargeTable(forks, on, scan.Contract, scan.Table)
		if err != nil {
			return err
		} else if large {
			return errNeedsIndexes
		}
	}
	return nil
}

// forkOld hides the virtual table for a table of another state behind a view of its fork. SQLite looks for an unqualified name in
// the order in which schemas were attached, so this must wait until the query has all of its own.
func (o *opening) forkOld(forks Forks, t oldTable, name string) (replaced bool, err error) {
	c, err := t.state.Contract(t.contract)
	if err != nil {
		return false, err
	}
	large, err := isLargeTable(forks, t.state, t.contract, t.name)
	if err != nil {
		return false, err
	}
	isFull := len(o.attached)+o.attachedForks == maxAttached
	if !large || isFull || hidesFunction(c, o.sql) {
		return false, nil
	}

	table, schema := c.Table(t.name), aergosql.Name(name)
	err = forks.With(o.ctx, t.root, func(files Files) error {
		file, err := files(c, MentionsOf(c, o.sql+"\n"+aergosql.Name(table.Name)))
		if file == nil || err != nil {
			return err
		}

		o.guarded, replaced = false, true
		o.attachedForks++
		if err := file.attach(o.conn.Conn, name); err != nil {
			return err
		}
		_, err = o.conn.holdSnapshot(name) // it ends with the connection
		return err
	})
	if !replaced || err != nil {
		return false, err
	}

	var columns []string
	for _, column := range table.Columns {
		columns = append(columns, column.Name)
	}
	return true, o.conn.Exec(fmt.Sprintf("CREATE TEMP VIEW %s AS SELECT %s FROM %s.%s", schema, aergosql.Names(columns...), schema, aergosql.Name(table.Name)))
}

// hidesFunction reports whether a query calls a function that has the name of one of a contract's tables or views.
func hidesFunction(c *ir.Contract, sql string) bool {
	tokens := aergosql.Split(sql)
	for i := 1; i < len(tokens); i++ {
		if sql[tokens[i].Start:tokens[i].End] == "(" && ir.HasRelation(c, nameOf(sql, tokens[i-1])) {
			return true
		}
	}
	return false
}

// prepareAgain replaces the statement of an open query that has not read a row. The names and types of its columns stay.
func (o *opening) prepareAgain(args []any) error {
	first := o.prepared
	if err := first.Finalize(); err != nil {
		return err
	}
	if err := o.prepare(); err != nil {
		return err
	}
	o.prepared.columns, o.prepared.types = first.columns, first.types
	return o.start(args)
}
