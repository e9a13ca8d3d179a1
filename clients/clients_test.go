package clients

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/auth/tlscert"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/internal/server/web/webdav"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

var update = flag.Bool("update", false, "write testdata/vectors/call.json anew")

const vectorFile = "../testdata/vectors/call.json"

// languages are the programs that run the clients, with the end of the names of their scripts.
var languages = map[string]string{"python3": ".py", "node": ".mjs"}

// play runs a script in testdata by its program. Without the program there is no judge.
func play(t *testing.T, program, script string, args ...string) string {
	t.Helper()
	return playIn(t, ".", program, script, args...)
}

func playIn(t *testing.T, dir, program, script string, args ...string) string {
	t.Helper()
	needs(t, program)
	return run(t, dir, program, append([]string{"testdata/" + script + languages[program]}, args...)...)
}

// needs skips a test if a program cannot run its client.
func needs(t *testing.T, program string) {
	t.Helper()
	tier.Needs(t, program)
	if program == "python3" {
		if err := exec.Command(program, "-c", "import cryptography").Run(); err != nil {
			tier.Missing(t, "the Python package cryptography")
		}
	}
}

// run runs a program in a folder, and returns its output.
func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	c := exec.Command(program, args...)
	c.Dir = dir
	c.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	var said, trouble bytes.Buffer
	c.Stdout, c.Stderr = &said, &trouble
	if err := c.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, args, err, said.String(), trouble.String())
	}
	return said.String()
}

// vector is a call that somebody signs. The clock and the randomness are given, too.
type vector struct {
	What           string            `json:"what"`
	Key            string            `json:"key"`     // PKCS #8
	First          string            `json:"first"`   // the account of this key alone
	Account        string            `json:"account"` // for which it signs
	By             string            `json:"by,omitempty"`
	Ledger         string            `json:"ledger"`
	Branch         string            `json:"branch"`
	Owners         map[string]string `json:"owners"` // of the contracts
	Action         string            `json:"action"`
	Args           map[string]any    `json:"args"` // a text that begins with 0x is a BLOB
	IdempotencyKey string            `json:"idempotency_key,omitempty"`
	Created        int64             `json:"created"`
	Blind          string            `json:"blind"`
	Salt           string            `json:"salt"`
	Transaction    string            `json:"transaction"`
	Request        string            `json:"request"`
}

// sign gives the vector of a call by alice. owner is that of the contract in Header.Owners, or "".
func (v vector) sign(t *testing.T, number uint64, owner objectstore.Account) vector {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Helper()
			t.Fatal(v.What, err)
		}
	}
	key := ledgertest.Key("alice")
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(err)
	v.Key, v.First = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), string(keys.Account(key))
	q := sqlcontract.Request{Kind: sqlcontract.KindCall, Account: objectstore.Account(v.First), Args: map[string]any{}, Created: time.UnixMilli(1777593600000 + int64(number))}
	q.Contract, q.Action, _ = strings.Cut(v.Action, ".")
	q.Ledger, q.Branch = objectstore.Sum(objectstore.KindGenesis, []byte{byte(number)}), objectstore.Sum(objectstore.KindBranch, []byte{byte(number)})
	for name, value := range v.Args {
		q.Args[name] = value
		switch x := value.(type) {
		case int:
			q.Args[name] = int64(x)
		case string:
			if blob, is := strings.CutPrefix(x, "0x"); is {
				q.Args[name], err = hex.DecodeString(blob)
				must(err)
			}
		}
	}
	if v.By != "" { // she has the keys of somebody else now, and her own among them
		d, err := sign.MofNDescriptor(1, key.Public().(ed25519.PublicKey), ledgertest.Key("bob").Public().(ed25519.PublicKey))
		must(err)
		q.Account, q.Keys, v.By = keys.Account(ledgertest.Key("carol")), d.Bytes(), sign.AccountOf(d)
	}
	if owner != "" {
		q.Owners = []objectstore.Account{owner}
	}
	if v.IdempotencyKey != "" {
		h := sqlcontract.Header{Kind: q.Kind, Contract: q.Contract, Account: q.Account, Owners: q.Owners}
		q.Keyed = true
		q.Salt, err = sqlcontract.IdempotencySalt(q.Ledger, q.Contract, h.Owner(), q.Action, v.IdempotencyKey)
		must(err)
	}
	tx, err := sqlcontract.Unsigned(q, rand.NewChaCha8([32]byte{byte(number)}))
	must(err)
	h, _, err := tx.Read()
	must(err)
	s, err := sign.Sign(key, sign.PurposeTransaction, q.Ledger, tx.ID())
	must(err)
	r, err := request.Of(tx)
	must(err)
	r.Signatures = append(r.Signatures, dd.Signature{Account: q.Account, Scheme: s.Scheme, Key: s.Key, Bytes: s.Bytes})
	line, err := r.Encode()
	must(err)
	v.Account, v.Ledger, v.Branch, v.Created = string(q.Account), q.Ledger.String(), q.Branch.String(), h.Created
	v.Blind, v.Salt, v.Transaction, v.Request = hex.EncodeToString(tx.Blind), h.Salt.String(), tx.ID().String(), strings.TrimSpace(line)
	return v
}

// TestVectors: what the clients sign is what this module signs.
func TestVectors(t *testing.T) {
	bob, carol := keys.Account(ledgertest.Key("bob")), keys.Account(ledgertest.Key("carol"))
	owners := map[string]string{"shop": string(bob), "bank": string(carol), "own": string(keys.Account(ledgertest.Key("alice")))}
	list := []vector{
		vector{What: "a contract of somebody else", Action: "shop.sell", Args: map[string]any{"sku": "tea", "n": 2}}.sign(t, 0, bob),
		vector{What: "a contract of her own, without arguments", Action: "own.close", Args: map[string]any{}}.sign(t, 1, ""),
		vector{What: "a contract that is not there", Action: "none.close", Args: map[string]any{}}.sign(t, 2, ""),
		vector{What: "every type and length", Action: "own.put", Args: map[string]any{
			"null": nil, "blob": "0x00ff", "empty": "", "word": "Grüße 🍵", "long": strings.Repeat("long ", 60), "longer": strings.Repeat("x", 70_000),
			"a": 0, "b": 23, "c": 24, "d": 255, "e": 256, "f": 65_535, "g": 65_536, "h": 1 << 32, "i": 1<<53 - 1, "j": -1, "k": -24, "l": -25, "m": -1 << 40,
		}}.sign(t, 3, ""),
		vector{What: "an idempotency key", Action: "shop.sell", Args: map[string]any{"sku": "tea", "n": 2}, IdempotencyKey: "order 1017"}.sign(t, 4, bob),
		vector{What: "a role for an account", Action: "aergo_role.grant", Args: map[string]any{"contract": "own", "role": "manager", "account": string(bob)}, IdempotencyKey: "bob"}.sign(t, 5, ""),
		vector{What: "a role for a contract", Action: "aergo_role.grant", Args: map[string]any{"contract": "own", "role": "manager", "account": "bank"}}.sign(t, 6, carol),
		vector{What: "an account that has other keys now", By: "yes", Action: "shop.sell", Args: map[string]any{"sku": "tea", "n": 2}}.sign(t, 7, bob),
	}
	for i := range list {
		list[i].Owners = owners
	}
	data, err := json.MarshalIndent(list, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	data = append(data, '\n')
	if *update {
		if err := os.WriteFile(vectorFile, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(vectorFile); err != nil || !bytes.Equal(data, want) {
		t.Fatalf("testdata/vectors/call.json is not what the code makes; a format must not change: %v", err)
	}

	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/session" {
			_, _ = w.Write(make([]byte, 32))
			return
		}
		place, what, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/api/v1/"), "/")
		i, err := strconv.Atoi(place)
		if err != nil || i >= len(list) {
			http.NotFound(w, r)
			return
		}
		v, contracts := list[i], []map[string]string{}
		for name, owner := range v.Owners {
			contracts = append(contracts, map[string]string{"name": name, "owner": owner})
		}
		var answer any = contracts
		if strings.HasPrefix(what, "contracts/") {
			answer = json.RawMessage(`{"abi": {"actions": []}}`)
		}
		if what == "status" {
			is := map[string]any{"ledger": v.Ledger, "account": v.Account, "branches": []map[string]string{{"name": "main", "id": v.Branch}}}
			if v.By != "" {
				is["by"] = v.By
			}
			answer = is
		}
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(s.Close)
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			lines := strings.Split(play(t, program, "vectors", s.URL, vectorFile), "\n")
			for i, v := range list {
				if i >= len(lines) || lines[i] != v.Request {
					t.Errorf("%s: %s signs another request", v.What, program)
				}
			}
		})
	}
}

const shop = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE ACTION add_item(:sku TEXT, :stock INTEGER) OWNER AS
BEGIN
  INSERT INTO item VALUES (:sku, :stock);
END;
CREATE TABLE paper (file FILE PRIMARY KEY);
CREATE ACTION attach(:file FILE) PUBLIC RETURNS (type TEXT, size INTEGER) AS
BEGIN
  INSERT INTO paper VALUES (:file);
  RETURN file_type(:file), file_size(:file);
END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (stock INTEGER) AS
BEGIN
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  EMIT sold(n => :n);
  RETURN SELECT stock FROM item WHERE sku = :sku;
END;`

// what each client says of the same story.
const told = `without a key ["AG0501",false]
sold [[{"stock":98}],true]
message [true]
again [[{"stock":98}],true]
another order ["AG0434","not admitted"]
too much ["AG0411","failed"]
many [["ok","failed","ok"]]
left [[{"big":4611686018427387904,"stock":94}]]
before [[{"stock":98}]]
events [[2,1,3]]
early ["ok","aergo-promise-v1 "]
paper [[{"size":9,"type":"pdf"}]]
`

// TestStory: alice owns a private ledger, and bob works on it with each client. The server loses every second
// answer about a sealed call, and the first stream.
func TestStory(t *testing.T) {
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			alice, bob := ledgertest.Key("alice"), ledgertest.Key("bob")
			r, err := repo.Init(filepath.Join(t.TempDir(), "shop"), alice, repo.Options{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = r.Close() })
			_, err = r.Deploy(t.Context(), alice, "", "shop", shop)
			if err == nil {
				_, err = r.Call(t.Context(), alice, repo.Call{Contract: "shop", Action: "add_item", Args: map[string]any{"sku": "tea", "stock": 100}})
			}
			if err == nil {
				err = r.Change(t.Context(), alice, dd.Grant{Role: dd.Writer, Pattern: "main", Account: keys.Account(bob)})
			}
			file := filepath.Join(t.TempDir(), "bob")
			if err == nil {
				err = keys.Save(file, bob, "", nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := play(t, program, "story", serve(t, r, alice, true), file); got != told {
				t.Errorf("%s says\n%s\nnot\n%s", program, got, told)
			}
		})
	}
}

// TestPrice: the clients sign the price that the branch has when they connect. So do a stranger and a caller, who cannot read.
func TestPrice(t *testing.T) {
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			must := func(_ any, err error) {
				if err != nil {
					t.Helper()
					t.Fatal(err)
				}
			}
			alice, file := ledgertest.Key("alice"), filepath.Join(t.TempDir(), "alice")
			r, err := repo.InMemory(alice, repo.Options{})
			must(nil, err)
			t.Cleanup(func() { _ = r.Close() })
			coin, err := os.ReadFile("../internal/tool/templates/coin.sql")
			must(nil, err)
			must(r.Deploy(t.Context(), alice, "", "coin", string(coin)))
			must(r.Deploy(t.Context(), alice, "", "shop", shop))
			main, err := r.Ledger().Branch("main")
			must(nil, err)
			must(nil, r.Change(t.Context(), alice, dd.SetPrice{ID: main.ID, PerMillion: 2e9, Coin: "coin", Owner: keys.Account(alice)}))
			must(nil, keys.Save(file, alice, "", nil))
			address := serve(t, r, alice, false)
			if got := play(t, program, "price", address, file); got != "2000000000 2000\nAG0590\n" {
				t.Error(got)
			}

			bob := ledgertest.Key("bob")
			must(nil, keys.Save(file+"-bob", bob, "", nil))
			must(r.Call(t.Context(), alice, repo.Call{Contract: "coin", Action: "transfer", Args: map[string]any{"to": string(keys.Account(bob)), "amount": int64(9e9)}}))
			for _, right := range []dd.Change{
				dd.OpenContract{Contract: "shop", Owner: keys.Account(alice)},
				dd.Grant{Role: dd.Caller, Pattern: "main", Account: keys.Account(bob)},
			} {
				must(nil, r.Change(t.Context(), alice, right))
				must(r.Exec(t.Context(), alice, "", "UPDATE shop.item SET stock = 8"))
				if got := play(t, program, "caller", address, file+"-bob"); got != "7 0\nAG0574\n" {
					t.Errorf("after %T: %s", right, got)
				}
			}
		})
	}
}

// TestLiar: a server has bob sign that he wants another block than he has asked for.
func TestLiar(t *testing.T) {
	alice, bob := ledgertest.Key("alice"), ledgertest.Key("bob")
	r, err := repo.InMemory(alice, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	_, err = r.Deploy(t.Context(), alice, "", "shop", shop)
	var sources []string
	for i, name := range []string{"good", "other"} {
		if err == nil {
			_, err = r.CreateBranch(name, "main", alice, false)
		}
		var res repo.Result
		if err == nil {
			res, err = r.Call(t.Context(), alice, repo.Call{Branch: name, Contract: "shop", Action: "add_item", Args: map[string]any{"sku": name, "stock": i}})
		}
		sources = append(sources, res.Block.String())
	}
	if err == nil {
		err = r.Change(t.Context(), alice, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(bob)})
	}
	file := filepath.Join(t.TempDir(), "bob")
	if err == nil {
		err = keys.Save(file, bob, "", nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	const want = "approve true AG0601\napprove false ok\nmerge true AG0601\nmerge false waiting\nby cell true AG0601\nby cell false waiting\n"
	if got := play(t, "node", "liar", serve(t, r, alice, false), file, sources[0], sources[1]); got != want {
		t.Errorf("%s, not %s", got, want)
	}
}

// serve is listen for a server that loses answers.
func serve(t *testing.T, r *repo.Repository, key crypto.Signer, own bool) string {
	return listen(t, r, key, own, loseAnswers)
}

// listen answers as aergo serve does, and gives the address. With own, the server has a certificate of its own.
// The token till:secret acts for alice. disturb may add routes in front of the API.
func listen(t *testing.T, r *repo.Repository, key crypto.Signer, own bool, disturb func(mux *http.ServeMux, api http.Handler)) string {
	t.Helper()
	s, address := httptest.NewUnstartedServer(nil), sync.Address{Ledger: r.Ledger().ID()}
	if own {
		cert, config, err := tlscert.SelfSigned(key)
		if err != nil {
			t.Fatal(err)
		}
		s.TLS, address.Server = config, sync.PinOf(cert)
	}
	copies := sync.Handler(sync.Options{Server: address.Server, Find: func(string, []byte) (sync.Repository, bool) { return r.Node(key), true }})
	ending := make(chan struct{})
	o := gateway.New(gateway.Options{
		Find: func(path string, _ []byte) (gateway.Ledger, string, error) {
			rest, found := strings.CutPrefix(path, "shop")
			if !found {
				return gateway.Ledger{}, "", sync.Denied()
			}
			return gateway.Ledger{Repository: r, Producer: key}, rest, nil
		},
		Authenticate: gateway.Authenticator(func(_ *http.Request, name, secret string) (token.Token, error) {
			if name != "till" || secret != "secret" {
				return token.Token{}, sync.Denied()
			}
			return token.Token{Name: name, Key: ledgertest.Key("alice"), Calls: []string{token.All}}, nil
		}, copies.Key),
		Ending: ending,
		Failed: func(path string, err error) { t.Errorf("%s: %v", path, err) },
	})
	answers := httpapi.Handler(o)
	mux := http.NewServeMux()
	mux.Handle(webdav.Prefix, webdav.NewServer(o, o.Authenticate))
	mux.Handle("/", copies)
	mux.Handle("/api/v1/", answers)
	if disturb != nil {
		disturb(mux, answers)
	}
	s.Config.Handler = mux
	if own {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(func() { close(ending); s.Close() })
	address.URL = s.URL + "/shop"
	return fmt.Sprint(address)
}

// loseAnswers loses every second answer about a sealed call, and the first stream.
func loseAnswers(mux *http.ServeMux, answers http.Handler) {
	var calls, streams atomic.Int64
	mux.HandleFunc("/api/v1/shop/transactions", func(w http.ResponseWriter, q *http.Request) {
		if q.FormValue("until") == "sealed" && calls.Add(1)%2 == 1 {
			w = httptest.NewRecorder()
			defer panic(http.ErrAbortHandler)
		}
		answers.ServeHTTP(w, q)
	})
	mux.HandleFunc("/api/v1/shop/events", func(w http.ResponseWriter, q *http.Request) {
		if streams.Add(1) == 1 {
			w = &breaks{w, 4}
		}
		answers.ServeHTTP(w, q)
	})
}

// breaks ends the connection at one of the next messages.
type breaks struct {
	http.ResponseWriter
	left int
}

func (b *breaks) Unwrap() http.ResponseWriter { return b.ResponseWriter }

func (b *breaks) Write(data []byte) (int, error) {
	if b.left--; b.left == 0 {
		panic(http.ErrAbortHandler)
	}
	return b.ResponseWriter.Write(data)
}
