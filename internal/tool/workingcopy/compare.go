package workingcopy

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/filestamp"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A visit is one transaction on the file. It begins before the file is opened.
type visit struct {
	*Copy
	before filestamp.Stamp

	omitsNewStatistics bool
}

func (c *Copy) beginVisit() visit { return visit{Copy: c, before: filestamp.Of(c.File())} }

// describe returns the file for a comparison. It has a stamp if it was neither written nor replaced from before the visit until the
// transaction began, and if a later write cannot get the same time.
func (v visit) describe(conn *sqlite.Conn) (file plaindb.File, stamp filestamp.Stamp) {
	file = plaindb.File{Conn: conn, Known: v.fingerprints(), Load: v.loadState, OmitsNewStatistics: v.omitsNewStatistics}
	stamp = filestamp.Of(v.File())
	if stamp.IsSettled && stamp.Text == v.before.Text {
		file.Stamp = stamp.Text
	}
	return file, stamp
}

func (c *Copy) loadState(root [32]byte) (*prolly.Map, error) {
	version, err := c.set.r.Ledger().Engine().Plain(root, c.Name)
	return version.Rows, err
}

func (c *Copy) compare(file plaindb.File) (*plaindb.Comparison, error) {
	if err := c.noteRelease(file.Conn); err != nil {
		return nil, err
	}
	return plaindb.CompareFile(file, c.base, c.set.r.Ledger().Engine().CompilePlain)
}

// wasOverwritten reports whether the file has changed since a stamp, although the locks of a transaction forbid that. A program such as cp
// ignores them. The digests of the pages may then belong to other rows than those that were compared.
func (c *Copy) wasOverwritten(stamp filestamp.Stamp) bool {
	return filestamp.Of(c.File()).Text != stamp.Text
}

// readChanges lets the application write meanwhile.
func (c sqliteFile) readChanges(fn func(*plaindb.Comparison) error) error {
	v := c.beginVisit()
	v.omitsNewStatistics = c.LocalStatistics
	return read(c.set.ctx, c.File(), func(conn *sqlite.Conn) error {
		mode, err := conn.Value("PRAGMA journal_mode")
		if err != nil {
			return err
		}
		if mode == "wal" {
			return v.readBesideWriters(conn, fn)
		}
		return v.readBetweenWriters(conn, fn)
	})
}

// readBesideWriters is readChanges for a file with a write-ahead log.
func (v visit) readBesideWriters(conn *sqlite.Conn, fn func(*plaindb.Comparison) error) error {
	file, stamp := v.describe(conn)
	changes, err := v.compare(file)
	if err != nil {
		return err
	}

	err = fn(changes)
	if mayCheckpoint := conn.LogPosition() != ""; mayCheckpoint || !v.wasOverwritten(stamp) {
		v.learn(changes)
	}
	return err
}

// readBetweenWriters is readChanges for a file whose readers keep the application from committing. It closes the connection before it
// calls fn, or as soon as the comparison has a copy.
func (v visit) readBetweenWriters(conn *sqlite.Conn, fn func(*plaindb.Comparison) error) (err error) {
	file, stamp := v.describe(conn)
	wasOverwritten := false
	release := func() error {
		if conn.InTransaction() {
			wasOverwritten = v.wasOverwritten(stamp)
		}
		return conn.Close()
	}

	var snapshot *sqlite.Conn
	defer func() {
		if snapshot != nil {
			err = errors.Join(err, snapshot.Close())
		}
	}()
	file.Copy = func() (_ *sqlite.Conn, err error) {
		if snapshot, err = conn.TemporaryCopy(); err != nil {
			return nil, err
		}
		if err := release(); err != nil {
			return nil, err
		}
		return snapshot, begin(v.set.ctx, snapshot, beginReading, 0)
	}

	changes, err := v.compare(file)
	if err != nil {
		return err
	}
	if err := release(); err != nil {
		return err
	}

	err = fn(changes)
	if !wasOverwritten {
		v.learn(changes)
	}
	return err
}

// checkFileIsClean is checkClean in a transaction that has not written yet.
func (v visit) checkFileIsClean(conn *sqlite.Conn) error {
	file, stamp := v.describe(conn)
	changes, err := v.compare(file)
	if err != nil {
		return err
	}

	err = v.checkClean(changes)
	if !v.wasOverwritten(stamp) {
		v.learn(changes)
	}
	return err
}
