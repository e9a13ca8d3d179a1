package export

import (
	"io"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Disk gets the files of an export. If the DB that package tables is given is also a Disk, that gets them. So a daemon can write to the
// disk of the command that it runs.
type Disk interface {
	Exists(path string) bool
	Mkdir(path string) error
	Create(path string) (io.WriteCloser, error)
	// Make lets a function make a file at some path, and brings it to this one.
	Make(path string, write func(path string) error) error
	RemoveAll(path string) error
}

// FormatOfNew is FormatOf for a path that must not exist yet.
func FormatOfNew(disk Disk, path string) (Format, error) {
	if disk.Exists(path) {
		return 0, fault.New(fault.OutputExists, "Choose another name, or move the existing file away.", "%s exists already", path)
	}
	return FormatOf(path)
}

// LocalDisk is the Disk of this process.
type LocalDisk struct{}

func (LocalDisk) Exists(path string) bool {
	_, err := os.Lstat(path) // writing meets any other error again
	return err == nil
}

func (LocalDisk) Mkdir(path string) error { return os.Mkdir(path, 0o755) }

func (LocalDisk) Create(path string) (io.WriteCloser, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
}

func (LocalDisk) Make(path string, write func(path string) error) error { return write(path) }

func (LocalDisk) RemoveAll(path string) error { return os.RemoveAll(path) }
