//go:build unix

package tempdir

import (
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func useEmptyTMPDIR(t *testing.T) string {
	root := t.TempDir()
	t.Setenv("TMPDIR", root)
	return root
}

func newWithRows(t *testing.T) *Dir {
	t.Helper()
	dir, err := New("test")
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir.Path, "rows"), []byte("secret"), 0o644))
	return dir
}

// abandon releases the lock, as the death of the process does.
func abandon(t *testing.T, dir *Dir) { check(t, dir.lock.Close()) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func wantEmpty(t *testing.T, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	check(t, err)
	if len(entries) > 0 {
		t.Errorf("%s has %v", dir, entries)
	}
}

func TestSweepRemovesOnlyAbandonedFolders(t *testing.T) {
	root := useEmptyTMPDIR(t)
	live, dead := newWithRows(t), newWithRows(t)
	info, err := os.Stat(live.Path)
	check(t, err)
	if info.Mode().Perm() != 0o700 {
		t.Errorf("the mode is %v", info.Mode())
	}
	abandon(t, dead)

	check(t, Sweep())
	if exists(dead.Path) || !exists(filepath.Join(live.Path, "rows")) {
		t.Errorf("the abandoned folder exists: %v, the live one: %v", exists(dead.Path), exists(live.Path))
	}
	check(t, live.Remove())
	check(t, live.Remove())
	wantEmpty(t, root)
}

func TestNewSweeps(t *testing.T) {
	root := useEmptyTMPDIR(t)
	abandon(t, newWithRows(t))
	check(t, newWithRows(t).Remove())
	wantEmpty(t, root)
}

func TestATakenNameIsAvoided(t *testing.T) {
	root, elsewhere := useEmptyTMPDIR(t), t.TempDir()
	check(t, os.Symlink(elsewhere, userFolder()))
	dir := newWithRows(t)
	if filepath.Dir(dir.Path) != root {
		t.Errorf("the folder is %s", dir.Path)
	}
	wantEmpty(t, elsewhere)

	abandon(t, dir)
	check(t, Sweep())
	if exists(dir.Path) || !exists(userFolder()) {
		t.Errorf("the abandoned folder exists: %v, the link: %v", exists(dir.Path), exists(userFolder()))
	}
}

func TestSweepLeavesOtherUsersAlone(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a file away")
	}
	useEmptyTMPDIR(t)
	dir := newWithRows(t)
	check(t, dir.lock.Chown(12345, -1))
	abandon(t, dir)

	check(t, Sweep())
	if !exists(dir.Path) {
		t.Error("another user's folder was removed")
	}
}

func TestConcurrentSweepsTakeNoLiveFolder(t *testing.T) {
	root := useEmptyTMPDIR(t)
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			for range 100 {
				dir, err := New("test")
				if err != nil {
					t.Error(err)
					return
				}
				if err := Sweep(); err != nil || !exists(dir.Path) || !exists(dir.Path+lockSuffix) {
					t.Errorf("%s or its lock is gone: %v", dir.Path, err)
				}
				if err := dir.Remove(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	workers.Wait()
	wantEmpty(t, root)
}

func TestFileHasNoName(t *testing.T) {
	root := useEmptyTMPDIR(t)
	file, err := File()
	check(t, err)
	defer file.Close()
	_, err = file.WriteString("secret")
	check(t, err)
	wantEmpty(t, root)

	data, err := io.ReadAll(io.NewSectionReader(file, 0, 100))
	if err != nil || string(data) != "secret" {
		t.Errorf("read %q, %v", data, err)
	}
}
