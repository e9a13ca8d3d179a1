package repo_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// put gives a path another version on a branch.
func (s *story) put(branch, path string, data []byte) error {
	if err := aergofs.Start(ctx, s.Repository, s.key, branch); err != nil {
		return err
	}
	w := s.Files().NewWriter()
	info, err := w.Write(bytes.NewReader(data))
	if err = errors.Join(err, w.Flush()); err != nil {
		return err
	}
	was, err := aergofs.Find(ctx, s.Repository, branch, path)
	if err != nil && code(err) != "AG0227" {
		return err
	}
	call, err := aergofs.Put(s.Repository, branch, aergofs.File{Path: path, Info: info}, was)
	if err != nil || call == nil {
		return err
	}
	_, err = s.Call(ctx, s.key, *call)
	return err
}

// folder reads all files at a revision.
func (s *story) folder(rev string) (map[string]string, error) {
	list, err := aergofs.Below(ctx, s.Repository, rev, "/")
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, f := range list {
		in, err := aergofs.Open(s.Repository, f)
		if err != nil {
			return nil, err
		}
		var data bytes.Buffer
		if _, err := in.WriteTo(&data); err != nil {
			return nil, err
		}
		if int64(data.Len()) != f.Size {
			return nil, fmt.Errorf("the stored file %s is damaged: it has %d bytes, not %d", f.Path, data.Len(), f.Size)
		}
		all[f.Path] = data.String()
	}
	return all, nil
}

// settled is what a person expects of a merge who takes one side where both have changed a file.
func settled(base, ours, theirs map[string]string, side merge.Side) map[string]string {
	all := maps.Clone(ours)
	for _, m := range []map[string]string{base, theirs} {
		for path := range m {
			b, inBase := base[path]
			o, inOurs := ours[path]
			t, inTheirs := theirs[path]
			if inBase == inTheirs && b == t || (inBase != inOurs || b != o) && side == merge.Ours {
				continue
			}
			if delete(all, path); inTheirs {
				all[path] = t
			}
		}
	}
	return all
}

// TestFilesLikeFolders compares random histories of files with plain folders: put, remove, branch, merge, look back, gc, clone.
func TestFilesLikeFolders(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	for end := time.Now().Add(soak()); ; seed++ {
		t.Logf("AERGO_SEED=%d", seed)
		filesLikeFolders(t, rand.New(rand.NewPCG(seed, 1)))
		if t.Failed() || time.Now().After(end) {
			return
		}
	}
}

func filesLikeFolders(t *testing.T, r *rand.Rand) {
	s := begin(t, fixed(r.Uint64()))
	folders, bases := map[string]map[string]string{"main": {}}, map[string]map[string]string{}
	past := map[string]map[string]string{} // by block
	fail := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fail(s.put("main", "/first", []byte("first")))
	folders["main"]["/first"] = "first"
	for step := range 60 {
		names := slices.Sorted(maps.Keys(folders))
		on := names[r.IntN(len(names))]
		in := folders[on]
		path := fmt.Sprintf("/%c/%d.txt", 'a'+rune(r.IntN(2)), r.IntN(4))
		switch {
		case r.IntN(12) == 0 && len(names) < 4:
			name := fmt.Sprintf("b%d", step)
			_, err := s.CreateBranch(name, on, s.key, false)
			fail(err)
			folders[name], bases[name] = maps.Clone(in), maps.Clone(in)
			if on != "main" { // it would need the base of two merges
				delete(bases, name)
			}
		case r.IntN(6) == 0 && bases[on] != nil:
			side := []merge.Side{merge.Ours, merge.Theirs}[r.IntN(2)]
			res, err := s.Merge(ctx, s.key, on, repo.MergeOptions{Into: "main", Consistent: true})
			fail(err)
			if len(res.Conflicts) > 0 {
				res, err = s.Settle(ctx, s.key, "main", request.Choice{Take: side})
				fail(err)
				if len(res.Conflicts) > 0 {
					t.Fatalf("%d conflicts stay: %v", len(res.Conflicts), res.Conflicts[0])
				}
			}
			folders["main"] = settled(bases[on], folders["main"], in, side)
			delete(folders, on)
			delete(bases, on)
		case r.IntN(5) == 0:
			if f, err := aergofs.Find(ctx, s.Repository, on, path); err == nil {
				_, err = s.Call(ctx, s.key, aergofs.Remove(on, f))
				fail(err)
				delete(in, path)
			}
		default:
			data := strings.Repeat(fmt.Sprintf("%d ", r.IntN(3)), r.IntN(4))
			if r.IntN(10) == 0 {
				data = strings.Repeat(fmt.Sprintf("line %d of a long file\n", r.IntN(1000)), 20_000)
			}
			fail(s.put(on, path, []byte(data)))
			in[path] = data
		}
		for name, want := range folders {
			got, err := s.folder(name)
			fail(err)
			if !maps.Equal(got, want) {
				t.Fatalf("step %d: branch %s has %q, want %q", step, name, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
			}
			b, err := s.Ledger().Branch(name)
			fail(err)
			past[b.Head.String()] = maps.Clone(want)
		}
		if r.IntN(20) == 0 {
			_, err := s.Collect(ctx, false, false)
			fail(err)
		}
	}
	bundle := filepath.Join(t.TempDir(), "bundle")
	f, err := os.Create(bundle)
	fail(err)
	fail(errors.Join(s.WriteBundle(ctx, f, s.key, repo.BundleOptions{}), f.Close()))
	from, err := repo.OpenBundle(bundle)
	fail(err)
	defer from.Close()
	copied, did, err := repo.Clone(ctx, t.TempDir(), objectstore.Hash{}, from, repo.FetchOptions{}, repo.Options{})
	fail(err)
	defer copied.Close()
	if did.NoFiles > 0 {
		t.Errorf("the clone lacks %d files", did.NoFiles)
	}
	for _, one := range []*story{s, {T: t, Repository: copied}} {
		for block, want := range past {
			if got, err := one.folder(block); err != nil || !maps.Equal(got, want) {
				t.Errorf("block %s: %d files, want %d, %v", block[:7], len(got), len(want), err)
			}
		}
	}
	_, err = copied.Verify(ctx, audit.Options{Full: true})
	fail(err)
}

// paper returns the bytes that belong at a path: one chunk or several, which nobody can compress.
func paper(path string) []byte {
	r := rand.NewChaCha8(sha256.Sum256([]byte(path)))
	data := make([]byte, 100+r.Uint64()%(1<<20))
	_, _ = r.Read(data) // it never fails
	return data
}

// putAndErase is what the process does that TestKilledWithFiles kills. Each erasure rewrites the volume that has all other files.
func putAndErase(s *story, seed uint64) {
	do := func(what, path string, err error) {
		if err != nil {
			s.Fatal(err)
		}
		fmt.Println("ACK", what, path)
	}
	for step := 0; ; step++ {
		stays, goes := fmt.Sprintf("/stays/%d-%d", seed, step), fmt.Sprintf("/goes/%d-%d", seed, step)
		do("put", stays, s.put("main", stays, paper(stays)))
		do("put", goes, s.put("main", goes, paper(goes)))
		f, err := aergofs.Find(ctx, s.Repository, "main", goes)
		do("found", goes, err)
		do("erased", goes, s.Change(ctx, s.key, dd.Erase{Reason: dd.ReasonSecret, Files: []objectstore.Hash{f.Name}}))
		_, err = s.Collect(ctx, true, false)
		do("collected", "-", err)
	}
}

// TestKilledWithFiles kills a process while it stores files, erases some, and rewrites volumes. Afterwards every acknowledged file is there, no
// row lacks its bytes, and a gc leaves nothing of the erased ones.
func TestKilledWithFiles(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	s := begin(t, repo.Options{})
	if err := errors.Join(aergofs.Start(ctx, s.Repository, s.key, "main"), s.Close()); err != nil {
		t.Fatal(err)
	}
	told, after := map[string]bool{}, map[string]int{}
	until := time.Now().Add(soak())
	for round := 0; round < 4 || after["erased"]+after["found"] == 0 || time.Now().Before(until); round++ {
		acked, _ := kill(t, time.Duration(rng.IntN(100+20*min(round, 100)))*time.Millisecond, crashMode+"=files", crashDir+"="+s.dir, fmt.Sprint(crashSeed, "=", seed+uint64(round)))
		for i, line := range acked {
			if told[line] = true; i == len(acked)-1 {
				after[strings.Fields(line)[0]]++
			}
		}
		var err error
		if s.Repository, err = repo.Open(s.dir, repo.Options{}); err != nil {
			t.Fatalf("round %d: after the kill: %v", round, err)
		}
		var disk []byte
		if round%2 == 1 { // in the other rounds, the next process meets what this one has left
			s.collect(true, false)
			volumes, _ := filepath.Glob(filepath.Join(s.dir, ".aergo", "files", "*.vol"))
			for _, name := range volumes {
				data, err := os.ReadFile(name)
				if err != nil {
					t.Fatal(err)
				}
				disk = append(disk, data...)
			}
		}
		list, err := aergofs.Below(ctx, s.Repository, "main", "/")
		if err != nil {
			t.Fatal(err)
		}
		lost := maps.Clone(told)
		for _, f := range list {
			delete(lost, "put "+f.Path)
			var data bytes.Buffer
			in, err := aergofs.Open(s.Repository, f)
			if err == nil {
				_, err = in.WriteTo(&data)
			}
			if want := paper(f.Path); code(err) == "AG0226" && told["found "+f.Path] {
				if bytes.Contains(disk, want[:64]) {
					t.Errorf("round %d: bytes of the erased file %s are on the disk", round, f.Path)
				}
			} else if err != nil || told["erased "+f.Path] || !bytes.Equal(data.Bytes(), want) {
				t.Errorf("round %d: %s has %d bytes, want %d; erased: %v; %v", round, f.Path, data.Len(), len(want), told["erased "+f.Path], err)
			}
		}
		for line := range lost {
			if strings.HasPrefix(line, "put ") {
				t.Errorf("round %d: an acknowledged file is lost: %s", round, line)
			}
		}
		_, err = s.Verify(ctx, audit.Options{})
		if err = errors.Join(err, s.Close()); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
	t.Logf("the last word before each kill: %v", after)
}
