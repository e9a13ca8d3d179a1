package gitbridge_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/repo"
)

// TestShallowAndPartialClones asks this server and Git's own for parts of a history with a merge. Both send the same.
func TestShallowAndPartialClones(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.call("", "add", map[string]any{"from": 0, "to": 200})
	w.begin("old", "main")
	w.call("", "clear", map[string]any{"from": 100, "to": 200}) // a small file that is a delta of a large one
	w.late.Add(int64(time.Minute))
	since := fmt.Sprint("--shallow-since=", w.Ledger().Now().Unix())
	w.sell("", 2)
	w.begin("side", "main")
	w.sell("side", 3)
	w.sell("", 1)
	if _, err := w.Merge(ctx, w.key, "side", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	w.sell("", 1)
	w.run("", "clone", "-q", "--mirror", w.url, "git")
	w.run("git", "config", "uploadpack.allowFilter", "true")
	for _, version := range []string{"protocol.version=0", "protocol.version=2"} {
		for _, flags := range [][]string{
			{"--depth=1", "--deepen=2", "--deepen=1", "--deepen=100"},
			{since, "--shallow-exclude=old", "--unshallow"},
			{"--shallow-exclude=side"},
			{"--filter=blob:limit=2k"},
		} {
			var objects [2][]string
			for i, url := range []string{w.url, "file://" + w.home + "/git"} {
				dir := fmt.Sprint(version, flags, i)
				w.run("", "init", "-q", "--bare", dir)
				w.run(dir, "remote", "add", "origin", url)
				for _, flag := range flags {
					w.run(dir, "-c", version, "fetch", "-q", "--no-tags", flag, "origin", "main:main")
					objects[i] = append(objects[i], strings.Fields(w.run(dir, "rev-list", "--objects", "--missing=allow-promisor", "main"))...)
				}
			}
			if !slices.Equal(objects[0], objects[1]) {
				t.Errorf("%s %v: the lists of objects have %d and %d words", version, flags, len(objects[0]), len(objects[1]))
			}
		}
	}
	for flag, want := range map[string]string{"--shallow-exclude=main": "leaves no commit", "--shallow-exclude=none": "no branch or tag"} {
		out, _ := w.try("", "clone", flag, w.url, "refused")
		w.has(out, want)
	}
}
