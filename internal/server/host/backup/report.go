package backup

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Report says what a backup has, and what it lacks.
type Report struct {
	Created time.Time // when the backup began
	Ledgers []Ledger
	// Omitted has the other files that the host may need, or that are in its folder. Only Write fills it.
	Omitted []string
}

// Ledger is one ledger of a backup.
type Ledger struct {
	Place   string // for a deleted ledger, the place that it had
	Deleted bool
	ID      objectstore.Hash // zero if the ledger could not be opened
	Store   string           // the bucket to which it was attached, or ""
	Err     error            // why it is missing or incomplete, or nil
	Aside   string           // the folder in which Restore has left it, because it is not valid; or ""

	// Unpublished says why the host has not signed the newest heads, or is nil. The backup has their blocks. Only Write sets it.
	Unpublished error
}

func (s ledgerStart) ledger() Ledger {
	l := Ledger{Place: s.Place, Deleted: tenant.IsDeletedPath(s.Path)}
	if !l.Deleted || l.Place == "" {
		l.Place = s.Path
	}
	return l
}

// problem returns what is wrong with a ledger in a backup, or nil.
func (e ledgerEnd) problem() error {
	switch {
	case e.Error != "":
		return fault.New(fault.Damaged, "Restore it from an earlier backup, or publish it again from a clone.", "the backup lacks it: %s", e.Error)
	case e.DamagedParts > 0:
		return fault.New(fault.Damaged, "In its folder, get them from a clone: aergo fetch --files SOURCE", "the backup has the ledger, but its files lack %d of their parts, which the disk had damaged", e.DamagedParts)
	case e.MissingFiles > 0:
		return fault.New(fault.WouldBeIncomplete, "In its folder, get them from a clone: aergo fetch --files SOURCE", "the backup has the ledger, but not the contents of %d of its files, which the host lacked", e.MissingFiles)
	}
	return nil
}
