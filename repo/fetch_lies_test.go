package repo_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// liar answers with what is readable after somebody has changed it.
type liar struct {
	from sync.Repository
	key  []byte
	lie  func(*sync.Readable)
	// order changes the blocks of an answer, each with its lists. It may be nil.
	order func(blocks [][]byte)
}

func (l liar) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := l.from.Readable(l.key)
	if err != nil {
		return sync.Answer{}, err
	}
	if l.lie != nil {
		l.lie(&what)
	}
	if l.order == nil {
		return sync.Local(ctx, what, q), nil
	}
	var answer bytes.Buffer
	if err := sync.Send(ctx, &answer, what, q); err != nil {
		return sync.Answer{}, err
	}
	const kindBlock, kindList = 5, 6
	var begin, end []byte
	var blocks [][]byte // of the first branch
	for rest := answer.Bytes(); end == nil; {
		n := 5 + binary.BigEndian.Uint32(rest[1:])
		switch frame := rest[:n:n]; {
		case frame[0] == kindBlock:
			blocks = append(blocks, frame)
		case frame[0] == kindList:
			blocks[len(blocks)-1] = append(blocks[len(blocks)-1], frame...)
		case blocks == nil:
			begin = append(begin, frame...)
		default:
			end = rest
		}
		rest = rest[n:]
	}
	l.order(blocks)
	return sync.Answer{Reader: sync.NewReader(bytes.NewReader(slices.Concat(begin, slices.Concat(blocks...), end))), Close: func() {}}, nil
}

func (liar) Close() {}

// altered is a store that gives other bytes for some objects, without a check.
type altered struct {
	objectstore.Source
	get  func(objectstore.Hash, objectstore.Kind, []byte) []byte
	seal func(objectstore.Hash, []byte) []byte
}

func (c altered) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	kind, data, err := c.Source.Get(id)
	if err == nil && c.get != nil {
		data = c.get(id, kind, data)
	}
	return kind, data, err
}

func (c altered) Seal(id objectstore.Hash) ([]byte, error) {
	data, err := c.Source.Seal(id)
	if err == nil && c.seal != nil {
		data = c.seal(id, data)
	}
	return data, err
}

// spoilt gives objects of a kind as fn changes them.
func spoilt(want objectstore.Kind, fn func([]byte) []byte) func(*sync.Readable) {
	return func(r *sync.Readable) {
		r.Store = altered{Source: r.Store, get: func(_ objectstore.Hash, kind objectstore.Kind, data []byte) []byte {
			if kind == want {
				return fn(bytes.Clone(data))
			}
			return data
		}}
	}
}

func flipLast(data []byte) []byte  { data[len(data)-1] ^= 1; return data }
func flipFirst(data []byte) []byte { data[0] ^= 1; return data }

// besides changes what stands beside each leaf of a list, which its root does not cover.
func besides(t *testing.T, fn func([]byte) []byte) func([]byte) []byte {
	return func(data []byte) []byte {
		leaves, err := objectstore.DecodeList(data)
		if err != nil {
			t.Fatal(err)
		}
		for i := range leaves {
			leaves[i].Beside = fn(bytes.Clone(leaves[i].Beside))
		}
		if data, err = objectstore.EncodeList(leaves); err != nil {
			t.Fatal(err)
		}
		return data
	}
}

// TestLyingPeer fetches from copies that lie. Each lie is named, heads stay, and the next honest
// copy gives everything.
func TestLyingPeer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := harbour(t, 91)
	honest := liar{from: s.Node(s.key)}
	base, _ := s.clone(keyOf("bob"), honest, full)
	old, err := s.Node(s.key).Readable(nil)
	if err != nil {
		t.Fatal(err)
	}
	before := heads(t, base)
	if err := base.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.CreateBranch("us", "", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.call("us", "shop", "sell", args{"sku": "tea", "n": int64(2)})
	s.call("", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if _, err := s.Merge(ctx, s.key, "us", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	other := begin(t, fixed(92))
	other.deploy("", "shop", shop)
	otherHead := other.call("", "shop", "add_item", args{"sku": "x", "price": int64(1)}).Block
	want := s.query("", "SELECT * FROM shop.item")

	head := func(fn func(*sync.Head)) func(*sync.Readable) {
		return func(r *sync.Readable) {
			for i := range r.Heads {
				fn(&r.Heads[i])
			}
		}
	}
	orders := map[string]func([][]byte){
		"children before their parents": slices.Reverse[[][]byte],
		"a withheld block":              func(blocks [][]byte) { blocks[0] = nil },
		"a withheld head":               func(blocks [][]byte) { blocks[len(blocks)-1] = nil },
	}
	for _, lie := range []struct {
		what string
		tell func(*sync.Readable)
	}{
		{"children before their parents", nil},
		{"a withheld block", nil},
		{"a withheld head", nil},
		{"a changed header", spoilt(objectstore.KindBlock, flipLast)},
		{"a header that is none", spoilt(objectstore.KindBlock, flipFirst)},
		{"the seal of another block", func(r *sync.Readable) {
			first := []byte(nil)
			r.Store = altered{Source: r.Store, seal: func(_ objectstore.Hash, seal []byte) []byte {
				if first == nil {
					first = seal
				}
				return first
			}}
		}},
		{"a changed seal", func(r *sync.Readable) {
			r.Store = altered{Source: r.Store, seal: func(_ objectstore.Hash, seal []byte) []byte { return flipLast(bytes.Clone(seal)) }}
		}},
		{"a changed list of transactions", spoilt(objectstore.KindTransactionList, flipLast)},
		{"false signatures of transactions", spoilt(objectstore.KindTransactionList, besides(t, func(beside []byte) []byte {
			beside[40] ^= 1 // in the seal, with which it begins
			return beside
		}))},
		{"no signatures of transactions", spoilt(objectstore.KindTransactionList, besides(t, func([]byte) []byte { return nil }))},
		{"changed receipts", spoilt(objectstore.KindReceiptList, flipFirst)},
		{"withheld answers", spoilt(objectstore.KindReceiptList, besides(t, func([]byte) []byte { return nil }))},
		{"changed rows", spoilt(objectstore.KindChangeList, flipLast)},
		{"withheld rows", spoilt(objectstore.KindChangeList, besides(t, func([]byte) []byte { return nil }))},
		{"the bytes of another kind", spoilt(objectstore.KindReceiptList, func([]byte) []byte { return []byte("receipts") })},
		{"another merge record", spoilt(objectstore.KindMergeRecord, flipLast)},
		{"another genesis", spoilt(objectstore.KindGenesis, flipLast)},
		{"another ledger", func(r *sync.Readable) { *r, _ = other.Node(other.key).Readable(publicOf(other.key)) }},
		{"a head of another ledger", head(func(h *sync.Head) { h.Block, h.Statement = otherHead, nil })},
		{"an old head", func(r *sync.Readable) { r.Heads = old.Heads }},
		{"an old head with a new statement", head(func(h *sync.Head) { h.Block = old.Heads[0].Block })},
		{"a changed statement", head(func(h *sync.Head) { h.Statement = flipLast(bytes.Clone(h.Statement)) })},
		{"a statement with another seal", head(func(h *sync.Head) { h.Seal = flipLast(bytes.Clone(h.Seal)) })},
		{"another branch", head(func(h *sync.Head) { h.Descriptor = flipLast(bytes.Clone(h.Descriptor)) })},
		{"a name that writes to the terminal", head(func(h *sync.Head) { h.Name = "\x1b[2J" })},
		{"each branch a thousand times", func(r *sync.Readable) { r.Heads = slices.Repeat(r.Heads, 1000) }},
	} {
		c := &story{T: t, key: base.key, dir: base.twin(), o: s.o}
		r, err := repo.Open(c.dir, c.o)
		if err != nil {
			t.Fatal(err)
		}
		c.Repository = r
		from := honest
		from.lie, from.order = lie.tell, orders[lie.what]
		did, err := c.Fetch(ctx, from, full)
		for _, b := range did.Branches {
			err = errors.Join(err, b.Refused)
		}
		now := heads(t, c)
		harmless := strings.HasPrefix(lie.what, "an old head") || lie.what == "a name that writes to the terminal" || lie.what == "each branch a thousand times"
		if !harmless && (err == nil || now != before) {
			t.Errorf("%s: %v, heads %s, before %s", lie.what, err, now, before)
		}
		t.Logf("%s: %v", lie.what, err)
		if _, err := c.Fetch(ctx, honest, full); err != nil {
			t.Errorf("after %s: %v", lie.what, err)
		}
		c.verify()
		if got := c.query("", "SELECT * FROM shop.item"); got != want {
			t.Errorf("after %s: rows %s, want %s", lie.what, got, want)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// heads gives the heads of all branches as text.
func heads(t *testing.T, s *story) string {
	t.Helper()
	list, err := s.Ledger().Branches()
	if err != nil {
		t.Fatal(err)
	}
	text := ""
	for _, b := range list {
		text += b.Name + " " + b.Head.Short() + "\n"
	}
	return text
}

func publicOf(key crypto.Signer) []byte { return key.Public().(ed25519.PublicKey) }
