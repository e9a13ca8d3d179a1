package workingcopy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// The file .aergo/tracked.NAME.pages has the fingerprints of a working copy. It is a cache: it has a checksum, and what it says does not
// depend on the record or on the present file. So it is written in place, without waiting for the disk, and may be deleted at any time.

func (c *Copy) fingerprintsPath() string {
	return metadir.Path(c.set.dir, "tracked."+c.Name+".pages")
}

// fingerprints returns what is known about the pages of the file.
func (c *Copy) fingerprints() *plaindb.Fingerprints {
	if c.known != nil {
		return c.known
	}
	data, err := os.ReadFile(c.fingerprintsPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.warnOfFingerprints(err)
	}
	c.known = plaindb.DecodeFingerprints(c.Name, data)
	return c.known
}

// saveFingerprints stores the fingerprints, unless the file is not tracked or the ledger takes no writes.
func (c *Copy) saveFingerprints() {
	isNew := c.known != nil && c.known.IsModified
	if !isNew || !slices.Contains(c.set.Copies, c) || c.set.r.Ledger().Store().Writable() != nil {
		return
	}

	c.known.IsModified = false
	data, err := c.known.Encode()
	if err == nil {
		err = os.WriteFile(c.fingerprintsPath(), data, 0o600)
	}
	c.warnOfFingerprints(err)
}

// learn stores the fingerprints of those tables of a compared file that are equal to the base.
func (c *Copy) learn(changes *plaindb.Comparison) {
	c.warnOfFingerprints(changes.Learn(c.base))
	c.saveFingerprints()
}

// moveFingerprints lets the fingerprints refer to the base instead of an earlier one, which may exist only in memory.
func (c *Copy) moveFingerprints(earlier plaindb.Version) {
	c.warnOfFingerprints(c.fingerprints().Move(earlier, c.base))
	c.saveFingerprints()
}

func (c *Copy) removeFingerprints() error {
	if err := os.Remove(c.fingerprintsPath()); !errors.Is(err, fs.ErrNotExist) {
		return fault.MarkOS(err)
	}
	return nil
}

// warnOfFingerprints reports an error, if there is one. The command has the same result without fingerprints.
func (c *Copy) warnOfFingerprints(err error) {
	if err != nil {
		c.set.User.Warn(fmt.Sprintf("The digests of the pages of %s cannot be kept, so commands may read all its rows: %v", c.Path, err))
	}
}
