package repo_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// parrot is a source that says the blocks of an answer again and again.
type parrot struct{ begin, blocks []byte }

func (p parrot) Fetch(context.Context, sync.Request) (sync.Answer, error) {
	from, to := io.Pipe()
	go func() {
		_, err := to.Write(p.begin)
		for err == nil {
			_, err = to.Write(p.blocks)
		}
	}()
	return sync.Answer{Reader: sync.NewReader(from), Close: func() { _ = from.Close() }}, nil
}

func (parrot) Close() {}

// TestEndlessBlocks: a source repeats blocks that the copy has, or that it has refused. The fetch ends, and says why.
func TestEndlessBlocks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := harbour(t, 1501)
	what, err := s.Node(s.key).Readable(publicOf(s.key))
	if err != nil {
		t.Fatal(err)
	}
	var answer bytes.Buffer
	if err := sync.Send(ctx, &answer, what, sync.Request{}); err != nil {
		t.Fatal(err)
	}
	all, first, end := answer.Bytes(), 0, 0 // of the first branch's blocks
	for ; first == 0 || all[end] == 5 || all[end] == 6; end += 5 + int(binary.BigEndian.Uint32(all[end+1:])) {
		if all[end] == 5 && first == 0 {
			first = end
		}
	}
	blocks := bytes.Repeat(all[first:end], 1+(1<<20)/(end-first))
	bad := bytes.ReplaceAll(blocks, []byte("tea"), []byte("pea"))
	whole, _ := s.clone(s.key, liar{from: s.Node(s.key), key: publicOf(s.key)}, full)
	early := begin(t, fixed(1501))
	for what, c := range map[string]struct {
		*story
		parrot
	}{"known blocks": {whole, parrot{all[:first], blocks}}, "refused blocks": {early, parrot{all[:first], bad}}} {
		before := heads(t, c.story)
		_, err := c.story.Repository.Fetch(ctx, c.parrot, repo.InBatches(full, 1<<20))
		if code(err) != "AG0805" || !strings.Contains(err.Error(), "here already, or cannot be accepted") {
			t.Errorf("%s: %v", what, err)
		}
		if now := heads(t, c.story); now != before {
			t.Errorf("%s: heads %s, before %s", what, now, before)
		}
		if _, err := c.story.Repository.Fetch(ctx, liar{from: s.Node(s.key), key: publicOf(s.key)}, full); err != nil && !errors.Is(err, io.EOF) {
			t.Errorf("after %s: %v", what, err)
		}
	}
}

// TestOutdatedMirror fetches from a mirror that is far behind. It does not send all that it has: no more than half of what it
// lacks.
func TestOutdatedMirror(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := long(t, 1502)
	mirror, _ := s.clone(s.key, liar{from: s.Node(s.key)}, full)
	for i := range 100 {
		s.call("", "shop", "add_item", args{"sku": fmt.Sprint(i), "price": int64(400)})
	}
	from := &cable{from: mirror.Node(mirror.key), left: 1 << 30}
	if _, did := s.clone(s.key, from, full); did.Blocks < 60 {
		t.Fatalf("%+v", did)
	}
	whole := from.all
	from.all = 0
	if _, err := s.Fetch(ctx, from, full); err != nil {
		t.Fatal(err)
	}
	if from.all > whole*3/4 {
		t.Errorf("%d bytes of %d came, and all were here", from.all, whole)
	}
}

// Branches that begin in the middle of main do not bring its history again.
func TestBranchesShareTheirHistoryInAFetch(t *testing.T) {
	t.Parallel()
	s := long(t, 1503)
	cloneSize := func() int {
		var bundle bytes.Buffer
		if err := s.WriteBundle(ctx, &bundle, s.key, repo.BundleOptions{NoFiles: true}); err != nil {
			t.Fatal(err)
		}
		c, _ := s.clone(s.key, (&attic{data: bundle.Bytes()}).source(), full)
		if got, want := heads(t, c), heads(t, s); got != want {
			t.Fatalf("the clone has %s, want %s", got, want)
		}
		return bundle.Len()
	}
	alone := cloneSize()
	for i := range 5 {
		name := fmt.Sprint("work", i)
		s.branch(name)
		s.call(name, "shop", "add_item", args{"sku": name, "price": int64(400)})
		s.call("main", "shop", "add_item", args{"sku": fmt.Sprint(i), "price": int64(400)})
	}
	if all := cloneSize(); all > alone*3/2 {
		t.Errorf("%d bytes with five short branches, %d without", all, alone)
	}
}

// The blocks of a merged branch come with main and again with their branch. However large they are, that is no fault of the source.
func TestCloneOfALargeMergedBranch(t *testing.T) {
	t.Parallel()
	s := begin(t, fixed(1504))
	s.deploy("", "people", people)
	s.branch("side")
	s.call("side", "people", "add", args{"id": int64(1), "name": "long", "note": strings.Repeat("x", 50_000)})
	s.call("main", "people", "add", args{"id": int64(2), "name": "short", "note": ""})
	s.merge("side", "main", repo.MergeOptions{})
	c, _ := s.clone(s.key, s.asSource(), repo.InBatches(full, 1000))
	if got, want := heads(t, c), heads(t, s); got != want {
		t.Errorf("the clone has %s, want %s", got, want)
	}
}
