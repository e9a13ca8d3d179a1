package clients

import (
	"archive/zip"
	"crypto"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world is alice's ledger with one contract, shop.
type world struct {
	*repo.Repository
	t       *testing.T
	owner   crypto.Signer
	keyFile string
}

func newWorld(t *testing.T, source string) world {
	t.Helper()
	tier.Slow(t)
	alice, file := ledgertest.Key("alice"), filepath.Join(t.TempDir(), "alice")
	r, err := repo.Init(filepath.Join(t.TempDir(), "shop"), alice, repo.Options{})
	check(t, err)
	t.Cleanup(func() { _ = r.Close() })
	_, err = r.Deploy(t.Context(), alice, "", "shop", source)
	check(t, err)
	check(t, keys.Save(file, alice, "", nil))
	return world{r, t, alice, file}
}

// texts returns the first column of a query.
func (w world) texts(sql string, params ...any) (texts []string) {
	rows, err := w.Query(w.t.Context(), "", sql, params...)
	check(w.t, err)
	defer rows.Close()
	for rows.Next() {
		texts = append(texts, sqlvalue.CellText(rows.Values()[0]))
	}
	check(w.t, rows.Err())
	return texts
}

// withoutProducer returns the address of a server that cannot make blocks, so that each call waits.
func (w world) withoutProducer() string {
	return listen(w.t, w.Repository, ledgertest.Key("replica"), false, nil)
}

const notes = `DIALECT 2;
CREATE TABLE note (id INTEGER PRIMARY KEY, text TEXT, data BLOB);
CREATE ACTION put(:id INTEGER, :text TEXT DEFAULT NULL, :data BLOB DEFAULT NULL) PUBLIC RETURNS (id INTEGER) AS
BEGIN INSERT INTO note VALUES (:id, :text, :data); EMIT noted(id => :id); RETURN :id; END;`

// TestPromises checks what docs/reference/clients.md says of tokens, timeouts, certificates, columns and waiting calls.
func TestPromises(t *testing.T) {
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, notes)
			play(t, program, "promises", listen(t, w.Repository, w.owner, true, stall), w.keyFile, w.withoutProducer())
		})
	}
}

// stall cuts off the answer to a token's first call, and adds a route that never answers and one that never finishes.
func stall(mux *http.ServeMux, api http.Handler) {
	var called atomic.Bool
	mux.HandleFunc("/api/v1/shop/calls", func(w http.ResponseWriter, q *http.Request) {
		if !called.Swap(true) {
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte("{"))
			w = httptest.NewRecorder()
		}
		api.ServeHTTP(w, q)
	})
	mux.HandleFunc("/api/v1/shop/silent", func(_ http.ResponseWriter, q *http.Request) { <-q.Context().Done() })
	mux.HandleFunc("/api/v1/shop/unfinished", func(w http.ResponseWriter, q *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-q.Context().Done()
	})
}

// TestLargestValues sends a TEXT and a BLOB of 16 MiB, and reads them back.
func TestLargestValues(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("it moves some hundred megabytes: make limits")
	}
	for program := range languages {
		t.Run(program, func(t *testing.T) {
			w := newWorld(t, notes)
			play(t, program, "largest", listen(t, w.Repository, w.owner, true, nil), w.keyFile)
		})
	}
}

// TestRelease runs the programs of release 1.0 with the clients of that release, and with the present ones.
func TestRelease(t *testing.T) {
	for program := range languages {
		for name, replaced := range map[string][]string{"released": nil, "present": {"aergo.js", "aergo.py"}} {
			t.Run(program+" "+name, func(t *testing.T) {
				t.Parallel()
				w, dir := newWorld(t, shop), t.TempDir()
				_, err := w.Call(t.Context(), w.owner, repo.Call{Contract: "shop", Action: "add_item", Args: map[string]any{"sku": "tea", "stock": 100}})
				check(t, err)
				released, err := zip.OpenReader("testdata/released.zip")
				check(t, err)
				defer released.Close()
				check(t, os.CopyFS(dir, released))
				for _, file := range replaced {
					copyFile(t, file, filepath.Join(dir, file))
				}
				address := listen(t, w.Repository, w.owner, program == "python3", func(mux *http.ServeMux, api http.Handler) {
					loseAnswers(mux, api)
					mux.HandleFunc("/api/v1/shop/status", func(w http.ResponseWriter, q *http.Request) {
						w.Header().Set("Retry-After", "0") // without a key, the released clients would retry for 17 seconds
						api.ServeHTTP(w, q)
					})
				})
				got := playIn(t, dir, program, "story", address, w.keyFile)
				if want := strings.Replace(told, "message [true]\n", "", 1); got != want {
					t.Errorf("got\n%s\nwant\n%s", got, want)
				}
			})
		}
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(from)
	check(t, err)
	check(t, os.WriteFile(to, data, 0o600))
}
