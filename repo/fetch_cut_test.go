package repo_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// cable is a source whose answers end after some bytes. It counts the bytes.
type cable struct {
	from      sync.Repository
	left, all int
}

func (c *cable) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := c.from.Readable(nil)
	if err != nil {
		return sync.Answer{}, err
	}
	var answer bytes.Buffer
	if err := sync.Send(ctx, &answer, what, q); err != nil {
		return sync.Answer{}, err
	}
	c.all += min(c.left, answer.Len())
	return sync.Answer{Reader: sync.NewReader(io.LimitReader(&answer, int64(c.left))), Close: func() {}}, nil
}

func (*cable) Close() {}

// long is a public ledger of some hundred blocks on two branches.
func long(t *testing.T, seed uint64) *story {
	t.Helper()
	s := harbour(t, seed)
	for range 60 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	return s
}

// TestFetchIsCut cuts the cable at random bytes until everything has come: what was verified is kept.
func TestFetchIsCut(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	s := long(t, 96)
	from := &cable{from: s.Node(s.key), left: 1 << 30}
	if _, did := s.clone(keyOf("bob"), from, full); did.Blocks < 60 {
		t.Fatalf("%+v", did)
	}
	whole := from.all
	const batch = 10_000
	dir := filepath.Join(t.TempDir(), "copy")
	from.all = 0
	cuts := 0
	for ; ; cuts++ {
		from.left = 2*batch + rng.IntN(2*batch)
		r, _, err := repo.Clone(ctx, dir, objectstore.Hash{}, from, repo.InBatches(full, batch), s.o)
		if err == nil {
			c := &story{T: t, Repository: r, key: keyOf("bob"), dir: dir, o: s.o}
			defer c.Close()
			c.verify()
			if got, want := heads(t, c), "main "; len(got) < len(want) || c.query("", "SELECT * FROM shop.item") != s.query("", "SELECT * FROM shop.item") {
				t.Errorf("the copy has %s", got)
			}
			break
		}
		if code(err) != "AG0801" || cuts > 200 {
			t.Fatalf("cut %d after %d bytes: %v", cuts, from.left, err)
		}
	}
	if most := whole + cuts*4*batch; from.all > most {
		t.Errorf("%d bytes came in %d parts, %d would be enough", from.all, cuts+1, most)
	}
	t.Logf("%d bytes, cut %d times, %d came", whole, cuts, from.all)
}

// copying runs a clone or fetch in a process of its own, and kills it when so many blocks of main have come; 0: it
// may end. It gives how many came and how many the server wanted to send.
func copying(t *testing.T, mode, dir string, from sync.Address, most int) (came, all int) {
	t.Helper()
	child := exec.Command(os.Args[0], "-test.run=^TestCrashChild$", "-test.v")
	child.Env = append(os.Environ(), crashMode+"="+mode, crashDir+"="+dir, crashFrom+"="+from.String())
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	said, ended := "", false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		said += lines.Text() + "\n"
		ended = ended || lines.Text() == "ACK end"
		if _, err := fmt.Sscanf(lines.Text(), "ACK main %d %d", &came, &all); err == nil && came == most {
			_ = child.Process.Kill()
		}
	}
	if err := child.Wait(); (most == 0 || came < most) && (err != nil || !ended) {
		t.Fatalf("the child failed by itself: %v\n%s", err, said)
	}
	return came, all
}

// TestKilledInCopy kills clones and fetches at random blocks. The next one goes on where the last one was: at most
// one batch comes twice.
func TestKilledInCopy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 2))
	s := harbour(t, 97)
	var early bytes.Buffer
	if err := s.WriteBundle(ctx, &early, s.key, repo.BundleOptions{}); err != nil {
		t.Fatal(err)
	}
	for range 60 {
		s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	}
	from, rounds := s.serve(), 2
	if soak() > 0 {
		rounds = 20
	}
	for _, mode := range []string{"clone", "fetch"} {
		for range rounds {
			dir := filepath.Join(t.TempDir(), "copy")
			if mode == "fetch" {
				file := dir + ".bundle"
				if err := os.WriteFile(file, early.Bytes(), 0o600); err != nil {
					t.Fatal(err)
				}
				old, err := repo.OpenBundle(file)
				if err != nil {
					t.Fatal(err)
				}
				r, _, err := repo.Clone(ctx, dir, objectstore.Hash{}, old, repo.FetchOptions{}, repo.Options{})
				if err == nil {
					err = r.Close()
				}
				if old.Close(); err != nil {
					t.Fatal(err)
				}
			}
			came, all := copying(t, mode, dir, from, 1+rng.IntN(55))
			_, left := copying(t, mode, dir, from, 0)
			t.Logf("%s: killed after %d of %d blocks, then %d came", mode, came, all, left)
			if all < 50 || came+left > all+1 {
				t.Errorf("%d of %d blocks came, and then %d: a batch has one", came, all, left)
			}
			r, err := repo.Open(dir, repo.Options{})
			if err != nil {
				t.Fatal(err)
			}
			c := &story{T: t, Repository: r, key: keyOf("bob"), dir: dir}
			c.verify()
			if got, want := c.query("", "SELECT * FROM shop.item"), s.query("", "SELECT * FROM shop.item"); got != want {
				t.Errorf("rows %s, want %s", got, want)
			}
			if err := r.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}
