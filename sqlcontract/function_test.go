package sqlcontract

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const postSource = `DIALECT 1;
CREATE FUNCTION fare(:kg INTEGER, :km INTEGER) RETURNS INTEGER LANGUAGE WASM AS 'sample.wasm';
CREATE FUNCTION joined(:a TEXT, :b TEXT) RETURNS TEXT LANGUAGE WASM AS 'sample.wasm';
CREATE FUNCTION front(:n INTEGER) RETURNS TEXT LANGUAGE WASM AS 'sample.wasm';
CREATE FUNCTION ratio(:a INTEGER, :b INTEGER) RETURNS INTEGER LANGUAGE WASM AS 'sample.wasm';
CREATE FUNCTION spin(:n INTEGER) RETURNS INTEGER LANGUAGE WASM AS 'sample.wasm';
CREATE TABLE parcel (id TEXT PRIMARY KEY, price INTEGER NOT NULL);
CREATE ACTION send(:id TEXT, :kg INTEGER) PUBLIC AS
BEGIN
  INSERT INTO parcel VALUES (:id, 0);
  UPDATE parcel SET price = fare(:kg, 100) WHERE id = :id;
END;
CREATE ACTION quote(:kg INTEGER) PUBLIC READONLY RETURNS (price INTEGER) AS BEGIN RETURN fare(:kg, 100); END;
CREATE ACTION work(:n INTEGER) PUBLIC AS BEGIN UPDATE parcel SET price = price + spin(:n); END;
`

// sampleModule returns the module of package function's tests, made longer by a custom section.
func sampleModule(t *testing.T, padding int) []byte {
	code, err := os.ReadFile("../internal/engine/function/testdata/sample.wasm")
	if err != nil {
		t.Fatal(err)
	}
	n := padding + 1
	code = append(code, 0, byte(n)|0x80, byte(n>>7)|0x80, byte(n>>14)|0x80, byte(n>>21))
	return append(code, make([]byte, n)...)
}

// pinned returns a source with the hashes of a module, and the arguments that carry the module.
func pinned(t *testing.T, source string, code []byte) (string, args) {
	t.Helper()
	source, modules, err := PinModules("post", source, func(string) ([]byte, error) { return code, nil })
	if err != nil {
		t.Fatal(err)
	}
	a := args{}
	modules.AddTo(a)
	return source, a
}

func TestFunctionsInActions(t *testing.T) {
	w := newWorld(t, t.TempDir())
	source, modules := pinned(t, postSource, sampleModule(t, 0))
	w.good(w.deployTx("owner", "post", source, modules))

	send := func(id string, kg int64) VerifiedTransaction {
		return w.tx("bob", "post.send", args{"id": id, "kg": kg})
	}
	endless := w.request("bob", "post", "work", args{"n": int64(-1)})
	endless.GasLimit = 5000
	var got []string
	for _, r := range w.block(send("a", 12), send("b", 1001), w.sign("bob", endless), send("c", 1)) {
		got = append(got, fmt.Sprint(r.Code, " ", r.Text, " ", r.Changed))
	}
	if want := []string{"  1", "AG0410 too heavy 0", "AG0420  0", "  1"}; !reflect.DeepEqual(got, want) {
		t.Errorf("%q", got)
	}
	if r, err := w.tree.CallReadOnly(ReadCall{Contract: "post", Action: "quote", Args: args{"kg": int64(12)}}); err != nil || fmt.Sprint(r.Rows) != "[[620]]" {
		t.Errorf("%+v, %v", r, err)
	}

	for statement, want := range map[string]string{
		"SELECT sum(price) FROM parcel WHERE fare(price, 1) > 555":              "[[620]]",
		"SELECT joined('Köln', ''), joined('', ''), front(9)":                   "[[Köln  too heavy]]",
		"SELECT fare(NULL, 1), front(-1)":                                       "[[<nil> <nil>]]",
		"SELECT length(joined(hex(zeroblob(9000)), 'x'))":                       "[[18001]]", // runs again at higher tiers
		"SELECT CASE WHEN count(*) = 2 THEN 1 ELSE ratio(1, 0) END FROM parcel": "[[1]]",
		"SELECT ratio(1, 0)":                         "AG0425 ratio: it divided by zero",
		"SELECT front(70000)":                        "AG0425 front: its result has 70000 bytes; the most is 65536",
		"SELECT front(10)":                           "AG0416 front()",
		"SELECT fare('12', 1)":                       "AG0416 fare(:kg)",
		"SELECT fare(NULL, 9223372036854775807 + 1)": "AG0416 fare(:km)",
	} {
		r := w.block(w.tx("owner", "post."+statement+";", nil))[0]
		if got := strings.TrimPrefix(r.Code+" "+r.Text+strings.TrimPrefix(fmt.Sprint(r.Rows), "[]"), " "); got != want {
			t.Errorf("%s: %s, want %s", statement, got, want)
		}
	}
	w.replay("", func(int) bool { return true })
}

// TestGasOfFunctions finds the smallest limit with which a call succeeds: it is the gas of the receipt.
func TestGasOfFunctions(t *testing.T) {
	w := newWorld(t, "")
	source, modules := pinned(t, postSource, sampleModule(t, 0))
	w.good(w.deployTx("owner", "post", source, modules))
	w.good(w.tx("bob", "post.send", args{"id": "a", "kg": int64(1)}))
	work := func(n int64, limit uint64) Receipt {
		q := w.request("bob", "post", "work", args{"n": n})
		q.GasLimit = limit
		return w.block(w.sign("bob", q))[0]
	}
	short, long := work(100_000, 0), work(100_000+1024*100, 0)
	if long.Gas-short.Gas != 800 { // a round of the loop has 7 instructions and a join
		t.Errorf("%d and %d gas", short.Gas, long.Gas)
	}
	if exact, less := work(100_000, short.Gas), work(100_000, short.Gas-1); exact.Status != StatusOK || less.Code != "AG0420" || less.Gas != short.Gas-1 {
		t.Errorf("%+v\n%+v", exact, less)
	}

	// A producer's timeout ends a function, too.
	q := w.request("bob", "post", "work", args{"n": int64(-1)})
	q.GasLimit = MaxGas
	tx := w.sign("bob", q)
	s := w.begin(w.tree)
	defer s.Rollback()
	s.SetTimeout(20 * time.Millisecond)
	if _, err := s.Run(tx); !fault.Is(err, "AG0439") {
		t.Errorf("an endless function: %v", err)
	}
}

func TestDeploysOfModules(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, t.TempDir())
	large := sampleModule(t, 2<<20)
	source, modules := pinned(t, postSource, large)
	_, other := pinned(t, postSource, sampleModule(t, 1))
	w.bad(w.deployTx("owner", "post", postSource, nil), "AG0426", "fare")
	w.bad(w.deployTx("owner", "post", source, nil), "AG0426", "fare")
	for name := range other {
		w.bad(w.deployTx("owner", "post", source, other), "AG0403", name)
	}
	for name := range modules {
		w.bad(w.deployTx("owner", "post", source, args{name: []byte("other bytes")}), "AG0403", name)
	}
	junk, given := pinned(t, postSource, []byte("junk"))
	w.bad(w.deployTx("owner", "post", junk, given), "AG0426", "fare")
	w.bad(w.deployTx("owner", "post", strings.Replace(source, "front(:n INTEGER)", "front(:n TEXT)", 1), modules), "AG0426", "front")
	poor := w.request("owner", "post", "", args{"source": source})
	poor.Kind = KindDeploy
	Modules{large}.AddTo(poor.Args)
	w.bad(w.sign("owner", poor), "AG0420", "")

	w.good(w.deployTx("owner", "post", source, modules))
	w.good(w.tx("bob", "post.send", args{"id": "a", "kg": int64(1)}))
	stored := func(contract string) ([]byte, error) {
		return readModule(prolly.Load(w.engine.nodes, w.tree.Root()).Get, contract, sha256.Sum256(large))
	}
	if code, err := stored("post"); err != nil || !bytes.Equal(code, large) {
		t.Fatalf("the state has %d bytes: %v", len(code), err)
	}
	w.bad(w.deployTx("mallory", "copy", source, nil), "AG0426", "fare")

	// The same source changes nothing, but it is no way to store other bytes.
	w.good(w.deployTx("owner", "post", source, modules))
	for name := range other {
		w.bad(w.deployTx("owner", "post", source, other), "AG0403", name)
	}

	// A new version need not carry the module again. The next one has another module, which its MIGRATION calls.
	if r := w.good(w.deployTx("owner", "post", source+"-- version 2\n", nil)); r.Changed != 2 {
		t.Errorf("%d rows changed", r.Changed)
	}
	third, given := pinned(t, postSource+"MIGRATION FROM 2 AS BEGIN UPDATE parcel SET price = fare(price, 10); END;", sampleModule(t, 2))
	if plan, err := w.tree.Plan("post", third); err != nil || !strings.Contains(plan.String(), "~ function fare\n") {
		t.Errorf("%v, %v", plan, err)
	}
	w.good(w.deployTx("owner", "post", third, given))
	if r := w.good(w.tx("owner", "post.SELECT price FROM parcel;", nil)); fmt.Sprint(r.Rows) != "[[1010]]" {
		t.Errorf("after the migration: %v", r.Rows)
	}
	if code, err := readModule(prolly.Load(w.engine.nodes, w.tree.Root()).Get, "post", sha256.Sum256(sampleModule(t, 2))); err != nil {
		t.Errorf("after the migration the state has %d bytes: %v", len(code), err)
	}
	w.good(w.deployTx("owner", "post", source, nil)) // back to the first version, whose module the state still has
	w.replay("", func(int) bool { return true })
}

// tinyModules returns a source with a function f0, f1… for each size, and their modules, which begin with so many pages.
func tinyModules(t *testing.T, pages ...int) (string, Modules) {
	source, files := "DIALECT 1;\n", map[string][]byte{}
	for i, n := range pages {
		source += fmt.Sprintf("CREATE FUNCTION f%d() RETURNS INTEGER LANGUAGE WASM AS '%[1]d.wasm';\n", i)
		files[fmt.Sprint(i, ".wasm")] = fmt.Appendf(nil, "\x00asm\x01\x00\x00\x00\x01\x05\x01\x60\x00\x01\x7e\x03\x02\x01\x00\x05\x04\x01\x00%s"+
			"\x07\x06\x01\x02f%d\x00\x00\x0a\x06\x01\x04\x00\x42\x07\x0b", []byte{byte(n) | 0x80, byte(n >> 7)}, i)
	}
	source, modules, err := PinModules("c", source, func(path string) ([]byte, error) { return files[path], nil })
	if err != nil {
		t.Fatal(err)
	}
	return source, modules
}

func TestMemoryOfAVersion(t *testing.T) {
	w, given := newWorld(t, ""), args{}
	source, modules := tinyModules(t, 1, 1023, 1)
	modules.AddTo(given)
	w.bad(w.deployTx("owner", "c", source, given), "AG0426", "f2")
}

func TestADeployAtAHigherTierStoresItsModule(t *testing.T) {
	w, given := newWorld(t, ""), args{}
	source, modules := tinyModules(t, 3)
	modules.AddTo(given)
	w.good(w.deployTx("owner", "c", source+"CREATE ACTION start() CONSTRUCTOR PRIVATE AS BEGIN REQUIRE length(hex(zeroblob(9000))) > f0() ELSE 'no'; END;", given))
	if _, err := readModule(prolly.Load(w.engine.nodes, w.tree.Root()).Get, "c", sha256.Sum256(modules[0])); err != nil {
		t.Error(err)
	}
}

func TestCheckFunctionsHasTimeout(t *testing.T) {
	w := newWorld(t, "")
	source, modules := tinyModules(t, 2)
	c, err := Compile("c", source)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.engine.CheckFunctions(w.tree.Root(), c, modules, time.Nanosecond); !fault.Is(err, "AG0439") {
		t.Errorf("without time: %v", err)
	}
	if err := w.engine.CheckFunctions(w.tree.Root(), c, modules, time.Hour); err != nil {
		t.Error(err)
	}
}

func TestLibrariesOfATransaction(t *testing.T) {
	source, modules := tinyModules(t, 0)
	c, err := Compile("c", source)
	if err != nil {
		t.Fatal(err)
	}
	f, began := c.Functions[0], time.Now()
	library, err := loadLibrary(c, f, func() ([]byte, error) { return modules[0], nil }, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range []libraries{{size: maxLoadedSize - library.Size()}, {work: maxLoadedWork - library.Work()}} {
		if last, more := l.hold(c, f, library), l.hold(c, &Function{}, library); last != nil || more == nil {
			t.Errorf("the last that fits: %v; one more: %v", last, more)
		}
	}

	m := meter{deadline: began}
	db := &database{contract: c, meter: &m}
	for range 300 {
		if again, err := db.library(f); again != library || err != nil || m.libraries.size != library.Size() {
			t.Fatalf("the library was not held, or counts %d bytes: %v", m.libraries.size, err)
		}
		m.extendDeadline(time.Second)
	}
	if got := m.deadline.Sub(began); got != maxLoadingGrace {
		t.Errorf("the deadline has moved by %s", got)
	}
}

// No gas pays for loading, so a block has no more libraries than one transaction may have.
func TestLibrariesOfABlock(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t, "")
	call := func(c int) VerifiedTransaction {
		return w.tx("owner", fmt.Sprint("c", c, ".SELECT f0(), f1(), f2(), f3(), f4(), f5(), f6(), f7(), f8(), f9();"), nil)
	}
	const contracts = 26 // each with ten modules of its own, which count at least 4 MiB
	for c := range contracts {
		source, modules := tinyModules(t, slices.Repeat([]int{c}, 10)...)
		given := args{}
		modules.AddTo(given)
		w.good(w.deployTx("owner", fmt.Sprint("c", c), source, given))
	}
	s := w.begin(w.tree)
	for c := range contracts - 1 {
		if r, err := s.Run(call(c)); err != nil || r.Status != StatusOK {
			t.Fatal(c, r, err)
		}
	}
	if _, err := s.Run(call(contracts - 1)); err != ErrFull {
		t.Errorf("ten more modules: %v", err)
	}
	if r, err := s.Run(call(0)); err != nil || r.Status != StatusOK {
		t.Errorf("modules that the block has: %+v, %v", r, err)
	}
	w.commit(s)
	w.good(call(contracts - 1))
}

func TestPinModules(t *testing.T) {
	const source = "DIALECT 1; -- LANGUAGE WASM AS 'comment.wasm'\nCREATE FUNCTION f() RETURNS INTEGER language wasm as 'a/f.wasm' ;"
	files := map[string][]byte{"a/f.wasm": []byte("abc")}
	read := func(path string) ([]byte, error) {
		if code, ok := files[path]; ok {
			return code, nil
		}
		return nil, fs.ErrNotExist
	}
	once, modules, err := PinModules("c", source, read)
	if want := strings.Replace(source, "' ;", "' SHA256 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad' ;", 1); err != nil || once != want || len(modules) != 1 {
		t.Fatalf("%s, %q, %v", once, modules, err)
	}
	if twice, modules, err := PinModules("c", once, read); err != nil || twice != once || len(modules) != 1 {
		t.Errorf("pinned again: %s, %q, %v", twice, modules, err)
	}
	files["a/f.wasm"] = []byte("built again")
	var hint *fault.Error
	if _, _, err := PinModules("c", once, read); !fault.Is(err, "AG0309") || !errors.As(err, &hint) || !strings.Contains(hint.Next, "earlier version, move a/f.wasm away") {
		t.Errorf("another file: %v", err)
	}
	clear(files)
	if same, modules, err := PinModules("c", once, read); err != nil || same != once || modules != nil {
		t.Errorf("pinned, without the file: %v", err)
	}
	if _, _, err := PinModules("c", source, read); !fault.Is(err, "AG0309") {
		t.Errorf("without the file: %v", err)
	}
	for _, path := range []string{"../f.wasm", "/etc/f.wasm", `..\f.wasm`, "C:f.wasm", "id_ed25519", ""} {
		outside := strings.Replace(source, "a/f.wasm", path, 1)
		_, _, err := PinModules("c", outside, func(string) ([]byte, error) { return nil, errors.New("it was read") })
		if _, compiling := Compile("c", outside); err != nil || !fault.Is(compiling, "AG0301") {
			t.Errorf("%s: %v, %v", path, err, compiling)
		}
	}
}

func TestRefusedFunctions(t *testing.T) {
	const begin = "DIALECT 1; CREATE TABLE t (k INTEGER PRIMARY KEY); CREATE FUNCTION f(:x INTEGER) RETURNS INTEGER LANGUAGE SCRIPT AS $$ it's ; 1.5 $$;\n"
	const rest = " RETURNS INTEGER LANGUAGE WASM AS 'f.wasm';"
	for more, want := range map[string]string{
		"CREATE TABLE u (k INTEGER PRIMARY KEY CHECK (f(k) > 0));":                                     "only actions and MIGRATIONs",
		"CREATE TABLE u (k INTEGER PRIMARY KEY, v INTEGER AS (f(k)));":                                 "only actions and MIGRATIONs",
		"CREATE INDEX i ON t (f(k));":                                                                  "only actions and MIGRATIONs",
		"CREATE VIEW v AS SELECT f(k) AS x FROM t;":                                                    "only actions and MIGRATIONs",
		"CREATE TRIGGER g AFTER INSERT ON t BEGIN SELECT f(new.k); END;":                               "only actions and MIGRATIONs",
		`INVARIANT i FOR EACH t CHECK ("F"(k) > 0);`:                                                   "only actions and MIGRATIONs",
		"CREATE ACTION a() PUBLIC AS BEGIN LET :x = f(1, 2); END;":                                     "wrong number of arguments",
		"CREATE FUNCTION f()" + rest:                                                                   "already a function f",
		"CREATE FUNCTION length(:x TEXT)" + rest:                                                       "function of SQLite",
		"CREATE FUNCTION random()" + rest:                                                              "function of SQLite",
		"INVARIANT i FOR EACH t CHECK (k REGEXP 'a'); CREATE FUNCTION regexp(:a TEXT, :b TEXT)" + rest: "only actions and MIGRATIONs",
		"CREATE FUNCTION count(:a TEXT)" + rest:                                                        "function of SQLite",
		"CREATE FUNCTION g(:x INTEGER DEFAULT 1)" + rest:                                               "no DEFAULT",
		"CREATE FUNCTION g() RETURNS REAL LANGUAGE WASM AS 'f.wasm';":                                  "REAL does not exist",
		"CREATE FUNCTION g() RETURNS TEXT LANGUAGE PYTHON AS 'x';":                                     "expected LANGUAGE WASM",
		"CREATE FUNCTION g() RETURNS TEXT LANGUAGE SCRIPT AS 'x';":                                     "between $$ and $$",
		"CREATE FUNCTION g() RETURNS TEXT LANGUAGE SCRIPT AS $$ x;":                                    "not closed by $$",
		"CREATE FUNCTION g() RETURNS TEXT LANGUAGE WASM AS 'f.wasm' SHA256 'ab';":                      "64 hexadecimal digits",
		"CREATE VIEW v AS SELECT script AS $$, random() AS $$ FROM (SELECT 1 script);":                 "syntax error", // a script hides nothing from the authorizer
	} {
		if _, err := Compile("c", begin+more); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", more, err)
		}
	}
}

func TestFormatKeepsScripts(t *testing.T) {
	const script = "$$\ndef f(a,b):  # select ;  \n\n\n\treturn 'it''s' if a==b else \"--\"\n$$"
	got, err := Format("c", "dialect 1;\ncreate function case_of( :a integer,:b text ) returns text language script as "+script+
		" ;create function text() returns blob language wasm as 'a.wasm' sha256 'ab';")
	want := "DIALECT 1;\nCREATE FUNCTION case_of(:a INTEGER, :b TEXT) RETURNS TEXT LANGUAGE SCRIPT AS " + script +
		";\nCREATE FUNCTION text() RETURNS BLOB LANGUAGE WASM AS 'a.wasm' SHA256 'ab';\n"
	if err != nil || got != want {
		t.Errorf("%s, %v", got, err)
	}
}
