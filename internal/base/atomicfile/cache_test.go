package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestCacheSeesEveryChange(t *testing.T) {
	dir, parses := t.TempDir(), 0
	c := Cache[string]{Name: "file", Parse: func(data []byte) (string, error) { parses++; return string(data), nil }}
	path := filepath.Join(dir, c.Name)
	expect := func(want string, errs ...error) {
		t.Helper()
		time.Sleep(20 * lease) // a tick of the coarsest clock
		for range 2 {
			if got, err := c.Load(dir); got != want || errors.Join(append(errs, err)...) != nil {
				t.Fatalf("got %q, want %q; errors: %v, %v", got, want, err, errs)
			}
		}
	}
	young, old := time.Now().Add(time.Hour), time.Now().Add(-time.Hour)
	expect("")
	expect("a", os.WriteFile(path, []byte("a"), 0o600), os.Chtimes(path, young, young))
	expect("b", os.WriteFile(path, []byte("b"), 0o600), os.Chtimes(path, young, young))
	expect("b", os.Chtimes(path, old, old))
	expect("c", Replace(path, []byte("c"), 0o600), os.Chtimes(path, old, old))
	expect("d", os.WriteFile(path, []byte("d"), 0o600))
	expect("", os.Remove(path))
	if parses != 4 {
		t.Errorf("4 texts were parsed %d times", parses)
	}
}

func TestAnIdentifiedFileDiffersFromItsReplacement(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var versions []os.FileInfo
	for _, text := range []string{"a", "b"} {
		if err := Replace(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		info, err := Identify(path)
		if err != nil {
			t.Fatal(err)
		}
		versions = append(versions, info)
	}
	if os.SameFile(versions[0], versions[1]) {
		t.Error("the replacement is taken for the first file")
	}
}

func TestCacheSeesReplaceAtOnce(t *testing.T) {
	parse := func(data []byte) (int, error) { return len(data), nil }
	dir, writer, reader := t.TempDir(), &Cache[int]{Name: "file", Parse: parse}, &Cache[int]{Name: "file", Parse: parse}
	for n := range 20 {
		if err := writer.Replace(dir, make([]byte, n), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := reader.Load(dir); got != n || err != nil {
			t.Fatalf("got %d bytes and %v, want %d", got, err, n)
		}
	}
}
