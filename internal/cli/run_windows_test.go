package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
)

// A path can have a drive without a root, or a root without a drive. Neither is below the folder of -C.
func TestPathsOnWindows(t *testing.T) {
	a := &command.Context{Dir: `D:\books`}
	for given, want := range map[string]string{
		`a.sql`: `D:\books\a.sql`, `\tmp\a.sql`: `D:\tmp\a.sql`, `/tmp/a.sql`: `D:\tmp\a.sql`,
		`C:\a.sql`: `C:\a.sql`, `C:a.sql`: `C:a.sql`, `\\host\share\a.sql`: `\\host\share\a.sql`,
	} {
		if got := a.Path(given); got != want {
			t.Errorf("%s is %s, not %s", given, got, want)
		}
	}
}

// Windows has a second name for .ssh, such as SSH~1.
func TestShortNamesOnWindows(t *testing.T) {
	dir := t.TempDir()
	hidden := filepath.Join(dir, ".ssh")
	if err := os.Mkdir(hidden, 0o700); err != nil {
		t.Fatal(err)
	}
	name := make([]uint16, 1024)
	if _, err := windows.GetShortPathName(windows.StringToUTF16Ptr(hidden), &name[0], uint32(len(name))); err != nil {
		t.Fatal(err)
	}
	short := filepath.Base(windows.UTF16ToString(name)) // .ssh on a disk without short names
	a := &command.Context{Dir: dir, Env: os.Getenv}
	if err := contents.InSight(a, short+"/id_ed25519"); err == nil {
		t.Errorf("a batch can name a file in %s", short)
	}
}

// aergo log | head: Windows has no SIGPIPE, and its own errors for EPIPE.
func TestClosedPipeOnWindows(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	_ = r.Close()
	var told strings.Builder
	if status := Run(t.Context(), []string{"aergo", "version"}, strings.NewReader(""), w, &told, os.Getenv); status != 0 {
		t.Errorf("status %d: %s", status, &told)
	}
}
