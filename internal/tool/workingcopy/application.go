package workingcopy

import (
	"cmp"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// The application has its own SQLite, which may compute an index, a stored column or a CHECK differently from the linked one. It would call
// a file with the other results corrupt. This file has the checks that keep such rows out of the ledger, and out of the application's file.

// ComputedDifferently is the cause of the error for a version that was not written to a file for that reason.
type ComputedDifferently string

func (text ComputedDifferently) Error() string { return string(text) }

// noteRelease remembers which SQLite the application has. The file says so only until the linked SQLite writes it.
func (c *Copy) noteRelease(conn *sqlite.Conn) error {
	release, err := conn.LastWriter()
	if err != nil {
		return err
	}
	if release != 0 && release != sqlite.Linked {
		c.SQLite = release
	}
	return nil
}

func (c *Copy) applicationSQLite() string {
	if c.SQLite == 0 {
		return "the application's SQLite"
	}
	return "the application's SQLite " + c.SQLite.String()
}

// checkCommit refuses changes that the ledger could not give back as they are, and asks before it lets an emptied file pass.
func (c *Copy) checkCommit(changes *plaindb.Comparison) error {
	mismatches, err := changes.Mismatches()
	if err != nil {
		return err
	}
	if len(mismatches) > 0 {
		return c.uncommittable(mismatches[0])
	}

	emptied, err := changes.Emptied()
	if err != nil || !emptied {
		return err
	}
	return c.set.User.ConfirmEmptied(c.Path, c.Name)
}

func (c *Copy) uncommittable(m plaindb.Mismatch) error {
	if m.IsCheck() {
		return fault.New(fault.CheckViolation, m.Remedy(), "%s cannot be committed: aergo's SQLite %s finds a violation of %s, and %s may compute that condition differently",
			c.Path, sqlite.Linked, m, c.applicationSQLite())
	}
	next := fmt.Sprintf("%s Or give the application SQLite %s, and let it run: %s", m.Remedy(), sqlite.Linked, m.Repair())
	return fault.New(fault.UnsupportedDatabase, next, "%s cannot be committed: aergo's SQLite %s computes another result than %s has stored in %s",
		c.Path, sqlite.Linked, c.applicationSQLite(), m)
}

// Many rows are written all over their indexes, so those pages should stay in memory. Reading each page once is faster with a small cache.
const (
	largeCache = "PRAGMA cache_size = -65536"
	usualCache = "PRAGMA cache_size = -2000"
)

// writeRows changes a database from one version to that of a target. Unless force is set, it fails if the application's SQLite is known to
// compute a written row differently. It returns what that SQLite may compute differently.
func (c *Copy) writeRows(conn *sqlite.Conn, from plaindb.Version, to target, force bool) (doubts []plaindb.Mismatch, err error) {
	if err := c.noteRelease(conn); err != nil {
		return nil, err
	}
	replaced, err := plaindb.ReplacedMismatches(conn, from, to.Version)
	if err != nil {
		return nil, err
	}
	if len(replaced) > 0 {
		return nil, c.unwritable(to, replaced[0])
	}

	if err := conn.Exec(largeCache); err != nil {
		return nil, err
	}
	w, err := plaindb.NewWriter(conn)
	if err != nil {
		return nil, err
	}
	if from.Source != "" {
		if err := w.ResetStatistics(from); err != nil {
			return nil, err
		}
	}
	if err := w.UpdateForWriter(from, to.Version); err != nil {
		return nil, err
	}
	if err := conn.Exec(usualCache); err != nil {
		return nil, err
	}

	certain, possible, err := plaindb.Forecast(conn, from, to.Version, c.SQLite)
	if err != nil {
		return nil, err
	}
	if len(certain) > 0 && !force {
		return nil, c.unwritable(to, certain[0])
	}
	return possible, nil
}

func (c *Copy) unwritable(to target, m plaindb.Mismatch) error {
	at := fmt.Sprintf(" --at %.12s", to.block)
	if head, err := c.set.target("", c.Name); err == nil && head.branch == to.branch { // --at names the same version in any case
		at = ""
	}
	next := fmt.Sprintf("To write it all the same, and see how to repair it: aergo checkout %s %s%s --force", c.Name, c.word(), at)
	what := fmt.Sprintf("%s was not written, because %s and aergo's SQLite %s get different results in %s", c.Path, c.applicationSQLite(), sqlite.Linked, m)
	return fault.New(fault.UnsupportedDatabase, next, "%w", ComputedDifferently(what))
}

// warnOf tells the user how to repair what the application's SQLite may compute differently.
func (c *Copy) warnOf(doubts []plaindb.Mismatch) {
	for _, m := range doubts {
		next := m.Remedy()
		if repair := m.Repair(); repair != "" {
			next = "Before the application uses the file, let its SQLite run: " + repair
		}
		c.set.User.Warn(fmt.Sprintf("%s has the result of aergo's SQLite %s in %s, and %s may compute another one.\n  %s", c.Path, sqlite.Linked, m, c.applicationSQLite(), next))
	}
}

// rehearse fails if the file cannot get the version of a target for the sake of the application's SQLite. It changes nothing.
func (c *Copy) rehearse(to target) error {
	if !to.Varies() {
		return nil
	}
	err := write(c.set.ctx, c.File(), true, func(conn *sqlite.Conn) error {
		_, err := c.writeRows(conn, c.base, to, false)
		return cmp.Or(err, fault.ErrEnough) // any error rolls the transaction back
	})
	if fault.Is(err, fault.Erased) { // the update explains that
		return nil
	}
	return fault.Enough(err)
}
