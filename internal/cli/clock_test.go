package cli

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// clockAhead sets how many seconds the clock of a program is ahead that skewed has built.
const clockAhead = "AERGO_TEST_CLOCK"

// skewed builds the program with another time.Now, since a process cannot have a clock of its own.
func skewed(t *testing.T) (program string) {
	t.Helper()
	tier.Needs(t)
	dir := t.TempDir()
	run := func(args ...string) string {
		out, err := exec.Command("go", args...).CombinedOutput()
		if err != nil {
			t.Fatalf("go %v: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	folder := filepath.Join(run("env", "GOROOT"), "src", "time")
	source, err := os.ReadFile(filepath.Join(folder, "time.go"))
	if err != nil {
		t.Fatal(err)
	}
	const reads = "sec, nsec, mono := runtimeNow()\n"
	if strings.Count(string(source), reads) == 0 {
		t.Fatal("this Go reads the clock in another way")
	}
	files := struct{ Replace map[string]string }{map[string]string{}}
	if file := os.Getenv("AERGO_TEST_OVERLAY"); file != "" { // make sabotage has built this test with other files, and the program needs them too
		text, err := os.ReadFile(file)
		if err := errors.Join(err, json.Unmarshal(text, &files)); err != nil {
			t.Fatal(err)
		}
	}
	files.Replace[filepath.Join(folder, "time.go")] = write("time.go", strings.ReplaceAll(string(source), reads, reads+"sec += ahead\n"))
	files.Replace[filepath.Join(folder, "ahead.go")] = write("ahead.go", `package time

import "syscall"

var ahead = func() int64 {
	text, _ := syscall.Getenv("`+clockAhead+`")
	n, _ := atoi(text)
	return int64(n)
}()
`)
	overlay, err := json.Marshal(files)
	if err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "aergo")
	run("build", "-overlay", write("overlay.json", string(overlay)), "-o", program, "../../cmd/aergo-git")
	return program
}
