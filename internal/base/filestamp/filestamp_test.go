package filestamp

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestEachChangeOfASettledFileShows(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	write := func() {
		if err := os.WriteFile(path, []byte("same size"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Unix(1, 0), time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}
	}

	write()
	before := Of(path)
	if before.Text == "" {
		t.Skip("this file system has no stamps")
	}
	for !before.IsSettled {
		time.Sleep(time.Millisecond)
		before = Of(path)
	}
	if Of(path) != before {
		t.Error("an untouched file has another stamp")
	}
	if write(); Of(path).Text == before.Text {
		t.Error("a write with a restored time has left the stamp as it was")
	}
}
