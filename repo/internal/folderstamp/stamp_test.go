//go:build linux

package folderstamp

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A validator votes in a folder below root, where it also runs shell commands. The file db/saved has the place of its newest vote.
type validator struct {
	*testing.T
	root   string
	stamp  *Stamp
	marked bool
}

func newValidator(t *testing.T) *validator {
	tier.Needs(t, "sh")
	v := &validator{T: t, root: t.TempDir()}
	v.shell("mkdir -p L/db")
	v.open("L")
	v.check(MarkCache(v.path("L/work")))
	v.vote()
	return v
}

func (v *validator) path(name string) string { return filepath.Join(v.root, name) }

func (v *validator) check(err error) {
	v.Helper()
	if err != nil {
		v.Fatal(err)
	}
}

func (v *validator) shell(line string) {
	v.Helper()
	command := exec.Command("sh", "-ec", line)
	command.Dir = v.root
	if out, err := command.CombinedOutput(); err != nil {
		v.Fatalf("%s: %v\n%s", line, err, out)
	}
}

func (v *validator) mark() error {
	v.marked = true
	return nil
}

// open begins a new process. The previous one is killed, unless it has closed its stamp.
func (v *validator) open(folder string) {
	v.Helper()
	v.stamp, v.marked = &Stamp{Dir: v.path(folder + "/db"), Votes: v.path(folder + "/votes")}, false
	v.check(v.stamp.Check(v.mark))
}

func (v *validator) vote() {
	v.Helper()
	v.check(v.stamp.Renew(v.mark))
	place, err := v.stamp.PlaceOfVote()
	v.check(err)
	v.check(atomicfile.Replace(filepath.Join(v.stamp.Dir, "saved"), []byte(place), 0o600))
}

func (v *validator) ownsVotes() bool {
	v.Helper()
	saved, err := os.ReadFile(filepath.Join(v.stamp.Dir, "saved"))
	v.check(err)
	owns, err := v.stamp.OwnsVotes(string(saved))
	v.check(err)
	return owns
}

func (v *validator) wantOriginal(folder string) {
	v.Helper()
	if v.open(folder); v.marked || !v.ownsVotes() {
		v.Fatalf("%s is taken for a copy: marked %v, owns its votes %v", folder, v.marked, v.ownsVotes())
	}
}

func (v *validator) wantCopy(folder string) {
	v.Helper()
	if v.open(folder); !v.marked || v.ownsVotes() {
		v.Fatalf("%s is taken for the original: marked %v, owns its votes %v", folder, v.marked, v.ownsVotes())
	}
	_, err := v.stamp.PlaceOfVote() // for another branch
	v.check(err)
	if v.open(folder); v.ownsVotes() {
		v.Fatalf("%s owns the old votes after a restart", folder)
	}
	v.vote()
	v.wantOriginal(folder)
}

// asRelease11 leaves the files as release 1.1 writes them.
const asRelease11 = "rm L/votes/place L/votes/tally-*"

// awaitTick lets the coarse clock of the file system advance.
const awaitTick = `touch before; until touch after; [ -n "$(find after -newer before)" ]; do sleep 0.01; done; `

func TestAdministrationIsHarmless(t *testing.T) {
	for name, line := range map[string]string{
		"chown":      `chown -R "$(id -u)" L`,
		"chmod":      "chmod -R g+rX L",
		"touch":      "find L -exec touch -t 200101010000 {} +",
		"hard links": "cp -al L B",
		"upgrade":    asRelease11 + "; chmod -R g+rX L",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newValidator(t)
			v.shell(awaitTick + line)
			v.wantOriginal("L")
			if !IsOwnCache(v.path("L/work")) {
				t.Error("the cache is taken for a copy")
			}

			v.vote()
			v.shell("mv L M")
			v.wantOriginal("M")
			if IsOwnCache(v.path("M/work")) {
				t.Error("a cache from another path is trusted")
			}
		})
	}
}

func TestACopyIsRecognised(t *testing.T) {
	for name, line := range map[string]string{
		"cp":             "cp -a L B",
		"tar":            "mkdir B; tar -cf - -C L . | tar -xf - -C B",
		"hard links":     "cp -al L B",
		"of release 1.1": asRelease11 + "; cp -a L B",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newValidator(t)
			v.shell(line)
			v.wantCopy("B")
			v.wantOriginal("L")
		})
	}
}

func TestARestoredBackupIsRecognised(t *testing.T) {
	for name, c := range map[string]struct {
		backup, restore string
		needsNewStamp   bool
	}{
		"tar to the same path":        {"tar -cf B L", "rm -r L; tar -xf B", false},
		"tar over the files":          {"tar -cf B L", "tar -xf B", false},
		"cp over the files":           {"cp -a L B", "cp -a B/. L", false},
		"hard links over the files":   {"cp -al L B", "cp -alf B/. L", true},
		"hard links to the same path": {"cp -al L B", "rm -r L; cp -al B L", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newValidator(t)
			v.shell(c.backup)
			v.vote() // so soon that the stamp stays
			if c.needsNewStamp {
				v.check(v.stamp.Close())
			}
			v.shell(awaitTick + c.restore)
			v.wantCopy("L")
		})
	}
}

func TestAFolderWithoutARecord(t *testing.T) {
	t.Parallel()
	v := newValidator(t)
	v.shell(asRelease11 + "; rm L/db/PLACE*; cp -a L B")
	v.wantOriginal("L")
	if v.open("B"); v.marked || v.ownsVotes() {
		t.Errorf("the copy: marked %v, owns its votes %v", v.marked, v.ownsVotes())
	}
}

func TestDisownCache(t *testing.T) {
	t.Parallel()
	v := newValidator(t)
	v.check(DisownCache(v.path("L/work")))
	if IsOwnCache(v.path("L/work")) {
		t.Error("the cache is trusted")
	}
}

func TestACacheRestoredAtItsPathIsNotTrusted(t *testing.T) {
	t.Parallel()
	v := newValidator(t)
	v.shell(awaitTick + "tar -cf B L; rm -r L; tar -xf B")
	if IsOwnCache(v.path("L/work")) {
		t.Error("the cache is trusted")
	}
}
