package archtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A sabotage breaks a promise of docs/explanation/reliability.md: it replaces a piece of a file. The new piece acts only if BROKEN is
// true, so that one build has all sabotages.
type sabotage struct {
	what, file, is, becomes string
	tests                   string // each of them must fail: FOLDER.Test, perhaps with /SUBTEST, and with @LENGTH for AERGO_SOAK
}

const commitsBatch = "if err := b.p.Commit(how); err != nil {"

var sabotages = []sabotage{
	{"a batch is acknowledged without a sync", "objectstore/batch.go", commitsBatch,
		"if BROKEN { how = pebble.NoSync }\n" + commitsBatch,
		"repo.TestTorturePowerCuts repo.TestTortureKills objectstore.TestPowerCuts"},
	{"a head moves before its block is stored", "objectstore/batch.go", commitsBatch,
		"for name, m := range b.refs { if BROKEN && m.new != nil { db.p.Set(append([]byte{spaceRef}, name...), m.new, pebble.Sync) } }\n" + commitsBatch,
		"repo.TestTorturePowerCuts repo.TestTortureKills@20s"},
	{"a failed write is acknowledged", "objectstore/batch.go", "if err == nil {\n\t\t\terr = db.health.broken()",
		"if err == nil && !BROKEN {\n\t\t\terr = db.health.broken()",
		"objectstore.TestMakeRoom"},
	{"a slow write counts as failed", "objectstore/batch.go", commitsBatch,
		"began := sabotageClock()\nif err := b.p.Commit(how); err != nil || BROKEN && sabotageClock().Sub(began) > 1e8 {",
		"internal/cli.TestTortureVerbs/work@1s"},
	{"the loss of the end of the log goes unnoticed", "objectstore/witness.go", "if w.last <= last {", "if w.last <= last || BROKEN {",
		"objectstore.TestDamagedFiles"},
	{"the bytes of a file are acknowledged without a sync", "files/store.go", "if err := s.file.Sync(); err != nil {",
		"if BROKEN {} else if err := s.file.Sync(); err != nil {",
		"files.TestCrash"},
	{"the bytes of a file are not checked", "files/needle.go", "if err == nil && is != id {", "if err == nil && is != id && !BROKEN {",
		"files.TestDamage"},
	{"a working tree is not checked", "sqlcontract/tree_sum.go", "if string(got) != string(want) {", "if string(got) != string(want) && !BROKEN {",
		"internal/cli.TestTortureBitRot"},
	{"a key is not checked", "keys/keys.go", "if !key.Equal(", "if !BROKEN && !key.Equal(", "keys.TestDamagedKeyFile"},
	{"a setting is written in place", "internal/durable/durable.go", "return write(path, data, mode, robustio.Rename)",
		"if BROKEN { return os.WriteFile(path, data, mode) }\nreturn write(path, data, mode, robustio.Rename)",
		"internal/cli.TestTortureVerbs/trust"},
	{"too many open files are an error without a code", "internal/cli/run.go", "errors.Is(err, syscall.EMFILE)", "errors.Is(err, syscall.EMFILE) && !BROKEN",
		"internal/cli.TestTortureVerbs/work@1s"},
	{"a new verb is not tortured", "internal/cli/run.go", "for _, c := range verbs {\n\t\ta.prepare(",
		"if BROKEN { verbs = append(verbs, &ucli.Command{Name: \"shred\"}) }\nfor _, c := range verbs {\n\t\ta.prepare(",
		"internal/cli.TestTortureHasEveryVerb"},
	{"a block may follow one from the future", "repo/commit.go", "made := time.UnixMilli(parent.Time).UTC()",
		"if BROKEN { return nil }\nmade := time.UnixMilli(parent.Time).UTC()",
		"repo.TestAMachineWithAWrongClock"},
	{"a copy does not connect again", "sync/follow.go", "for pause := shortPause; ; pause = min(2*pause, longPause) {\n\t\tworked",
		"for pause := shortPause; !BROKEN || pause == shortPause; pause = min(2*pause, longPause) {\n\t\tworked",
		"sync.TestCopiesSettle"},
	{"half of the producers are a quorum", "internal/consensus/messages.go", "return (all+liars)/2 + 1", "if BROKEN { return (all + liars) / 2 }\nreturn (all+liars)/2 + 1",
		"internal/consensus.TestWorlds"},
}

var testInFolder = regexp.MustCompile(`([a-z/]+)\.(Test\w+)(/\w+)?(?:@(\w+))?`)

// TestPromisesHaveTests holds that each promise of the page on reliability has a test with a sabotage.
func TestPromisesHaveTests(t *testing.T) {
	sabotaged(t) // they still fit the code
	broken := map[string]bool{}
	for _, s := range sabotages {
		for _, m := range testInFolder.FindAllStringSubmatch(s.tests, -1) {
			broken[m[1]+"."+m[2]] = true
		}
	}
	page := documents(t)["docs/explanation/reliability.md"]
	_, table, _ := strings.Cut(page, "|---|---|---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, row := range strings.Split(table, "\n") {
		if !broken[testInFolder.FindString(row)] {
			t.Errorf("no sabotage is known for the first test of this promise: %s", row)
		}
	}
}

// sabotaged returns the files with all sabotages, by their absolute paths.
func sabotaged(t *testing.T) map[string]string {
	changed := map[string]string{}
	for _, s := range sabotages {
		path, err := filepath.Abs(filepath.Join("../..", s.file))
		if err != nil {
			t.Fatal(err)
		}
		if changed[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			changed[path] = string(text)
		}
		if strings.Count(changed[path], s.is) != 1 {
			t.Fatalf("%s: %s does not have this piece exactly once: %s", s.what, s.file, s.is)
		}
		changed[path] = strings.Replace(changed[path], s.is, strings.ReplaceAll(s.becomes, "BROKEN", fmt.Sprintf("(sabotage == %q)", s.what)), 1)
		changed[filepath.Join(filepath.Dir(path), "sabotage.go")] = "package " + filepath.Base(filepath.Dir(path)) + `
			import ("os"; "time")
			var sabotage, sabotageClock = os.Getenv("AERGO_TEST_SABOTAGE"), time.Now`
	}
	return changed
}

// TestSabotage breaks one promise after the other in a build of its own, and wants the promise's tests to fail.
func TestSabotage(t *testing.T) {
	if os.Getenv("AERGO_SABOTAGE") == "" {
		t.Skip("it compiles most packages again: make sabotage")
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(text []byte) string {
		path := filepath.Join(dir, fmt.Sprint(len(replace)))
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for path, text := range sabotaged(t) {
		replace[path] = write([]byte(text))
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	overlay, programs := write(text), map[string]string{}
	for _, s := range sabotages {
		t.Run(s.what, func(t *testing.T) {
			for _, m := range testInFolder.FindAllStringSubmatch(s.tests, -1) {
				folder := filepath.Join("../..", m[1])
				if programs[folder] == "" {
					program := filepath.Join(dir, filepath.Base(folder)+".test")
					if out, err := exec.Command("go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", program, folder).CombinedOutput(); err != nil {
						t.Fatalf("%v\n%s", err, out)
					}
					programs[folder] = program
				}
				test := exec.Command(programs[folder], "-test.failfast", "-test.run", "^"+m[2]+"$"+m[3])
				test.Dir, test.Env = folder, append(os.Environ(), "AERGO_SEEDS=1", "AERGO_SOAK="+m[4], "AERGO_TEST_SABOTAGE="+s.what)
				out, _ := test.CombinedOutput()
				if _, why, failed := strings.Cut(string(out), "--- FAIL: "+m[2]); failed {
					t.Logf("noticed by %s%.500s", m[2], why)
				} else {
					t.Errorf("%s has noticed nothing\n%s", m[0], out)
				}
			}
		})
	}
}
