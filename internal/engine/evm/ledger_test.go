package evm_test

import (
	"bytes"
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/testing/evmtest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type args = map[string]any

// book is a ledger under test.
type book struct {
	*testing.T
	*repo.Repository
	key    crypto.Signer
	me     string
	branch string
	gas    uint64
	module string // for solidity; "" is the newest
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newBook(t *testing.T) *book {
	key := must(keys.New(nil))
	r := must(repo.Init(t.TempDir(), key, repo.Options{}))
	t.Cleanup(func() { _ = r.Close() })
	return &book{T: t, Repository: r, key: key, me: string(keys.Account(key)), branch: "main"}
}

// fork returns the same ledger on a new branch.
func (b book) fork(name string) *book {
	must(b.CreateBranch(name, b.branch, b.key, false))
	b.branch = name
	return &b
}

func (b *book) deploy(name, source string) {
	b.Helper()
	if _, err := b.Deploy(b.Context(), b.key, b.branch, name, source); err != nil {
		b.Fatal(err)
	}
}

func (b *book) try(action string, a args) (repo.Result, error) {
	contract, action, _ := strings.Cut(action, ".")
	return b.Call(b.Context(), b.key, repo.Call{Branch: b.branch, Contract: contract, Action: action, Args: a, GasLimit: b.gas})
}

// said is a receipt in short: its code and text, or its rows and events.
func said(r sqlcontract.Receipt) string {
	text := r.Code + " " + r.Text
	for _, row := range r.Rows {
		text += fmt.Sprint(row)
	}
	for _, e := range r.Events {
		text += fmt.Sprint(" ", e.Contract, ".", e.Name, e.Values)
	}
	return strings.TrimSpace(text)
}

// call runs a transaction, and compares its receipt. ME stands for the signer, and … for the rest of the text.
func (b *book) call(action string, a args, want string) repo.Result {
	b.Helper()
	res, err := b.try(action, a)
	if err != nil && res.Receipt.Code == "" { // a call that exceeds its gas limit is refused, and has no receipt
		if !fault.Is(err, want) {
			b.Fatalf("%s: %v", action, err)
		}
		return res
	}
	b.compare(action, said(res.Receipt), want)
	return res
}

// read is call without a transaction.
func (b *book) read(action string, a args, want string) {
	b.Helper()
	contract, name, _ := strings.Cut(action, ".")
	b.compare(action, said(b.receipt(contract, name, a)), want)
}

func (b *book) receipt(contract, action string, a args) sqlcontract.Receipt {
	b.Helper()
	r, err := b.CallReadOnly(b.Context(), b.branch, keys.Account(b.key), repo.Call{Contract: contract, Action: action, Args: a})
	if err != nil && r.Code == "" {
		b.Fatal(err)
	}
	return r
}

func (b *book) compare(what, got, want string) {
	b.Helper()
	got = strings.ReplaceAll(got, b.me, "ME")
	if begin, open := strings.CutSuffix(want, "…"); got != want && !(open && strings.HasPrefix(got, begin)) {
		b.Errorf("%s\n got %s\nwant %s", what, got, want)
	}
}

func (b *book) verify(skipped int) {
	b.Helper()
	if report, err := b.Verify(b.Context(), audit.Options{Full: true}); (err != nil) != (skipped > 0) || report.WithoutEVM != skipped {
		b.Fatalf("%d blocks skipped, not %d: %v", report.WithoutEVM, skipped, err)
	} else if f := fault.Shown(err); err != nil && (f == nil || f.ID != "AG0930" || !strings.Contains(f.Next, evmtest.Hash())) {
		b.Fatalf("the error does not name the module: %#v", f)
	}
}

func (b *book) refused(err error, code string) {
	b.Helper()
	if f := fault.Shown(err); f == nil || f.ID != code {
		b.Errorf("want %s, got %v", code, err)
	}
}

// A puppet is a contract whose functions do what their argument says.
const puppetJSON = `{"bytecode": "0x00", "abi": [
	{"type": "function", "name": "act", "inputs": [{"name": "script", "type": "bytes"}]},
	{"type": "function", "name": "tell", "inputs": [{"name": "script", "type": "bytes"}], "outputs": [{"type": "uint8"}]},
	{"type": "function", "name": "look", "stateMutability": "view", "inputs": [{"name": "script", "type": "bytes"}], "outputs": [{"type": "bytes"}]},
	{"type": "function", "name": "say", "inputs": [{"name": "script", "type": "bytes"}], "outputs": [{"type": "string"}]},
	{"type": "event", "name": "DidIt", "inputs": [{"name": "from", "type": "address", "indexed": true}]}]}`

const bank = `DIALECT 1;
CREATE TABLE paid (caller TEXT PRIMARY KEY, n INTEGER NOT NULL);
CREATE ACTION pay(:n INTEGER) PUBLIC RETURNS (n INTEGER) AS
BEGIN
  REQUIRE :n > 0 ELSE 'pay more';
  INSERT INTO paid VALUES (@caller, :n) ON CONFLICT DO UPDATE SET n = n + :n RETURNING n;
  EMIT paid(by => @caller);
END;
CREATE ACTION secret() PRIVATE AS BEGIN DELETE FROM paid; END;
`

func puppet(module string, uses ...string) string {
	a := must(evm.ReadArtifact([]byte(puppetJSON), "Puppet"))
	faces := map[string]*evm.Artifact{}
	for _, name := range uses {
		faces[name] = a
	}
	return must(evm.Source(a, module, nil, faces))
}

// withPuppet returns a ledger with the contracts bank and puppet.
func withPuppet(t *testing.T) *book { return addPuppet(newBook(t)) }

func addPuppet(b *book) *book {
	b.Setenv("AERGO_EVM", b.TempDir())
	b.deploy("bank", bank)
	b.deploy("puppet", puppet(must(evmtest.Install(evm.Dir())), "bank"))
	return b
}

func do(steps ...any) args { return args{"script": evmtest.Script(steps...)} }

func call(contract, action string, values ...any) []any {
	return append([]any{"call", contract, action, int64(0)}, values...)
}

func store(key, value string) []any { return call("", "evm_store", key, []byte(value)) }

func (b *book) stored(key, want string) {
	b.Helper()
	r := b.receipt("puppet", "look", do(call("", "evm_load", key), evmtest.Echo))
	got := ""
	if len(r.Rows) > 0 {
		got = string(r.Rows[0][0].([]byte))
	}
	b.compare(key, got, want)
}

func TestWhatAModuleMayAsk(t *testing.T) {
	b := withPuppet(t)
	b.deploy("other", bank)
	b.call("puppet.act", do(store("a", "1"), store("b", "2"), store("b", ""), call("", "emit_did_it", "x")), "puppet.did_it[x]")
	b.call("puppet.tell", do(call("bank", "pay", "7"), evmtest.Echo), "[7] bank.paid[puppet]")
	for name, want := range map[string]string{b.me: "[1]", "bank": "[1]", "bnak": "[0]", b.me[:20]: "[0]", "aergo_role": "[0]", "": "[0]"} {
		b.call("puppet.tell", do([]any{"knows", name}, evmtest.Echo), want)
	}
	const confused = "AG0410 the EVM stopped: it asked something…"
	for _, c := range []struct {
		step any
		want string
	}{
		{[]any{"fail", "no"}, "AG0410 no"},
		{[]any{"fail", "\x00"}, "AG0416"},
		{evmtest.Trap, "AG0410 the EVM stopped: it reached the instruction unreachable"},
		{evmtest.Loop, "AG0420"},
		{call("bank", "pay", int64(0)), "AG0410 pay more"},
		{call("bank", "pay", "9223372036854775808"), "AG0403 n"},
		{call("bank", "secret"), "AG0402 private"},
		{call("", "evm_construct"), "AG0402 constructor"},
		{call("", "none"), "AG0401 puppet.none"},
		{[]any{"call", "bank", "pay", int64(1), int64(5)}, "AG0402 readonly"},
		{call("other", "pay", int64(5)), confused}, // no USE
		{[]any{"call", []byte{}, "act", int64(0)}, confused},
		{[]any{"call"}, confused},
		{[]any{"occupant", []byte{1}, ""}, confused},
		{[]any{[]byte("request")}, confused},
		{[]any{}, confused},
		{[]any{"return", "text"}, "AG0416 result"},
		{[]any{"return", int64(1), int64(2)}, "AG0403 puppet.tell RETURNS"},
	} {
		b.gas = 20_000
		b.call("puppet.tell", do(store("a", "spoiled"), call("bank", "pay", int64(1)), c.step), c.want)
	}
	b.read("puppet.look", do(store("a", "spoiled")), "AG0402 readonly")
	b.stored("a", "1")
	b.stored("b", "")
	b.call("puppet.tell", do(call("bank", "pay", int64(1)), evmtest.Echo), "[8] bank.paid[puppet]")
	b.verify(0)
}

func TestNoContractIsEnteredTwice(t *testing.T) {
	b := withPuppet(t)
	b.deploy("bank", strings.Replace(bank, "\n", "\nUSE puppet AS p;\nCREATE ACTION back(:script BLOB) PUBLIC AS BEGIN CALL p.act(:script); END;\n", 1))
	b.call("bank.back", do(store("a", "1")), "")
	b.call("puppet.act", do(call("bank", "back", evmtest.Script())), "AG0404 puppet")
	b.call("bank.back", do(call("bank", "pay", int64(1))), "AG0404 bank")
	b.stored("a", "1")
}

// Both branches spend the same balance, and leave the same value in its slot.
func TestMergeByCellDoesNotMixStorage(t *testing.T) {
	b := withPuppet(t)
	b.call("puppet.act", do(store("ann", "100")), "")
	eu, us := b.fork("eu"), b.fork("us")
	eu.call("puppet.act", do(store("ann", "40"), store("bob", "60")), "")
	us.call("puppet.act", do(store("ann", "40"), store("cid", "60")), "")
	b.call("bank.pay", args{"n": 1}, "[1]…")
	if _, err := b.Merge(t.Context(), b.key, "eu", repo.MergeOptions{Consistent: true}); err != nil {
		t.Fatal("only one side has changed the storage:", err)
	}
	b.stored("bob", "60")
	_, err := b.Merge(t.Context(), b.key, "us", repo.MergeOptions{Consistent: true})
	b.refused(err, "AG0713")
	b.stored("cid", "")
	b.verify(0)
}

func TestBytecodeStays(t *testing.T) {
	b := withPuppet(t)
	source := puppet(evmtest.Hash(), "bank")
	for name, changed := range map[string]string{"puppet": strings.Replace(source, "x'00'", "x'0100'", 1), "bank": strings.Replace(bank, "\n", "\nLANGUAGE EVM '"+evmtest.Hash()+"' AS '';\nCREATE ACTION c() CONSTRUCTOR AS BEGIN EVM (x'00'); END;\n", 1)} {
		b.refused(must(b.Plan(t.Context(), "", name, changed)).Forbidden(), "AG0308")
		if _, err := b.Deploy(t.Context(), b.key, "", name, changed); err == nil {
			t.Errorf("%s shows other bytecode than it runs", name)
		}
	}
}

func TestLanguageEVMStays(t *testing.T) {
	b := withPuppet(t)
	for name, changed := range map[string]string{
		"puppet": "DIALECT 1; CREATE TABLE storage (key TEXT PRIMARY KEY, value BLOB NOT NULL);",
		"bank":   strings.Replace(bank, "\n", "\nLANGUAGE EVM '"+evmtest.Hash()+"' AS '';\n", 1),
	} {
		b.refused(must(b.Plan(t.Context(), "", name, changed)).Forbidden(), "AG0308")
		if _, err := b.Deploy(t.Context(), b.key, "", name, changed); err == nil {
			t.Errorf("%s has changed its language", name)
		}
	}
}

func TestOnlyKnownModulesCount(t *testing.T) {
	if built := strings.TrimSpace(string(must(os.ReadFile("../../../evm/SHA256")))); built != evm.Known[0] {
		t.Errorf("evm.Known must begin with %s", built)
	}
	b, other := withPuppet(t), strings.Repeat("0", 64)
	if err := os.WriteFile(filepath.Join(evm.Dir(), other+".wasm"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	b.compare("the default", must(evm.Default()), evmtest.Hash())
	_, err := b.Deploy(t.Context(), b.key, "", "second", puppet(other))
	b.refused(err, "AG0301")
}

// The owner gives up his rights, and tries to use them on a branch from before.
func TestTheOwnerCanGiveUpTheStorage(t *testing.T) {
	const forge = "INSERT INTO puppet.storage VALUES ('a', x'01')"
	b := withPuppet(t)
	b.fork("before")
	b.deploy("puppet", puppet(evmtest.Hash(), "bank")+"OWNER MAY NOT (DEPLOY, WRITE);\n")
	_, err := b.Exec(t.Context(), b.key, "", forge)
	b.refused(err, "AG0402")
	must(b.Exec(t.Context(), b.key, "before", forge))
	_, err = b.Merge(t.Context(), b.key, "before", repo.MergeOptions{Consistent: true})
	b.refused(err, "AG0713")
	_, err = b.Merge(t.Context(), b.key, "before", repo.MergeOptions{})
	b.refused(err, "AG0752")
	b.stored("a", "")
}

func TestAMissingModuleIsNoVerdict(t *testing.T) {
	b := withPuppet(t)
	eu := b.fork("eu")
	eu.call("puppet.act", do(store("a", "1")), "")
	b.call("bank.pay", args{"n": 1}, "[1]…")
	installed := evm.Dir()

	t.Setenv("AERGO_EVM", t.TempDir())
	head := must(b.Ledger().Branch("main")).Head
	_, err := b.try("puppet.act", do())
	b.refused(err, "AG0446")
	for _, source := range []string{puppet(evmtest.Hash()), "DIALECT 1; LANGUAGE EVM '" + evmtest.Hash() + "' AS ''; CREATE ACTION a() PUBLIC AS BEGIN EVM (x'00'); END;"} {
		_, err = b.Deploy(t.Context(), b.key, "", "second", source)
		b.refused(err, "AG0446")
	}
	_, err = b.Merge(t.Context(), b.key, "eu", repo.MergeOptions{})
	b.refused(err, "AG0930")
	_, err = b.CherryPick(t.Context(), b.key, "eu", repo.PickOptions{})
	b.refused(err, "AG0930")
	if must(b.Ledger().Branch("main")).Head != head {
		t.Error("a block records that this machine lacks the module")
	}
	b.verify(2)
	// So do producers check a block before they vote for it.
	tree := must(b.Ledger().TreeIn(b.Ledger().Parts()[0], sqlcontract.EmptyState()))
	defer tree.Close()
	_, stopped := audit.Execute(t.Context(), b.Ledger(), tree, []objectstore.Hash{must(b.Ledger().Branch("eu")).Head})
	b.refused(stopped, "AG0930")

	// A call that is refused halfway leaves nothing, and the other calls go on. It has cost work, so it ends the turn of its signer.
	b.deploy("shop", "DIALECT 1; USE bank AS b; USE puppet AS p; CREATE ACTION buy() PUBLIC AS BEGIN CALL b.pay(100); CALL p.act(x'00'); END;")
	var codes []string
	var blocks []objectstore.Hash
	w := must(b.NewWriter(b.key, "", 10, func(_ int, res repo.Result, err error) {
		if f := fault.Shown(err); f != nil {
			res.Receipt.Code = f.ID
		}
		codes, blocks = append(codes, said(res.Receipt)), append(blocks, res.Block)
	}))
	for i, c := range []repo.Call{{Contract: "bank", Action: "pay", Args: args{"n": 1}}, {Contract: "shop", Action: "buy"}, {Contract: "bank", Action: "pay", Args: args{"n": 1}}} {
		if err := w.Add(t.Context(), i, c); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.compare("three calls", strings.Join(codes, ", "), "[2] bank.paid[ME], AG0446, [3] bank.paid[ME]")
	if blocks[0] == blocks[2] {
		t.Error("the block went on after the refused call")
	}

	// A file with the right name and other bytes does not count.
	path := filepath.Join(evm.Dir(), evmtest.Hash()+".wasm")
	code := must(os.ReadFile(filepath.Join(installed, filepath.Base(path))))
	if err := os.WriteFile(path, bytes.Replace(code, []byte("retur"), []byte("retux"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	b.verify(2)

	must(evmtest.Install(evm.Dir()))
	b.call("shop.buy", nil, "bank.paid[shop]")
	if m := must(b.Merge(t.Context(), b.key, "eu", repo.MergeOptions{})); m.Included != 1 {
		t.Errorf("%d calls included", m.Included)
	}
	b.verify(0)
}

func whoIsAt(a evm.Address) args { return do([]any{"occupant", a[:], ""}, evmtest.Echo) }

// The calls of the block have disjoint footprints, so a verifier would execute them side by side.
func TestTheOccupantMayBeFromTheSameBlock(t *testing.T) {
	b, child := withPuppet(t), evm.Address{7}
	b.deploy("factory", puppet(evmtest.Hash()))
	var got []string
	blocks := map[objectstore.Hash]bool{}
	w := must(b.NewWriter(b.key, "", 10, func(_ int, res repo.Result, _ error) { got, blocks[res.Block] = append(got, said(res.Receipt)), true }))
	for i, c := range []repo.Call{
		{Contract: "bank", Action: "pay", Args: args{"n": 1}},
		{Contract: "factory", Action: "act", Args: do(store(child.String()+"/account", "1"))},
		{Contract: "puppet", Action: "say", Args: whoIsAt(child)},
		{Contract: "puppet", Action: "say", Args: whoIsAt(evm.AddressOf("bank"))},
	} {
		if err := w.Add(t.Context(), i, c); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil || len(blocks) != 1 {
		t.Fatalf("%d blocks: %v", len(blocks), err)
	}
	b.compare("the occupants", strings.Join(got[2:], " "), "[factory] [bank]")
	b.verify(0)
}

func TestACallDependsOnTheActionsThatSolidityMayCall(t *testing.T) {
	b := withPuppet(t)
	b.deploy("puppet", strings.Replace(puppet(evmtest.Hash(), "bank"), " bank.act ", " bank.pay ", 1))
	b.fork("eu").call("puppet.act", do(call("bank", "pay", int64(5))), "bank.paid[puppet]")
	b.deploy("bank", strings.Replace(bank, "(@caller, :n)", "(@caller, 100 * :n)", 1))
	b.merged("eu", 0, 1)
	b.verify(0)
}
