package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestGitRestoresWhatABundleRestores draws histories, and pushes them now and then. A clone of the Git repository must equal one of a bundle.
func TestGitRestoresWhatABundleRestores(t *testing.T) {
	tier.Needs(t, "git")
	t.Parallel()
	first := seed.New(t)
	for round := range uint64(3) {
		h := &gitHistory{networkPeer: newPeerNetwork(t).add(), random: rand.New(rand.NewPCG(first, round)), host: newGitHost(t), branches: []string{"main"}}
		h.must("init", "shop")
		h.must("sql", "CREATE TABLE shop.item (id INTEGER PRIMARY KEY, note TEXT)", "--yes")
		h.push([][]string{nil, {"--encrypt"}}[round%2]...)
		for h.step = range 40 {
			h.draw()
		}
		h.push()

		bundle := h.path("shop.bundle")
		h.must("bundle", "create", bundle)
		fromGit, fromBundle := h.restored(h.host.dir), h.restored(bundle)
		for i := range min(len(fromGit), len(fromBundle)) {
			if fromGit[i] != fromBundle[i] {
				t.Fatalf("Git has restored:\n%s\nThe bundle has restored:\n%s", fromGit[i], fromBundle[i])
			}
		}
		h.host.git("fsck", "--full", "--strict")
	}
}

type gitHistory struct {
	*networkPeer
	random   *rand.Rand
	host     gitHost
	branches []string // main is the first
	step     int
}

func (h *gitHistory) push(flags ...string) {
	h.must(slices.Concat([]string{"push", h.host.dir}, h.branches, flags)...)
}

// draw makes one change. The program may refuse those that it runs without must.
func (h *gitHistory) draw() {
	name := fmt.Sprint("n", h.step)
	at := h.random.IntN(len(h.branches))
	h.must("switch", h.branches[at])

	switch h.random.IntN(13) {
	case 0, 1:
		h.must("branch", name)
		h.branches = append(h.branches, name)
	case 2:
		h.run("branch", "--register", h.branches[at])
	case 3, 4:
		if r := h.run("merge", h.branches[h.random.IntN(len(h.branches))]); r.status != 0 {
			h.run("merge", "--abort")
		}
	case 5:
		h.run("tag", name)
	case 6:
		if err := os.WriteFile(h.path(name), []byte(strings.Repeat(name, h.random.IntN(5000))), 0o600); err != nil {
			h.t.Fatal(err)
		}
		h.must("put", h.path(name), "/"+name)
	case 7:
		h.must("key", "new", name)
		h.must("identity", "add", name, name)
		h.must("grant", "writer", "--to", name)
	case 8:
		h.push()
	case 9:
		h.eraseARow()
	case 10:
		h.delete(at)
	default:
		h.must("sql", fmt.Sprintf("INSERT INTO item VALUES (%d, 'row %[1]d')", h.step))
	}
}

func (h *gitHistory) eraseARow() {
	h.must("sql", fmt.Sprintf("INSERT INTO item VALUES (%d, 'a secret')", h.step))
	h.push()
	h.must("sql", fmt.Sprintf("DELETE FROM item WHERE id = %d", h.step))
	h.must("erase", "shop.item", fmt.Sprint(h.step), "--reason", "secret", "--yes")
	h.push()
}

func (h *gitHistory) delete(at int) {
	if at == 0 {
		return
	}
	name := h.branches[at]
	h.push()
	h.must("switch", "main")
	h.run("push", h.host.dir, "--delete", name) // the directory deletes a registered one
	h.must("branch", "-D", name)
	h.branches = slices.Delete(h.branches, at, at+1)
}

// restored clones a source for another replica of the same user. It returns the commands that show the ledger there, with their output.
func (h *gitHistory) restored(source string) (seen []string) {
	replica := h.add()
	replica.env = map[string]string{"AERGO_KEYS": h.path("keys")}
	replica.must("clone", source, "shop", "--key", "default")
	show := func(args ...string) string {
		output := replica.must(args...)
		seen = append(seen, fmt.Sprintf("$ aergo %s\n%s", strings.Join(args, " "), output))
		return output
	}

	show("dd", "log", "--json")
	show("tag", "--json")
	show("branch", "--json")
	for _, name := range h.branches {
		show("switch", name)
		show("log", "--json")
		show("query", "SELECT * FROM item ORDER BY id", "--format", "csv")
		for file := range strings.Lines(show("ls")) {
			if path := strings.Fields(file)[0]; strings.HasPrefix(path, "n") {
				show("cat", "/"+path)
			}
		}
	}
	show("verify", "--full", "--accept-erased", "--quiet")
	return seen
}
