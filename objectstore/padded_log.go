package objectstore

import "github.com/cockroachdb/pebble/v2/vfs"

const (
	padAfter   = 256       // writes to a log, so that a short command pads nothing
	padBytes   = 256 << 10 // added at a time
	pageBytes  = 4096      // written at a time: Linux may cache a larger write as one unit, which each sync has to go through
	smallWrite = 16 << 10  // the mean size of writes up to which padding saves more than it costs
)

// paddedLog is a log of Pebble that grows by zeros ahead of its records, once it gets many small ones. Most syncs then write only data,
// and not the file's size and extents too. Pebble takes zeros for the end of a log, like the old records of a reused one.
type paddedLog struct {
	vfs.File
	writes  int64
	written int64 // bytes of records
	padded  int64 // the file has at least this size
}

func (f *paddedLog) Write(p []byte) (int, error) {
	f.writes++
	if end := f.written + int64(len(p)); end > f.padded && f.writes > padAfter && end/f.writes <= smallWrite {
		if err := f.pad(end + padBytes); err != nil {
			return 0, err
		}
	}
	n, err := f.File.Write(p)
	f.written += int64(n)
	return n, err
}

// pad extends the file to at least size bytes. A reused log may be long enough already.
func (f *paddedLog) pad(size int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	zeros := make([]byte, pageBytes)
	for f.padded = max(info.Size(), f.written); f.padded < size; {
		n, err := f.WriteAt(zeros[f.padded%pageBytes:], f.padded)
		if err != nil {
			return err
		}
		f.padded += int64(n)
	}
	return nil
}
