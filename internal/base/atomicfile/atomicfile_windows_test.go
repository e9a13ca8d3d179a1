package atomicfile

import (
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/windows"
)

// While Windows renames a file, it has the file open with the right to delete it.
func TestReadDuringAReplace(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	const all = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	h, err := windows.CreateFile(windows.StringToUTF16Ptr(file), windows.DELETE, all, nil, windows.CREATE_NEW, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	time.AfterFunc(300*time.Millisecond, func() { _ = windows.CloseHandle(h) })
	if _, err := Read(file); err != nil {
		t.Error(err)
	}
}
