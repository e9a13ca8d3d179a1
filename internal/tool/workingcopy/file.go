package workingcopy

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// lockWait is how long a command waits for the locks of an application.
const lockWait = 30 * time.Second

// open opens an existing file. It does so for writing if it can, because SQLite may have to roll back the transaction of an application that was killed.
func open(path string) (*sqlite.Conn, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, fault.New(fault.FileAccess, "", "%w", cmp.Or(err, fmt.Errorf("%s is no regular file", path)))
	}
	conn, err := sqlite.Open(path, sqlite.Options{NoPreupdate: true})
	return conn, fileError(path, err)
}

// begin runs SQL that begins a transaction. It tries often, because a busy application leaves only short gaps.
func begin(ctx context.Context, conn *sqlite.Conn, sql string, wait time.Duration) error {
	for deadline := time.Now().Add(wait); ; time.Sleep(200 * time.Microsecond) {
		err := conn.Exec(sql)
		if sqlite.ErrorCode(err).Primary() != sqlite.CodeBusy || time.Now().After(deadline) || ctx.Err() != nil {
			conn.SetProgress(100_000, func() bool { return ctx.Err() != nil })
			return cmp.Or(ctx.Err(), err, conn.Exec(fmt.Sprintf("PRAGMA busy_timeout = %d", wait.Milliseconds())))
		} else if err := conn.Rollback(); err != nil {
			return err
		}
	}
}

const beginReading = "PRAGMA temp_store = FILE; BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1"

// fileError names the file in an error of SQLite.
func fileError(path string, err error) error {
	e, is := errors.AsType[*sqlite.Error](err)
	switch {
	case !is || fault.Of(err) != nil:
		return err
	case e.Primary() == sqlite.CodeInterrupt:
		return context.Canceled
	case e.Primary() == sqlite.CodeBusy:
		return inUse(path, "another program")
	}
	return fault.New(fault.FileAccess, "", "%s: %s", path, e.Message)
}

func inUse(path, by string) error {
	return fault.New(fault.FileInUse, "Stop the application, and run the command again.", "%s is in use by %s", path, by)
}

// read calls fn in a transaction that reads a file. Without a write-ahead log, that keeps the application from committing.
func read(ctx context.Context, path string, fn func(*sqlite.Conn) error) (err error) {
	conn, err := open(path)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer func() { err = fileError(path, err) }()
	if err := begin(ctx, conn, beginReading, lockWait); err != nil {
		return err
	}
	return fn(conn)
}

// write calls fn in a transaction on a file, and commits it. If alone is set, no other program may have the file open.
// Deleted rows are overwritten, because the ledger may have erased them.
func write(ctx context.Context, path string, alone bool, fn func(*sqlite.Conn) error) error {
	sql, wait := "BEGIN IMMEDIATE", lockWait
	if alone { // this also fails for an idle connection to a write-ahead log
		if user := lastingUserOf(path); user != "" {
			return inUse(path, user)
		}
		sql, wait = "PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE", 200*time.Millisecond
	}
	conn, err := open(path)
	if err != nil {
		return err
	}
	if err = begin(ctx, conn, "PRAGMA temp_store = FILE; PRAGMA synchronous = EXTRA; PRAGMA secure_delete = ON; "+sql, wait); err == nil {
		err = fn(conn)
	}
	if err == nil {
		err = conn.Exec("COMMIT")
	}
	return fileError(path, cmp.Or(err, conn.Close()))
}

// lastingUserOf is userOf, but looks twice. A program that is being started has the files of its parent for a moment.
func lastingUserOf(path string) string {
	if isUnused(path) || userOf(path) == "" {
		return ""
	}
	time.Sleep(100 * time.Millisecond)
	return userOf(path)
}

// isUnused reports whether it is certain that nobody has a file open. Unlike userOf, it does not look at all processes.
func isUnused(path string) bool {
	conn, err := open(path) // closing a descriptor that SQLite does not know would cancel the locks of this process
	if err != nil {
		return false // the caller opens the file too
	}
	defer conn.Close()
	return conn.IsOnlyUser()
}

// userOf names a process that has a file open, or returns "". An idle connection may hold no lock, and only /proc shows it.
func userOf(path string) string {
	resolved, _ := filepath.EvalSymlinks(path)     // opening the file reports the error
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is valid
	for _, link := range links {
		if target, err := os.Readlink(link); err == nil && target == resolved {
			process := filepath.Dir(filepath.Dir(link))
			name, _ := os.ReadFile(filepath.Join(process, "comm")) // it may have ended
			return fmt.Sprintf("%s (process %s)", human.Clean(strings.TrimSpace(string(name))), filepath.Base(process))
		}
	}
	return ""
}

func cookieOf(conn *sqlite.Conn) (int32, error) {
	value, err := conn.Value("PRAGMA schema_version")
	cookie, _ := value.(int64)
	return int32(cookie), err
}

func readCookie(ctx context.Context, path string) (cookie int32, err error) {
	return cookie, read(ctx, path, func(conn *sqlite.Conn) error {
		cookie, err = cookieOf(conn)
		return err
	})
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// create writes a new file with a schema's format. It appears only when fill has completed it.
func create(ctx context.Context, path string, s *plaindb.Schema, fill func(*sqlite.Conn) error) error {
	for _, log := range []string{path + "-wal", path + "-journal"} {
		if info, err := os.Stat(log); err == nil && info.Size() > 0 {
			return fault.New(fault.FileInUse, "Move it to its database, or delete it.", "%s is left from another database, and SQLite would apply it to the new file", log)
		}
	}
	dir, prefix := filepath.Dir(path), "."+filepath.Base(path)+".aergo-"
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) { // of a command that was killed
			err = cmp.Or(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", path, err)
	}
	unfinished := filepath.Join(dir, prefix+rand.Text())
	defer os.Remove(unfinished)
	conn, err := sqlite.Open(unfinished, sqlite.Options{NoPreupdate: true})
	if err == nil {
		err = cmp.Or(s.Format(conn), conn.Close())
	}
	if err == nil {
		err = write(ctx, unfinished, false, fill)
	}
	if err != nil {
		return fileError(path, err)
	}
	if err = os.Link(unfinished, path); err != nil && !exists(path) { // the file system has no links
		err = os.Rename(unfinished, path)
	}
	return fault.MarkOS(err)
}
