package objectstore

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// spaceFormat0Seal, with a hash, is the key of a seal in format 0. No key of format 1 begins with it.
const spaceFormat0Seal = 's'

// refuseFormat0 fails with fault.Earlier if the open store has a seal of format 0.
func (db *DB) refuseFormat0() error {
	return db.scan(spaceFormat0Seal, "", func(_, _ []byte) error { return fault.Format0("the store") })
}

// IsFormat0 tells whether dir has a store of format 0, which Open refuses. It changes no file.
func IsFormat0(dir string) bool { return isFormat0(dir, Options{FS: vfs.Default}) }

// isFormat0 opens the store only for reading, because Pebble rewrites files whenever it opens them for writing. It does not open
// a store with a witness: format 0 had none. Other errors are left to the real Open.
func isFormat0(dir string, o Options) bool {
	if info, err := o.FS.Stat(o.FS.PathJoin(dir, witnessName)); err == nil && info.Size() > 0 {
		return false
	}
	o.ReadOnly = true
	db, err := open(dir, o)
	if err == nil {
		err = db.Close()
	}
	return fault.Is(err, fault.EarlierFormat)
}
