package importer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

const (
	sqliteMagic  = "SQLite format 3\x00"
	journalMagic = "\xd9" // first byte of the rollback journal of an unfinished transaction
)

// sqliteSource reads the tables of an SQLite database in one read transaction.
type sqliteSource struct {
	conn *sqlite.Conn
	name string
	temp *tempdir.Dir // folder of the copy, or nil
	only []string     // imports these tables; empty: all

	lacks []string // what the file has, and the database that was made from it lacks
	shows string   // what shows the SQL of the file
}

func (s *sqliteSource) close() (err error) {
	if s.conn != nil {
		err = s.conn.Close()
	}
	return errors.Join(err, s.temp.Remove())
}

// SideFiles has the endings of the files beside a SQLite database that decide its rows.
var SideFiles = [...]string{"-journal", "-wal"}

// IsDatabase tells whether a file is a SQLite database.
func IsDatabase(path string) bool { return bytes.HasPrefix(beginning(path), []byte(sqliteMagic)) }

// openDatabase opens a file that may be hostile. It opens the file read-only, and the importer runs no SQL of
// the file but the expressions of its generated columns. SQLite allows only harmless functions there.
//
// SQLite would write files beside a database with a write-ahead log, so openDatabase reads a copy.
// It refuses a database with an unfinished journal: rolling back writes the database, and a journal
// may name other files, which SQLite would delete.
func openDatabase(ctx context.Context, path string, o Options) (_ source, err error) {
	s := &sqliteSource{name: filepath.Base(path), shows: "sqlite3 " + filepath.Base(path) + " .schema", only: o.Tables}
	if path, err = filepath.EvalSymlinks(path); err != nil { // SQLite looks for other files beside the file itself
		return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", s.name, err)
	}
	for _, end := range []string{"-journal", "-wal", "-shm"} {
		if info, err := os.Lstat(path + end); err == nil && !info.Mode().IsRegular() { // opening a pipe could take forever
			return nil, fault.New(fault.FileAccess, "Remove it, or copy the database alone to another folder.", "%s beside the database is not a regular file, but SQLite would read it as a part of the database", path+end)
		}
	}
	head := beginning(path)
	switch {
	case !bytes.HasPrefix(head, []byte(sqliteMagic)):
		return nil, fault.New(fault.ImportRefused, "A CSV file has the ending .csv.", "%s is not an SQLite database", s.name)
	case o.checkForDatabase() != nil:
		return nil, o.checkForDatabase()
	case bytes.HasPrefix(beginning(path+"-journal"), []byte(journalMagic)):
		return nil, fault.New(fault.ImportRefused, "Open the database once with its own program, which completes or undoes the transaction.",
			"a transaction on %s was interrupted: its journal is still there", s.name)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	if head[18] == 2 || head[19] == 2 { // it has a write-ahead log
		if s.temp, err = tempdir.New("import"); err != nil {
			return nil, err
		}
		copied := filepath.Join(s.temp.Path, "db")
		if err = copyFile(ctx, path, copied); err == nil {
			err = copyFile(ctx, path+"-wal", copied+"-wal")
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		path = copied
	}
	if s.conn, err = sqlite.Open(path, sqlite.Options{ReadOnly: s.temp == nil, NoPreupdate: true, CacheKiB: 16 << 10}); err != nil {
		return nil, s.broken(err)
	}
	s.conn.Limit(sqlite.LimitLength, limitsOf(o.Dialect).read)
	s.conn.Limit(sqlite.LimitVDBEOp, maxSteps)
	s.conn.SetProgress(100, func() bool { return ctx.Err() != nil })
	if err = s.conn.Exec("PRAGMA cell_size_check=ON; PRAGMA query_only=ON; BEGIN; SELECT count(*) FROM sqlite_schema"); err != nil {
		return nil, s.broken(err)
	}
	return s, nil
}

// beginning reads the first bytes of a file; bytes that cannot be read are 0.
func beginning(path string) []byte {
	head := make([]byte, headBytes)
	if f, err := os.Open(path); err == nil {
		_, _ = io.ReadFull(f, head)
		_ = f.Close()
	}
	return head
}

// copyFile copies a file up to its current length. If ctx ends, copyFile returns its error.
func copyFile(ctx context.Context, from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	const part = 1 << 20
	for left := info.Size(); left > 0 && err == nil; left -= part {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(out, in, min(left, part))
		}
	}
	if err == io.EOF { // it has become shorter
		err = nil
	}
	return errors.Join(err, out.Close())
}

// broken turns an error of SQLite into an error about the file. The same error about a working tree
// would be an error of this machine.
func (s *sqliteSource) broken(err error) error {
	if sqlite.ErrorCode(err).Primary() == sqlite.CodeInterrupt {
		return context.Canceled
	}
	next := "If another program writes it, import a copy. If it is damaged, recover its rows: sqlite3 FILE .recover | sqlite3 NEW"
	if sqlite.ErrorCode(err) == sqlite.CodeTooBig {
		next = "Store the long text elsewhere, and its hash here."
	}
	return fault.New(fault.ImportRefused, next, "%s cannot be read: %v", s.name, err)
}

// each runs a query and calls fn for each row, with its number.
func (s *sqliteSource) each(sql string, args []string, fn func(n int64, row []cell) error) error {
	st, _, err := s.conn.Prepare(sql)
	if err != nil {
		return s.broken(err)
	}
	defer func() { _ = st.Finalize() }()
	for i, a := range args {
		if err := st.Bind(i+1, a); err != nil {
			return s.broken(err)
		}
	}
	row := make([]cell, st.ColumnCount())
	for n := int64(1); ; n++ {
		more, err := st.Step()
		if err != nil {
			return s.broken(err)
		}
		if !more {
			return nil
		}
		for i := range row {
			row[i] = written(st.Column(i))
		}
		if err := fn(n, row); err != nil {
			return err
		}
	}
}

// written converts an SQLite value to the cell that a CSV file would give.
func written(v any) cell {
	switch v := v.(type) {
	case int64:
		return cell{whole, strconv.FormatInt(v, 10)}
	case float64:
		c := read(strconv.FormatFloat(v+0, 'f', -1, 64)) // -0.0 + 0 is 0
		if c.kind == whole {
			c.kind = fraction // a REAL is a decimal even if it is whole: half of 3.0 is 1.5
		}
		return c
	case string:
		if badText(v) == "" {
			return cell{text, v}
		}
		return cell{blob, v}
	case []byte:
		return cell{blob, string(v)}
	}
	return cell{}
}

// query gives the rows of a query about the schema, as texts.
func (s *sqliteSource) query(sql string, args ...string) (list [][]string, err error) {
	err = s.each(sql, args, func(n int64, row []cell) error {
		if n > maxSchemaRows {
			return fault.New(fault.ImportRefused, "", "the schema of %s is too large to import", s.name)
		}
		list = append(list, slicesx.Map(row, func(v cell) string { return v.text }))
		return nil
	})
	return list, err
}

// scan reads a table in the order of its key, which stays the same within a read transaction.
func (s *sqliteSource) scan(t *Table, fn func(at int64, row []cell) error) error {
	columns := slicesx.Map(t.Columns, func(c Column) string {
		if c.field == absent {
			return "NULL"
		}
		return aergosql.Name(c.From)
	})
	return s.each("SELECT "+strings.Join(columns, ", ")+" FROM "+aergosql.Name(t.From)+" NOT INDEXED", nil, func(at int64, row []cell) error {
		for i, v := range row {
			if scale := t.Columns[i].shift; scale > 0 && (v.kind == whole || v.kind == fraction) {
				d, err := v.number()
				if err != nil {
					return err
				}
				row[i] = cell{fraction, d.Mul(decimal.New(1, scale)).String()}
			}
		}
		return fn(at, row)
	})
}
