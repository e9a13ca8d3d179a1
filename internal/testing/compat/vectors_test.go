package compat_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// golden compares a value with its file in testdata/vectors.
func golden(t *testing.T, name string, v any) {
	t.Helper()
	file, got := stored("vectors/"+name), append(must(json.MarshalIndent(v, "", "  ")), '\n')
	if !bytes.Equal(got, must(os.ReadFile(file))) {
		t.Errorf("%s is frozen, but the code makes:\n%s", name, got)
	}
}

func TestFileVectors(t *testing.T) {
	type file struct {
		Size int    `json:"size"`
		Name string `json:"name"`
		List string `json:"list,omitempty"`
	}
	var data []byte
	for sum := sha256.Sum256(nil); len(data) < 6<<20; sum = sha256.Sum256(sum[:]) {
		data = append(data, sum[:]...)
	}
	db := must(objectstore.Open(t.TempDir(), objectstore.Options{}))
	defer db.Close()
	store := files.New(t.TempDir(), nil, db, nil)
	var all []file
	for _, size := range []int{0, 1000, 256 << 10, 6 << 20} {
		w := store.NewWriter()
		f := must(w.Write(bytes.NewReader(data[:size])))
		check(w.Flush())
		v := file{Size: size, Name: f.Name.String()}
		if kind, list, err := store.Get(f.Name); err != nil || kind != objectstore.KindChunk {
			check(err)
			v.List = hex.EncodeToString(list)
		}
		all = append(all, v)
	}
	golden(t, "files.json", map[string]any{"files": all,
		"about": "docs/formats/files.md. Each file is the first bytes of h1 || h2 || ..., where h1 = SHA-256 of nothing, and each h the SHA-256 of the one before."})
}

func TestPromiseVectors(t *testing.T) {
	s := unpack(t)
	var data []byte
	s.inside("shop", func(l *ledger.Ledger) {
		b := must(l.History().Read(must(l.Resolve("main~2"))))
		list := func(kind objectstore.Kind, of branch.List) []objectstore.Leaf {
			return must(branch.ReadList(l.Store(), kind, of))
		}
		data = must(proof.MakePromises(proof.Word{Boot: [16]byte{1}, Number: 1, Time: b.Time}, b,
			list(objectstore.KindTransactionList, b.Transactions), list(objectstore.KindReceiptList, b.Receipts), owner))[0]
	})
	p := must(proof.ReadPromise(data))
	golden(t, "promise.json", map[string]any{
		"about":   "docs/formats/promise.md. A promise about a block of the ledger shop in testdata/ledgers-1.0.zip.",
		"promise": hex.EncodeToString(data), "ledger": p.Ledger.String(), "block": p.Block.String(), "transaction": p.Transaction.String(), "by": p.By, "gas": p.Receipt.Gas,
	})
}

// TestSolidityStorageVectors runs a contract whose constructor sets slot 2 to 42, and whose only function sets a slot.
func TestSolidityStorageVectors(t *testing.T) {
	if os.Getenv("AERGO_SOLIDITY") == "" {
		t.Skip("it needs the EVM module: make evm")
	}
	const artifact = `{"abi":[{"type":"function","name":"put","stateMutability":"nonpayable","outputs":[],` +
		`"inputs":[{"name":"slot","type":"uint256"},{"name":"word","type":"uint256"}]}],"bin":"602a60025567602435600435550060005260086018f3"}`
	calls := []string{"slots.put slot=256 word=65536", "slots.put slot=7 word=1", "slots.put slot=7 word=0"}
	s := newShell(t)
	s.write("slots.json", []byte(artifact))
	s.ok("init")
	s.ok("deploy slots.json --yes")
	for _, call := range calls {
		s.ok("call " + call)
	}
	golden(t, "evm.json", map[string]any{
		"about":    "docs/formats/evm.md. The table storage after the account in its name row has deployed the artifact as slots, and made the calls.",
		"artifact": json.RawMessage(artifact), "calls": calls,
		"storage": strings.Fields(s.ok("query SELECT~key,lower(hex(value))~AS~value~FROM~slots.storage~ORDER~BY~key --format csv")),
	})
}
