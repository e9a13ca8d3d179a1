//go:build unix

package tempdir

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// File makes a file that the system deletes when it is closed or the process ends.
func File() (*os.File, error) {
	file, err := os.CreateTemp("", namePrefix)
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

func userFolderName() string { return "aergo@" + strconv.Itoa(os.Geteuid()) }

// isPrivate reports whether a file belongs to this user, and no other user can write to it.
func isPrivate(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid() && info.Mode().Perm()&0o022 == 0
}

func tryLock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// keepLock locks a new lock file, and reports false if a sweep was faster. On a file system without locks, takeLock fails too, so the
// folder is still safe from sweeps.
func keepLock(lock *os.File) bool { return !errors.Is(tryLock(lock), unix.EWOULDBLOCK) }

// takeLock opens and locks a lock file if no process holds it.
func takeLock(path string) (lock *os.File, free bool) {
	lock, err := os.OpenFile(path, os.O_RDWR|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, false
	}
	if tryLock(lock) != nil {
		_ = lock.Close() // nothing was written
		return nil, false
	}
	return lock, true
}

// removeLock deletes a lock file before it releases the lock, so that whoever gets the lock next sees that the file is gone.
func removeLock(lock *os.File) error {
	err := os.RemoveAll(lock.Name()) // unlike Remove, it accepts that another sweep has finished first
	return errors.Join(err, lock.Close())
}
