//go:build unix

package control

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestADeepLedgerGetsItsSocketBesideADeepTemporaryFolder(t *testing.T) {
	deep := filepath.Join(t.TempDir(), strings.Repeat("deep/", 30))
	if err := os.MkdirAll(deep, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", deep)

	s, err := Listen(deep)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
