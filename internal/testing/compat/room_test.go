package compat_test

// This file builds the forms that docs/formats/later.md plans, from the ledger of the first release. They are
// trials, and no promise: a later version may choose other bytes behind the same numbers.

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/btcsuite/btcd/btcutil/bech32"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

type hash = objectstore.Hash

func sum(tag byte, parts ...[]byte) []byte {
	h := sha256.Sum256(append([]byte{tag}, slices.Concat(parts...)...))
	return h[:]
}

func cbor(v ...any) []byte { return must(wire.Marshal(v)) }

func sealOf(s sign.Signature) []byte { return must(sign.Seal{Signatures: []sign.Signature{s}}.Bytes()) }

// passkey is a key of P-256. Its descriptor is that of every single key, so its account has the kind 1.
type passkey struct {
	*ecdsa.PrivateKey
	point, descriptor []byte
	account           objectstore.Account
}

func newPasskey() passkey {
	k := passkey{PrivateKey: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
	xy := must(k.PublicKey.Bytes())
	k.point = append([]byte{2 | xy[64]&1}, xy[1:33]...)
	k.descriptor = cbor(1, k.point)
	k.account = objectstore.Account(must(bech32.EncodeM("ag", must(bech32.ConvertBits(append([]byte{1}, sum(0x60, k.descriptor)...), 8, 5, true)))))
	return k
}

// sign signs by scheme 3, and verifies the signature as a later version would: from the seal that today's code reads.
func (k passkey) sign(t *testing.T, ledger, tx hash) sign.Signature {
	digest := sha256.Sum256(sign.Message(sign.PurposeTransaction, ledger, tx))
	s := must(sign.ParseSeal(sealOf(sign.Signature{Scheme: 3, Key: k.point, Bytes: must(ecdsa.SignASN1(rand.Reader, k.PrivateKey, digest[:]))}))).Signatures[0]
	x, y := elliptic.UnmarshalCompressed(elliptic.P256(), s.Key)
	key := must(ecdsa.ParseUncompressedPublicKey(elliptic.P256(), slices.Concat([]byte{4}, x.FillBytes(make([]byte, 32)), y.FillBytes(make([]byte, 32)))))
	if !ecdsa.VerifyASN1(key, digest[:], s.Bytes) {
		t.Fatal("the signature of P-256 does not fit into a seal")
	}
	return s
}

// certified signs for the owner by scheme 4: with a key for one day, which the owner's key has certified.
func certified(t *testing.T, ledger, tx hash) sign.Signature {
	day, message := ledgertest.Key("a day"), sign.Message(sign.PurposeTransaction, ledger, tx)
	terms := cbor([]byte(day.Public().(ed25519.PublicKey)), written.UnixMilli(), written.AddDate(0, 0, 1).UnixMilli())
	certificate := sign.Message("certificate", ledger, sha256.Sum256(terms))
	s := must(sign.ParseSeal(sealOf(sign.Signature{Scheme: 4, Key: owner.Public().(ed25519.PublicKey),
		Bytes: must(wire.Marshal([][]byte{terms, ed25519.Sign(owner, certificate), ed25519.Sign(day, message)}))}))).Signatures[0]
	var parts [][]byte
	var said []any
	check(wire.Unmarshal(s.Bytes, &parts))
	check(wire.Unmarshal(parts[0], &said))
	if sign.AccountOf(must(sign.KeyDescriptor(s.Key))) != string(keys.Account(owner)) ||
		!ed25519.Verify(s.Key, certificate, parts[1]) || !ed25519.Verify(said[0].([]byte), message, parts[2]) {
		t.Fatal("the certificate does not fit into a seal")
	}
	return s
}

// entry is a row or a node in a state map of format 3. Its hash covers a salted hash of its key, a hash for each column,
// and the sum of the stock below it.
type entry struct {
	hidden, content []byte
	total           uint64
	key             []byte   // of a row
	cells           [][]byte // of a row: salt and value of each column
	below           []entry
}

func (e entry) hash() []byte {
	return sum(0x15, e.hidden, e.content, binary.BigEndian.AppendUint64(nil, e.total))
}

func nodeID(entries [][]byte) []byte { return sum(0x10, append([][]byte{{3}}, entries...)...) }

// format3 puts the rows of a state of format 1 into a map of format 3, with four entries in a node.
func format3(m *prolly.Map) entry {
	var level []entry
	c, item := m.Cursor(), must(wire.AppendKey(nil, "shop", "item"))
	for ok := must(c.Seek([]byte{0}, nil)); ok; ok = must(c.Next()) {
		e := entry{key: bytes.Clone(c.Key()), hidden: sum(0x16, salt(c.Key(), -1), c.Key())}
		row := must(wire.DecodeRow(must(c.Value())))
		var columns [][]byte
		for i, cell := range row {
			e.cells = append(e.cells, append(salt(e.key, i), cbor(cell)...))
			columns = append(columns, sum(0x17, e.cells[i]))
		}
		if e.content = sum(0x18, columns...); bytes.HasPrefix(e.key, item) {
			e.total = uint64(row[1].(int64))
		}
		level = append(level, e)
	}
	for len(level) > 1 {
		var above []entry
		for below := range slices.Chunk(level, 4) {
			n := entry{hidden: make([]byte, 32), below: below}
			var hashes [][]byte
			for _, e := range below {
				hashes, n.total = append(hashes, e.hash()), n.total+e.total
			}
			n.content = nodeID(hashes)
			above = append(above, n)
		}
		level = above
	}
	return level[0]
}

// salt follows from a secret that all readers of the ledger have, and that no proof shows.
func salt(key []byte, column int) []byte {
	return sum(0x19, []byte("the readers' secret"), cbor(key, column))
}

// step is a node in a path of format 3: the place of the way, and [hidden key, content, sum] of each entry.
type step struct {
	_       struct{} `cbor:",toarray"`
	At      int
	Hidden  [][]byte
	Content [][]byte
	Total   []uint64
}

func (e entry) path(key []byte) (row *entry, path []step) {
	if bytes.Equal(e.key, key) {
		return &e, nil
	}
	var s step
	for i, b := range e.below {
		s.Hidden, s.Content, s.Total = append(s.Hidden, b.hidden), append(s.Content, b.content), append(s.Total, b.total)
		if found, p := b.path(key); found != nil {
			row, path, s.At = found, p, i
		}
	}
	return row, append(path, s)
}

func headState(l *ledger.Ledger) *prolly.Map {
	return prolly.Load(l.Nodes(), must(l.History().Read(must(l.Resolve("main")))).State)
}

// TestRoomInTheStateMap proves the price of one row, and the sum of the stock. The proof shows no other key, and no other column but
// the stock, which has the sums.
func TestRoomInTheStateMap(t *testing.T) {
	t.Parallel()
	var root entry
	unpack(t).inside("shop", func(l *ledger.Ledger) { root = format3(headState(l)) })
	tea := must(wire.AppendKey(nil, "shop", "item", "tea"))
	row, path := root.path(tea)
	others := [][]byte{sum(0x17, row.cells[1]), sum(0x17, row.cells[2])}
	file := cbor(tea, salt(tea, -1), row.cells[0], others, path)
	if bytes.Contains(file, []byte("mint")) || bytes.Contains(file, row.cells[1][:32]) || bytes.Contains(file, row.cells[2][:32]) {
		t.Error("the proof shows a neighbouring key, or the salt of another column")
	}
	verify := func(price int64) (id []byte, total uint64) {
		e := entry{hidden: sum(0x16, salt(tea, -1), tea), total: path[0].Total[path[0].At]}
		e.content = sum(0x18, sum(0x17, row.cells[0][:32], cbor(price)), others[0], others[1])
		for _, s := range path {
			var hashes [][]byte
			total = 0
			for i := range s.Total {
				beside := entry{hidden: s.Hidden[i], content: s.Content[i], total: s.Total[i]}
				if i == s.At {
					beside = e
				}
				hashes, total = append(hashes, beside.hash()), total+beside.total
			}
			e = entry{hidden: make([]byte, 32), content: nodeID(hashes), total: total}
		}
		return e.content, total
	}
	if id, total := verify(475); !bytes.Equal(id, root.content) || total != 43+5 {
		t.Errorf("the true price leads to %x, with a stock of %d", id, total)
	}
	if id, _ := verify(474); bytes.Equal(id, root.content) {
		t.Error("a false price leads to the root")
	}
	node := append([]byte{3}, cbor(path[0])...) // a stored node begins with its format
	if _, err := prolly.NodeHash(objectstore.KindLeaf, node); !fault.Is(err, fault.NewerFormat) {
		t.Errorf("today's reader says of a node of format 3: %v", err)
	}
}

// TestRoomForShortProofs proves who produces main by a few directory blocks and paths under their roots, which every ledger of
// version 1 has. The checker believes the directory's producer, whom the genesis names, until an admin appoints another one.
func TestRoomForShortProofs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpack(t)
	s.ok("-C shop identity add ann ann")
	s.ok("-C shop grant admin --to ann")
	s.ok("-C shop dd producer ann --key ann")
	s.ok("-C shop tag later --key ann")
	s.ok("-C shop proof row shop.item tea -o ../later.proof")
	var whole proof.ProofFile
	check(wire.Unmarshal(s.read("later.proof"), &whole))
	n := len(whole.Directory)
	chain := whole.Directory[n-3:] // the block before the change, the change, and the newest block
	before, change, last := must(dd.DecodeBlock(chain[0].Data)), must(dd.DecodeBlock(chain[1].Data)), must(dd.DecodeBlock(chain[2].Data))
	op, what, err := dd.DecodeOperation(change.Operations[0])
	check(err)
	statement := must(dd.DecodeStatement(whole.Statement))
	facts := []struct {
		under hash
		key   []byte
	}{
		{under: before.State, key: must(wire.AppendKey(nil, "role", "admin", "*", string(op.Account)))},
		{under: before.State, key: must(wire.AppendKey(nil, "ledger"))},
		{under: last.State, key: must(wire.AppendKey(nil, "branch", statement.Branch[:]))},
	}
	var paths [][]byte
	s.inside("shop", func(l *ledger.Ledger) {
		for _, f := range facts {
			paths = append(paths, must(must(prolly.Load(prolly.Shared(l.Store()), f.under).Prove(f.key)).Encode()))
		}
	})
	var fields map[int]wire.Raw
	check(wire.Unmarshal(s.read("later.proof"), &fields))
	fields[1], fields[3], fields[12] = wire.Raw{3}, must(wire.Marshal(chain)), must(wire.Marshal(paths))
	short := must(wire.Marshal(fields))
	if len(short) >= len(s.read("later.proof")) || bytes.Contains(short, []byte("board")) || !bytes.Contains(s.read("later.proof"), []byte("board")) {
		t.Error("the short proof is not shorter, or shows a name of the directory")
	}

	// The checker has only the short proof.
	g, id, err := dd.DecodeGenesis(whole.Genesis)
	check(err)
	type seals struct {
		Producer   []byte   `cbor:"1,keyasint"`
		Operations [][]byte `cbor:"2,keyasint"`
	}
	var sealed [3]seals
	for i := range chain {
		check(wire.Unmarshal(chain[i].Seal, &sealed[i]))
	}
	signed := func(seal []byte, by objectstore.Account, p sign.Purpose, what hash) {
		check(must(sign.ParseSeal(seal)).Check(string(by), p, id, what))
	}
	fact := func(i int, record any) {
		data, present, err := must(prolly.DecodeProof(paths[i])).Verify(facts[i].under, facts[i].key)
		if check(err); !present {
			t.Fatalf("the directory has no record %q", facts[i].key)
		}
		check(wire.Unmarshal(data, record))
	}
	var admin, settings map[int]any
	var main dd.Branch
	signed(sealed[0].Producer, g.Producer, sign.PurposeDirectory, before.ID)
	fact(0, &admin)
	fact(1, &settings)
	signed(sealed[1].Operations[0], op.Account, sign.PurposeDirectory, objectstore.Sum(objectstore.KindDirectoryOp, change.Operations[0]))
	next := what.(dd.SetProducer).Account
	if op.Base != before.ID || fmt.Sprint(settings[4]) != "1" || next == g.Producer {
		t.Errorf("the change to %s has another base, or needs %v admins", next, settings[4])
	}
	signed(sealed[2].Producer, next, sign.PurposeDirectory, last.ID)
	fact(2, &main)
	signed(whole.Seal, main.Producer, sign.PurposeHead, objectstore.Sum(objectstore.KindHeadStatement, whole.Statement))
	if main.Name != "main" || statement.Directory != last.ID || id.String() != string(s.read("shop.id")) {
		t.Errorf("the short proof is about branch %s of ledger %s", main.Name, id)
	}

	s.write("short.proof", short)
	s.tooOld("-C shop proof verify ../short.proof")
}
