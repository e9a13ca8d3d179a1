package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// What happens in a kill or on a full disk is tested with the command: TestTortureVerbs in internal/cli.
func TestCreateAndReplace(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	has := func(err error, want string) {
		t.Helper()
		if got, failed := os.ReadFile(file); err != nil || string(got) != want {
			t.Errorf("the file has %q, not %q: %v", got, want, errors.Join(err, failed))
		}
	}
	has(Create(file, []byte("one"), 0o600), "one")
	if err := Create(file, []byte("two"), 0o600); !errors.Is(err, fs.ErrExist) {
		t.Errorf("creating the file again: %v", err)
	}
	has(nil, "one")
	has(Replace(file, []byte("three"), 0o600), "three")
	if err := Replace(filepath.Join(dir, "no folder", "file"), nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a folder: %v", err)
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("temporary files are left: %v", left)
	}
	_ = os.Symlink(file, link)
	if _, err := os.Readlink(link); err == nil { // Wine reports a success and makes no link
		has(Replace(link, []byte("four"), 0o600), "four")
	}
}

// Windows does not replace a file while somebody reads it, as a server does with its tokens for each request.
func TestReplaceBesideAReader(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	reader, err := os.Create(file)
	if err != nil {
		t.Fatal(err)
	}
	time.AfterFunc(300*time.Millisecond, func() { _ = reader.Close() })
	if err := Replace(file, []byte("new"), 0o600); err != nil {
		t.Error(err)
	}
}
