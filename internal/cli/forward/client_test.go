package forward

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/control"
)

func TestDaemonGetsOnlyTheFilesOfTheCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		verb, line, path string
		flag             int
		refused          bool
	}{
		{"put", "aergo put -r docs /docs", "docs/a", os.O_RDONLY, false},
		{"get", "aergo get -r /docs ./out", "out/a", os.O_RDWR, false},
		{"git export", "aergo git export out/", "out/config", os.O_RDWR, false},
		{"export", "aergo --key alice export alice", "alice", os.O_RDWR, false},
		{"put", "aergo put -r docs /docs", "docs/../secret", os.O_RDONLY, true},
		{"put", "aergo put -r .. /docs", "../../secret", os.O_RDONLY, true},
		{"put", "aergo put a /", "//secret", os.O_RDONLY, true},
		{"put", "aergo put -r docs /docs", "docs/a", os.O_TRUNC, true},
		{"put", "aergo put -r docs /docs", "docs/a", os.O_RDWR | os.O_EXCL, true},
		{"get", "aergo get /docs", "docs/../secret", os.O_RDWR, true},
		{"git export", "aergo git export out", "out/../secret", os.O_RDWR, true},
		{"status", "aergo --key keys/alice status", "keys/alice", os.O_RDONLY, true},
		{"status", "aergo --passphrase-file=phrase status", "phrase", os.O_RDONLY, true},
		{"status", "bin/aergo status", "bin/aergo", os.O_RDWR, true},
	} {
		n := &clientSession{Client: &Client{Args: strings.Fields(filepath.FromSlash(c.line)), Command: "aergo " + c.verb}, files: map[int64]File{}}
		_, err := n.serve(control.Message{Do: "open", Name: filepath.FromSlash(c.path), N: int64(c.flag)})
		if fault.Is(err, "AG0501") != c.refused {
			t.Errorf("%s: opening %s with flags %#x gives %v; refused should be %v", c.line, c.path, c.flag, err, c.refused)
		}
		n.close()
	}
}
