package compat_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

var blames = regexp.MustCompile(`(?i)not valid|invalid|damaged|forged|failed|not signed|another (?:copy|replica)|store mend`)

func asksForUpgrade(out string) bool {
	return strings.Contains(out, "made by a newer version") && strings.Contains(out, "Upgrade") && !blames.MatchString(out)
}

// tooOld runs a line that must fail, ask for an upgrade, and blame nobody.
func (s shell) tooOld(line string) {
	s.Helper()
	status, out := s.run(line)
	if status != 6 || !asksForUpgrade(out) {
		s.Errorf("aergo %s: status %d\n%s", line, status, out)
	}
}

// version2 returns a CBOR map with the version 2 and a field that version 1 does not have.
func version2(data []byte) []byte { return withVersion(2, data) }

func withVersion(n byte, data []byte) []byte {
	var fields map[int]wire.Raw
	check(wire.Unmarshal(data, &fields))
	fields[1], fields[99] = wire.Raw{n}, cbor("new")
	return must(wire.Marshal(fields))
}

func line(word string, data []byte) []byte {
	return []byte(word + base64.StdEncoding.EncodeToString(data) + "\n")
}

// The kinds of messages, from docs/protocols/copies.md.
const (
	kindGenesis, kindDirectory, kindHead, kindBlock, kindList, kindEnd = 1, 2, 4, 5, 6, 12

	bundleHead = "aergo bundle 1\n"
)

func frame(kind byte, data ...[]byte) []byte {
	payload := slices.Concat(data...)
	return append(binary.BigEndian.AppendUint32([]byte{kind}, uint32(len(payload))), payload...)
}

// next is the next block of the ledger shop, as its owner would make it with a later version.
type next struct {
	genesis   []byte
	directory []dd.SealedBlock // new blocks
	state     dd.State
	branch    []byte // the descriptor of main
	header    branch.Header
	encode    func([]byte) []byte // changes the encoded header, or is nil
	tx        sqlcontract.Transaction
	receipt   objectstore.Leaf
	changes   []byte
}

// sale makes a block with a sale in another copy, by today's program.
func sale(t *testing.T) (n next, format3Root hash) {
	s := unpack(t)
	s.ok("-C shop dd engine 2")
	s.ok("-C shop call shop.sell sku=tea n=1")
	s.ok("-C shop dd export -o ../upgraded.directory")
	f := must(dd.DecodeDirectoryFile(s.read("upgraded.directory")))
	n.directory = slices.Clip(f.Directory[len(f.Directory)-1:]) // the other copies lack the new engine
	n.genesis, n.state = f.Genesis, must(dd.DirectoryOf(f.Genesis, f.Directory, nil))
	s.inside("shop", func(l *ledger.Ledger) {
		b := must(l.History().Read(must(l.Resolve("main"))))
		n.header, format3Root = b.Header, hash(format3(headState(l)).content)
		n.tx = must(sqlcontract.FromLeaf(must(l.History().Leaves(b, objectstore.KindTransactionList))[0]))
		n.receipt = must(l.History().Leaves(b, objectstore.KindReceiptList))[0]
		n.changes = must(objectstore.EncodeList(must(l.History().Leaves(b, objectstore.KindChangeList))))
		_, descriptor, err := l.Store().Get(b.Branch)
		check(err)
		n.branch = descriptor
	})
	return n, format3Root
}

func signed(p sign.Purpose, ledger, id hash) []byte {
	return sealOf(must(sign.Sign(owner, p, ledger, id)))
}

// direct adds a directory block with one operation of the owner, which today's program cannot apply.
func (n *next) direct(kind dd.OperationKind, change any) {
	last, who := n.state.Block(), keys.Account(owner)
	op := must(wire.Marshal(dd.Operation{Version: 1, Ledger: last.Ledger, Kind: kind, Body: must(wire.Marshal(change)), Account: who, Salt: hash{1}, Created: last.Time, Base: last.ID}))
	b := must(wire.Marshal(dd.Header{Version: 1, Ledger: last.Ledger, Parent: last.ID, Number: last.Number + 1, Time: last.Time, Operations: [][]byte{op}, State: hash{1}, Producer: who}))
	n.header.Directory = objectstore.Sum(objectstore.KindDirectoryBlock, b)
	n.directory = append(n.directory, dd.SealedBlock{Data: b, Seal: must(wire.Marshal(map[int]any{
		1: signed(sign.PurposeDirectory, last.Ledger, n.header.Directory),
		2: [][]byte{signed(sign.PurposeDirectory, last.Ledger, objectstore.Sum(objectstore.KindDirectoryOp, op))},
	}))})
}

// by lets a key of P-256 make the sale.
func (n *next) by(t *testing.T, k passkey) {
	h := must(sqlcontract.DecodeHeader(n.tx.Data))
	h.Account, h.Owners = k.account, []objectstore.Account{h.Account}
	n.tx.Data = must(wire.Marshal(h))
	n.tx.Seal = sealOf(k.sign(t, h.Ledger, n.tx.ID()))
}

// stream returns the answer to a fetch, and the id of its block. All hashes in it are right, and the owner has signed it.
func (n next) stream() ([]byte, hash) {
	var receipt map[int]wire.Raw
	check(wire.Unmarshal(n.receipt.Data, &receipt))
	receipt[1] = must(wire.Marshal(n.tx.ID()))
	txs := []objectstore.Leaf{{Data: n.tx.Data, Beside: cbor(n.tx.Seal, n.tx.Blind, n.tx.Arguments)}}
	receipts := []objectstore.Leaf{{Data: must(wire.Marshal(receipt)), Beside: n.receipt.Beside}}
	n.header.Transactions.Root, n.header.Receipts.Root = objectstore.ListRoot(txs), objectstore.ListRoot(receipts)
	header := must(wire.Marshal(n.header))
	if n.encode != nil {
		header = n.encode(header)
	}
	id, out := objectstore.Sum(objectstore.KindBlock, header), frame(kindGenesis, n.genesis)
	for _, b := range n.directory {
		out = append(out, frame(kindDirectory, must(wire.Marshal(b)))...)
	}
	return slices.Concat(out,
		frame(kindHead, must(wire.Marshal(sync.Head{Name: "main", Descriptor: n.branch, Block: id, Blocks: 1}))),
		frame(kindBlock, must(wire.Marshal(sync.Block{Header: header, Seal: signed(sign.PurposeBlock, n.header.Ledger, id)}))),
		frame(kindList, []byte{byte(objectstore.KindTransactionList)}, must(objectstore.EncodeList(txs))),
		frame(kindList, []byte{byte(objectstore.KindReceiptList)}, must(objectstore.EncodeList(receipts))),
		frame(kindList, []byte{byte(objectstore.KindChangeList)}, n.changes),
		frame(kindEnd)), id
}

// serve serves the ledger shop until stop is called. post sends a body with the owner's key, and returns the answer.
func (s shell) serve() (c *sync.Client, post func(path string, body []byte) string, stop func()) {
	r := must(repo.Open(s.path("shop"), repo.Options{}))
	server := httptest.NewServer(sync.Handler(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return r.Node(owner), true }}))
	c = &sync.Client{Address: sync.Address{URL: server.URL + "/shop"}, Key: owner}
	return c, func(path string, body []byte) string {
			q := must(http.NewRequest(http.MethodPost, server.URL+path, bytes.NewReader(body)))
			q.Header.Set("Aergo-Lists", "packed")
			answer := must(c.Do(q))
			defer answer.Body.Close()
			return string(must(io.ReadAll(answer.Body)))
		}, func() {
			c.Close()
			server.Close()
			check(r.Close())
		}
}

// TestNewerBlocks brings each later form by a bundle, by a fetch and by a push.
func TestNewerBlocks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	today, root := sale(t)
	k, id := newPasskey(), today.header.Ledger
	s := unpack(t)
	var answer atomic.Pointer[[]byte]
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Aergo-Lists", "packed")
		if r.URL.Path == "/v1/session" {
			_, _ = w.Write(make([]byte, 32))
		} else {
			_, _ = w.Write(*answer.Load())
		}
	}))
	defer peer.Close()
	fetch := "-C shop fetch " + peer.URL + "/shop#" + id.String()

	try := func(name string, change func(*next)) {
		t.Run(name, func(t *testing.T) {
			s, n := shell{T: t, dir: s.dir}, today
			change(&n)
			stream, block := n.stream()
			s.write("new.bundle", append([]byte(bundleHead), stream...))
			s.tooOld("-C shop fetch ../new.bundle")
			answer.Store(&stream)
			s.tooOld(fetch)
			_, post, stop := s.serve()
			if got := post("/shop/v1/blocks", stream); !strings.Contains(got, fault.NewerFormat) || blames.MatchString(got) {
				t.Errorf("the answer to a push: %q", got)
			}
			stop()
			s.inside("shop", func(l *ledger.Ledger) {
				if _, _, err := l.Store().Get(block); !errors.Is(err, objectstore.ErrNotFound) {
					t.Errorf("the block was stored: %v", err)
				}
				if head := must(l.Resolve("main")); head.String() != string(s.read("shop.head")) {
					t.Errorf("main has moved to %s", head)
				}
			})
		})
	}
	try("a transaction signed by P-256", func(n *next) { n.by(t, k) })
	try("a transaction signed by a certified key", func(n *next) { n.tx.Seal = sealOf(certified(t, id, n.tx.ID())) })
	try("a transaction of version 3", func(n *next) {
		n.tx.Data = withVersion(3, n.tx.Data)
		n.tx.Seal = signed(sign.PurposeTransaction, id, n.tx.ID())
	})
	try("a header of version 2", func(n *next) { n.encode = version2 })
	try("an account changes to P-256", func(n *next) {
		n.direct(dd.KindKeys, dd.SetKeys{Account: keys.Account(owner), Descriptor: k.descriptor})
	})
	try("an account changes to the keys that a company certifies", func(n *next) {
		n.direct(dd.KindKeys, dd.SetKeys{Account: keys.Account(owner), Descriptor: cbor(4, []byte(owner.Public().(ed25519.PublicKey)), "alice@acme.example")})
	})
	try("a directory block of version 2", func(n *next) {
		n.direct(dd.KindEngine, dd.SetEngine{Engine: 3})
		n.directory[1].Data = version2(n.directory[1].Data)
	})
	try("a new operation of the directory", func(n *next) { n.direct(100, map[int]string{1: "new"}) })

	// Nothing was held against the peer: the same block in today's form is taken from it.
	stream, block := today.stream()
	answer.Store(&stream)
	s.ok(fetch)
	s.ok("-C shop log -n 1 --json", block.String())
	s.ok("-C shop call shop.sell sku=tea n=1")
	s.ok("-C shop grant writer --to " + string(k.account)) // today's program can name the account of a key of P-256

	// A later state format comes with a later engine. The directory's part of that is valid today, and is taken.
	s = unpack(t)
	try("state format 3", func(n *next) {
		for _, engine := range []uint64{3, 4} {
			op := must(dd.Propose(n.state, dd.SetEngine{Engine: engine}, n.header.Time, hash{byte(engine)}, nil, owner))
			b, after, err := n.state.Make(n.header.Time, []dd.SignedOperation{op}, nil, owner)
			check(err)
			n.state, n.directory, n.header.Directory, n.header.Engine = after, append(n.directory, b), after.Block().ID, engine
		}
		n.header.State, n.header.Extensions = root, wire.Extensions{2: {2}}
	})
	s.ok("-C shop "+items, stock)
	s.ok("-C shop verify")
	if _, out := s.run("-C shop call shop.sell sku=tea n=1"); !strings.Contains(out, "AG0560") {
		t.Errorf("a block after engine 4 came into force:\n%s", out)
	}
}

// TestNewerRequests: a producer that is too old signs no refusal, so the request can still run after his upgrade.
func TestNewerRequests(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	n, _ := sale(t)
	s, today := unpack(t), must(request.Of(n.tx))
	s.ok("-C shop dd engine 2")
	later := today
	later.Data = withVersion(3, today.Data)
	n.by(t, newPasskey())
	list := [][]byte{withVersion(3, must(today.Bytes())), must(later.Bytes()), must(must(request.Of(n.tx)).Bytes())}
	for _, data := range list {
		s.write("new.request", line("aergo-request-v1 ", data))
		// The status is 7 if the request can be read, and its transaction is refused.
		if status, out := s.run("-C shop submit ../new.request"); status < 6 || !asksForUpgrade(out) {
			t.Errorf("submit: status %d\n%s", status, out)
		}
	}
	c, post, stop := s.serve()
	defer stop()
	var verdicts []sync.Verdict
	check(c.Push(t.Context(), append(list, must(today.Bytes())), func(v sync.Verdict) error { verdicts = append(verdicts, v); return nil }))
	for i, v := range verdicts[:len(list)] {
		if !fault.Is(v.Err, fault.NewerFormat) || len(v.Refusal) > 0 {
			t.Errorf("request %d: %v, with a refusal of %d bytes", i, v.Err, len(v.Refusal))
		}
	}
	if v := verdicts[len(list)]; v.Err != nil || v.Block.IsZero() {
		t.Errorf("the request after them: %+v", v)
	}
	second := version2([]byte{0xa0})
	for path, body := range map[string][]byte{
		"/shop/v1/fetch": second,
		"/v1/session":    must(wire.Marshal(map[int]any{1: second, 2: sign.Signature{}})),
	} {
		if got := post(path, body); !strings.Contains(got, fault.NewerFormat) {
			t.Errorf("version 2 of %s: %q", path, got)
		}
	}
}

func TestNewerFiles(t *testing.T) {
	t.Parallel()
	s := unpack(t)
	s.write("new.bundle", bytes.Replace(s.read("shop.bundle"), []byte(bundleHead), []byte("aergo bundle 2\n"), 1))
	s.tooOld("clone new.bundle copy")
	s.write("new.directory", version2(s.read("shop.directory")))
	s.tooOld("-C shop dd verify ../new.directory")
	s.tooOld("-C shop proof verify ../row.proof --directory ../new.directory")
	s.write("new.promise", line("aergo-promise-v1 ", version2([]byte{0xa0})))
	s.tooOld("proof promise new.promise")

	g, _, err := dd.DecodeGenesis(must(dd.DecodeDirectoryFile(s.read("shop.directory"))).Genesis)
	check(err)
	g.StateFormat = 2
	s.write("new.bundle", slices.Concat([]byte(bundleHead), frame(kindGenesis, must(wire.Marshal(g))), frame(kindEnd)))
	s.tooOld("clone new.bundle copy")
}

// contents has the names and hashes of all files below a folder.
func (s shell) contents(dir string) (all string) {
	for _, e := range must(os.ReadDir(s.path(dir))) {
		if name := dir + "/" + e.Name(); e.IsDir() {
			all += s.contents(name)
		} else {
			all += fmt.Sprintf("%s %x\n", name, sha256.Sum256(s.read(name)))
		}
	}
	return all
}

func TestNewerFolder(t *testing.T) {
	t.Parallel()
	s := unpack(t)
	s.write("shop/.aergo/format", []byte("4\n"))
	before := s.contents("shop/.aergo/db")
	for _, line := range []string{"-C shop status", "-C shop verify", "-C shop call shop.sell sku=tea n=1", "-C shop gc", "init shop", "clone shop copy", "init other --origin shop"} {
		s.tooOld(line)
	}
	if s.contents("shop/.aergo/db") != before {
		t.Error("the folder was changed")
	}
}

// TestNewerBucket: a later version has written to the store. This one must not write over it, or mend it.
func TestNewerBucket(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, folder := range []string{"log", "base"} {
		s := unpack(t)
		s.ok("clone bucket old")
		s.ok("-C old store take")
		header := version2([]byte{0xa0})
		s.write(fmt.Sprintf("bucket/%s/%016x", folder, 1+len(must(os.ReadDir(s.path("bucket/log"))))),
			slices.Concat([]byte("aergo-store 1\n"), frame(0, make([]byte, 64))[1:], frame(0, header)[1:]))
		before := s.contents("bucket")
		s.tooOld("clone bucket new")
		if folder == "log" {
			s.ok("-C old "+items, "tea,475,3,")
			s.ok("-C old status", "made by a newer version")
			s.tooOld("-C old branch new")
			s.tooOld("-C old store take")
			s.tooOld("-C old store mend")
		}
		if s.contents("bucket") != before {
			t.Error("the bucket was changed")
		}
	}
}
