package cli

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// plagues are the faults of TestTortureVerbs. Each begins at a change of a file.
var plagues = map[string]func(at int, rng *rand.Rand) plague{
	"kill": func(at int, _ *rand.Rand) plague {
		return plague{before: func(n int, _ fileChange) syscall.Errno { return errnoIf(n >= at, syscall.ESRCH) }}
	},
	"full disk": func(at int, _ *rand.Rand) plague {
		return plague{before: func(n int, c fileChange) syscall.Errno {
			return errnoIf(n >= at && slices.Contains([]string{"create", "mkdir", "write", "allocate"}, c.call), syscall.ENOSPC)
		}}
	},
	"I/O error": func(at int, _ *rand.Rand) plague {
		return plague{before: func(n int, _ fileChange) syscall.Errno { return errnoIf(n == at, syscall.EIO) }}
	},
	"slow disk": func(at int, rng *rand.Rand) plague {
		return plague{before: func(n int, c fileChange) syscall.Errno {
			time.Sleep(time.Duration(rng.IntN(1000)) * time.Microsecond)
			if commitsBatch := c.call == "sync" && strings.HasSuffix(c.path, ".log"); commitsBatch && tortureLength() > 0 {
				time.Sleep(150 * time.Millisecond) // the drawn change is seldom one of these
			}
			if n == at && tortureLength() > 0 {
				time.Sleep(time.Duration(rng.IntN(1<<(8+rng.IntN(7)))) * time.Millisecond) // up to 16 seconds
			}
			return 0
		}}
	},
	"few files":     func(_ int, rng *rand.Rand) plague { return plague{files: 6 + rng.IntN(16)} },
	"little memory": func(_ int, rng *rand.Rand) plague { return plague{memory: 1 + rng.IntN(1<<(22+rng.IntN(4)))} },
}

func errnoIf(is bool, errno syscall.Errno) syscall.Errno {
	if is {
		return errno
	}
	return 0
}

// TestTortureVerbs plays the stories of testdata/torture, which have every verb that writes. It runs each command once undisturbed,
// and then again and again from the same files with one of the plagues. After a plague,
//   - each ledger is valid, and each ledger, key and setting is as before or as after the command,
//   - all is as after the command if the command has said so, and otherwise the same command does the rest (see act),
//   - a command that has failed has said why, with an error code. If its server has no file left, the command says that it waits.
//
// The short form gives a plague to some commands. The long form gives each plague to each command, kills it at each change of a key
// or setting, and goes on with random changes for AERGO_SOAK.
func TestTortureVerbs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first, kinds := seed.New(t), slices.Sorted(maps.Keys(plagues))
	var mu sync.Mutex
	counts := map[string]int{}
	count := func(what string) int { mu.Lock(); defer mu.Unlock(); counts[what]++; return counts[what] }
	t.Cleanup(func() {
		for _, kind := range kinds {
			t.Logf("counted: %s: %d times, and %d times the command did not finish", kind, counts[kind], counts[kind+" hit"])
		}
	})
	stories := tortureStories(t)
	maps.DeleteFunc(stories, func(name string, _ []act) bool {
		return name == "rot" || strings.HasPrefix(name, "long-") && tortureLength() == 0
	})
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, rng := newScene(t), rand.New(rand.NewPCG(first, uint64(len(story))))
			for i, a := range story {
				if t.Failed() && flag.Lookup("test.failfast").Value.String() == "true" {
					return
				}
				if a.mark == "&" {
					s.server = strings.TrimPrefix(a.line, "off")
					continue
				}
				if a.mark == "." {
					s.prepare(a.line)
					continue
				}
				if strings.HasSuffix(a.mark, "=") || count(a.line) > 1 { // it only reads, or another story has it
					status, said := s.run(a.line)
					s.ended(a, status, said)
					continue
				}
				v := s.rehearse(a)
				try := func(kind string, at int) {
					if count(kind); !v.suffer(kind, at, plagues[kind](at, rng)) {
						count(kind + " hit")
					}
				}
				switch until := time.Now().Add(tortureLength() / time.Duration(len(story))); {
				case tortureLength() > 0:
					for at, c := range v.changes {
						if isSetting(c.path) && c.call != "sync" && c.call != "remove" && c.call != "create" {
							try("kill", at)
						}
					}
					for n := 0; n < len(kinds) || time.Now().Before(until); n++ {
						try(kinds[n%len(kinds)], v.anyChange(rng))
					}
				case i%8 == int(first%8):
					try(kinds[(i/8+len(story))%len(kinds)], v.anyChange(rng))
				}
				s.restore(v.end)
			}
		})
	}
}

// A victim is a command with what an undisturbed run has shown.
type victim struct {
	*scene
	act
	start, end    picture
	changes       []fileChange
	folders       map[string]bool // in which it changes something
	before, after map[string]string
}

// rehearse runs a command undisturbed. It checks that a power cut could not tear a key or a setting: the command must write
// another file, sync it, and then give it its name.
func (s *scene) rehearse(a act) *victim {
	v := &victim{scene: s, act: a, start: s.picture(), folders: map[string]bool{}}
	s.restore(v.start) // like before each plague: the working trees are copies, which the command makes anew
	status, said, changes := s.watch(a.line, plague{})
	s.ended(a, status, said)
	v.end, v.changes = s.picture(), changes
	for i, c := range changes {
		top, _, _ := strings.Cut(c.path, "/")
		v.folders[top] = true
		if _, stays := v.end[c.path]; c.call == "write" && isSetting(c.path) && (stays || !slices.Contains(changes[i:], fileChange{"sync", c.path})) {
			s.Errorf("aergo %s writes %s in place, or does not sync it", a.line, c.path)
		}
	}
	for path, data := range v.end { // the server of the story changes files, too
		if top, _, _ := strings.Cut(path, "/"); strings.Contains(s.Name(), "/long-") && !bytes.Equal(data, v.start[path]) {
			v.folders[top] = true
		}
	}
	if len(changes) == 0 {
		s.Fatalf("aergo %s changes no file", a.line)
	}
	return v
}

// anyChange draws a change. Most changes are those of opening a ledger and of its caches, so half of the draws are near a sync.
func (v *victim) anyChange(rng *rand.Rand) int {
	at := rng.IntN(len(v.changes))
	if next := slices.IndexFunc(v.changes[at:], func(c fileChange) bool { return c.call == "sync" }); next >= 0 && rng.IntN(2) == 0 {
		at = max(0, at+next-1+rng.IntN(3))
	}
	return min(at, len(v.changes)-1)
}

var errorCode = lazyregexp.New(`✗ AG\d{4}`)

// suffer runs the command with a plague, and tells whether it has finished.
func (v *victim) suffer(kind string, at int, p plague) (finished bool) {
	if v.after == nil {
		v.restore(v.end)
		v.after = v.state(v.folders)
		v.restore(v.start)
		v.before = v.state(v.folders)
	}
	v.restore(v.start)
	status, said, changes := v.watch(v.line, p)
	where := fmt.Sprintf("%s (%d files, %d bytes)", kind, p.files, p.memory)
	if p.before != nil && at < len(changes) {
		where = fmt.Sprintf("%s at change %d of %d, %v", kind, at, len(v.changes), changes[at])
	}
	fail := func(format string, args ...any) {
		v.Errorf("aergo %s: %s: status %d: %s\n%.600s", v.line, where, status, fmt.Sprintf(format, args...), said)
	}
	finished = status == v.status()
	died := kind == "kill" || kind == "little memory" // Go ends a program that gets no memory
	explained := errorCode().MatchString(said) && !strings.Contains(said, "AG0999") || kind == "few files" && strings.Contains(said, "and does not answer")
	if !finished && (kind == "slow disk" || !died && !explained) {
		fail("this is no clear answer")
	}
	if folder, _, sends := strings.Cut(v.line, " send "); sends && finished && strings.Contains(said, "Next: aergo link relay") {
		v.run(folder + " link relay") // the coins have left, so send reports the fault and does not fail
	}
	now := v.state(v.folders)
	done := true
	for _, part := range v.parts(now) {
		_, existed := v.start[part]
		isLedger := strings.HasSuffix(part, "/")
		switch {
		case now[part] == v.after[part]:
			continue
		case !isLedger && !isSetting(part) && !existed: // a new file that the user has named
			if finished && now[part] == "" {
				fail("%s is missing", part)
			} else if !finished {
				v.check(os.RemoveAll(filepath.Join(v.dir, part)))
			}
		case finished:
			fail("%s is\n  %s\nand not\n  %s", part, now[part], v.after[part])
		case v.mark == "*" && !strings.HasPrefix(now[part], "DAMAGED"):
			continue
		case strings.HasPrefix(now[part], "DAMAGED"), now[part] != v.before[part] && (!isLedger || v.mark != "~" && v.mark != "?"):
			fail("%s is\n  %s\nand neither\n  %s\nnor\n  %s", part, now[part], v.before[part], v.after[part])
			return finished
		}
		done = done && !isLedger && v.mark == "?"
	}
	if finished || done {
		return finished
	}
	var again string
	if strings.Contains(v.line, " | ") {
		_, again, _ = v.watch(v.line, plague{})
	} else {
		_, again = v.run(v.line)
	}
	now = v.state(v.folders)
	for _, part := range v.parts(now) {
		if now[part] != v.after[part] && (strings.HasSuffix(part, "/") || v.mark != "?" && (now[part] == "" || isSetting(part))) {
			fail("after a second run, %s is\n  %s\nand not\n  %s\nThe second run said: %.400s", part, now[part], v.after[part], again)
			break
		}
	}
	return false
}

// parts returns the ledgers and files that exist before or after the command, and all ledgers of now. A fault may leave other files.
func (v *victim) parts(now map[string]string) []string {
	all := maps.Clone(v.before)
	maps.Copy(all, v.after)
	for part := range now {
		if strings.HasSuffix(part, "/") {
			all[part] = ""
		}
	}
	return slices.Sorted(maps.Keys(all))
}
