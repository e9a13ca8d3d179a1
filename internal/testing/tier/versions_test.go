package tier

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAJudgeMustWorkAndBeRecent(t *testing.T) {
	Needs(t, "sh")
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if got := lacking("mypy"); got != "mypy" {
		t.Errorf("without the program, the tests lack %q", got)
	}

	for script, want := range map[string]string{
		"echo mypy 1.15.0": `mypy 2.3 or later (found "1.15")`,
		"echo mypy 2.3.0":  "",
		"echo mypy 2.10.1": "",
		"exit 127":         "a working mypy (--version: exit status 127)",
	} {
		if err := os.WriteFile(filepath.Join(dir, "mypy"), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := lacking("mypy"); got != want {
			t.Errorf("%s: the tests lack %q, want %q", script, got, want)
		}
	}
}
