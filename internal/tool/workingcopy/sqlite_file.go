package workingcopy

import (
	"cmp"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// sqliteFile is the medium of a SQLite file, which an application may have open.
type sqliteFile struct{ *Copy }

// cookieStep is what writing a file adds to its schema_version. No application changes its schema so often between two commands.
const cookieStep = 10_000

func (c sqliteFile) checkWritable(to *target) error {
	err := write(c.set.ctx, c.File(), true, c.beginVisit().checkFileIsClean)
	if err != nil || to == nil {
		return err
	}
	return c.rehearse(*to)
}

func (c sqliteFile) write(to target, force bool) error {
	v := c.beginVisit()
	return write(c.set.ctx, c.File(), true, func(conn *sqlite.Conn) (err error) {
		if force {
			c.base = plaindb.Missing(c.Name, to.Rows)
		} else if err = v.checkFileIsClean(conn); err == nil && !c.fits(to) {
			err = c.waitingError()
		}
		if err == nil {
			err = c.fill(conn, c.base, to, force)
		}
		cookie, failed := cookieOf(conn)
		if err := cmp.Or(err, failed); err != nil {
			return err
		}
		c.Next, c.NextSigned, c.Cookie = to.block, to.commits, cookie+cookieStep
		if err := conn.Exec(fmt.Sprintf("PRAGMA schema_version = %d", c.Cookie)); err != nil {
			return err
		}
		return c.set.save()
	})
}

func (c sqliteFile) hasReachedNext() (bool, error) {
	cookie, err := readCookie(c.set.ctx, c.File())
	return cookie-c.Cookie >= 0, err
}

func (c sqliteFile) create(to target, force, isTracked bool) error {
	if !exists(c.File()) {
		c.Branch = to.branch
		return create(c.set.ctx, c.File(), to.Schema, func(conn *sqlite.Conn) error {
			return c.fill(conn, plaindb.Missing(c.Name, to.Rows), to, force)
		})
	}

	err := c.readChanges(c.checkClean)
	if fault.Of(err) != nil && !fault.Is(err, fault.FileInUse) {
		return c.occupiedError()
	}
	if err != nil || !isTracked {
		return err
	}
	return c.assignRanges(to)
}

// fill changes a database from one version to that of a target.
func (c sqliteFile) fill(conn *sqlite.Conn, from plaindb.Version, to target, force bool) error {
	doubts, err := c.writeRows(conn, from, to, force)
	if fault.Is(err, fault.Erased) {
		return fault.New(fault.Erased, "Use a later revision. aergo query --at reads the other rows.", "%s cannot be written as of block %.7s, because a row of that version was erased", to.Name, to.block)
	} else if err != nil {
		return err
	}
	c.warnOf(doubts)
	if err := c.fingerprints().NoteWritten(conn, from, to.Version); err != nil { // it may have ended the transaction
		return err
	}
	return to.AssignRanges(conn, to.Version)
}
