package tempdir

import (
	"crypto/rand"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/windows"
)

// File makes a file that the system deletes when it is closed or the process ends.
func File() (*os.File, error) {
	path := filepath.Join(os.TempDir(), namePrefix+rand.Text())
	return openAlone(path, windows.CREATE_NEW, windows.FILE_ATTRIBUTE_TEMPORARY|windows.FILE_FLAG_DELETE_ON_CLOSE)
}

// openAlone opens a file that no other handle has open, and shares it with none.
func openAlone(path string, disposition, attributes uint32) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}
	handle, err := windows.CreateFile(name, windows.GENERIC_READ|windows.GENERIC_WRITE, 0, nil, disposition, attributes, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(handle), path), nil
}

func userFolderName() string { return "aergo@user" }

// isPrivate is always true, because Windows gives each user a folder for temporary files.
func isPrivate(fs.FileInfo) bool { return true }

// keepLock has nothing to do, because the open handle is the lock.
func keepLock(*os.File) bool { return true }

// takeLock opens a lock file if no process has it open.
func takeLock(path string) (lock *os.File, free bool) {
	lock, err := openAlone(path, windows.OPEN_EXISTING, windows.FILE_ATTRIBUTE_NORMAL)
	return lock, err == nil
}

// removeLock closes a lock file first, because Windows deletes no open file.
func removeLock(lock *os.File) error {
	if err := lock.Close(); err != nil {
		return err
	}
	_ = os.Remove(lock.Name()) // fails if a sweep has opened it meanwhile, which then deletes it
	return nil
}
