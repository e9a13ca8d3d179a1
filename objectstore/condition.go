package objectstore

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	tasks "github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
)

// freeSpaceAdvice is the next step when a disk is too full to open a store for writing.
const freeSpaceAdvice = "Free some space on this disk and try again. Nothing is lost, and reading still works."

// CheckRoom fails with AG0903 if the disk of a folder is too full to open a store for writing. It returns nil if the file
// system does not tell its free space.
func CheckRoom(dir string) error {
	usage, err := vfs.Default.GetDiskUsage(dir)
	if err != nil || usage.AvailBytes >= leastRoom {
		return nil
	}
	return fault.Mark(fmt.Errorf("the disk of %s is full", dir), fault.DiskUnwritable, freeSpaceAdvice)
}

// WriteFailure returns the failure of the disk or the bucket that makes commits fail now, or nil. A bucket that is allowed to lag
// does not count. See Writable for the reasons that are no failure.
func (db *DB) WriteFailure() error {
	if err := db.healthy(); err != nil {
		return err
	}
	for _, p := range tasks.Of(db.Failed()) {
		if p.Task != readTask && p.Task != writeTask {
			continue
		}
		bucket, err := db.BucketStatus()
		if err != nil || !bucket.Behind {
			return errors.Join(p, err)
		}
	}
	return nil
}

// Damage returns the first damaged file that a read or a compaction has met since the store was opened, or nil.
func (db *DB) Damage() *CorruptError { return opaque.Load(&db.health.damaged) }

// noteBlobDamage records the damage that a failed read has met in a blob file. Pebble sends no event for it, and names the file only
// in the error's text.
func (db *DB) noteBlobDamage(err error) {
	if errors.Is(err, pebble.ErrNotFound) || !pebble.IsCorruptionError(err) || db.witness == nil {
		return
	}
	text, _, _ := strings.Cut(err.Error(), "\n") // the other lines are internals of Pebble
	var number uint64
	var file string
	if _, err := fmt.Sscanf(text, "pebble: file %d:", &number); err == nil {
		file = db.witness.fs.PathJoin(db.witness.dir, fmt.Sprintf("%06d.blob", number))
	}
	db.health.noteDamage(file, errors.New(text))
}

// noteDamage records a damaged file for DB.Damage.
func (h *health) noteDamage(file string, cause error) {
	opaque.CompareAndSwap(&h.damaged, nil, &CorruptError{File: file, Err: cause})
}
