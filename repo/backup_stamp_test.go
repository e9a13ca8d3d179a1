//go:build unix

package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// shell runs a command line in which $L is the folder of a ledger and $B is a free name beside it.
func shell(t *testing.T, dir, line string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", line)
	cmd.Env = append(os.Environ(), "L="+dir, "B="+dir+".backup")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

func TestARestoredFolderSignsNothing(t *testing.T) {
	tier.Needs(t, "sh")
	t.Parallel()
	for name, c := range map[string]struct{ backup, restore string }{
		"tar to the same path": {`tar -cf "$B" -C "$L" .`, `rm -r "$L/.aergo"; tar -xf "$B" -C "$L"`},
		"tar over the files":   {`tar -cf "$B" -C "$L" .`, `tar -xf "$B" -C "$L"`},
		"cp over the files":    {`cp -pR "$L" "$B"`, `cp -pR "$B/." "$L"`},
		"a copy moved back":    {`cp -pR "$L" "$B"`, `rm -r "$L"; mv "$B" "$L"`},
		"only the store":       {`cp -pR "$L/.aergo/db" "$B"`, `rm -r "$L/.aergo/db"; mv "$B" "$L/.aergo/db"`},
		"hard links":           {`mkdir "$B"; ln "$L"/.aergo/db/* "$B"`, `rm -r "$L/.aergo/db"; mv "$B" "$L/.aergo/db"`},
		"only the changed files, as rsync does": {`cp -pR "$L/.aergo/db" "$B"`, `cd "$L/.aergo/db"
			for f in *; do [ -e "$B/$f" ] || rm "$f"; done
			for f in $(ls "$B"); do cmp -s "$B/$f" "$f" || cp -p "$B/$f" "$f"; done`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := begin(t, fixed(171))
			s.tea(100)
			s.reopen(func(dir string) { shell(t, dir, c.backup) })
			if err := s.sell(1); err != nil {
				t.Fatal("the backup has stopped the original:", err)
			}
			s.reopen(func(dir string) { shell(t, dir, c.restore) })
			s.waits()
			s.reopen(func(string) {})
			s.waits()
			head := mustBlock(s, "").ID
			if from, to, err := s.RestoreHead("main"); err != nil || from != head || to != head {
				t.Fatal(from, to, err)
			}
			if err := s.sell(1); err != nil {
				t.Error(err)
			}
			if err := s.Direct(s.key, dd.SetVisibility{Public: true}); err != nil {
				t.Error(err)
			}
			s.verify()
		})
	}
}

func TestTheSameFolderKeepsSigning(t *testing.T) {
	tier.Needs(t, "sh")
	t.Parallel()
	s := begin(t, fixed(172))
	s.tea(100)
	s.reopen(func(dir string) { shell(t, dir, `rm "$L"/.aergo/db/PLACE*`) }) // as a version without stamps leaves it
	if err := s.sell(1); err != nil {
		t.Fatal(err)
	}
	moved := filepath.Join(t.TempDir(), "moved")
	s.reopen(func(dir string) {
		if err := os.Rename(dir, moved); err != nil {
			t.Fatal(err)
		}
		r, err := repo.Open(moved, repo.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "sell", Args: args{"sku": "tea", "n": int64(1)}}); err != nil {
			t.Error(err)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(moved, dir); err != nil {
			t.Fatal(err)
		}
	})
	s.stock("", "tea|98")
}
