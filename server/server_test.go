package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
)

const counter = `DIALECT 1;
CREATE TABLE visit (n INTEGER PRIMARY KEY);
CREATE ACTION add(:n INTEGER) PUBLIC AS BEGIN INSERT INTO visit VALUES (:n); END;`

var quiet = slog.New(slog.DiscardHandler)

// The program, the command, the HTTP API and the SQL port all write one ledger, and the program keeps it when the server ends.
func TestOneCallServesEveryInterface(t *testing.T) {
	t.Parallel()
	home, key := t.TempDir(), orExit(keys.New(nil))
	keyFile, dir := filepath.Join(home, "owner"), filepath.Join(home, "site")
	r := orExit(repo.Init(dir, key, repo.Options{}))
	defer r.Close()
	orExit(r.Deploy(t.Context(), key, "", "site", counter))
	if err := keys.Save(keyFile, key, "", nil); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ready, ended := make(chan server.Addresses, 1), make(chan error, 1)
	go func() {
		ended <- server.Serve(ctx, r, server.Options{Key: key, Listen: "localhost:0", SQL: "localhost:0", Log: quiet, Ready: func(a server.Addresses) { ready <- a }})
	}()
	var at server.Addresses
	select {
	case at = <-ready:
	case err := <-ended:
		t.Fatal(err)
	}
	aergo := func(args ...string) string {
		var out bytes.Buffer
		env := func(name string) string { return map[string]string{"AERGO_KEYS": home}[name] }
		if status := cli.Run(ctx, append([]string{"aergo", "-C", dir, "--key", keyFile}, args...), strings.NewReader(""), &out, &out, env); status != 0 {
			t.Fatalf("aergo %v: status %d: %s", args, status, &out)
		}
		return out.String()
	}

	orExit(r.Call(ctx, key, repo.Call{Contract: "site", Action: "add", Args: map[string]any{"n": 1}}))
	aergo("call", "site.add", "n=2")
	var token struct{ Secret string }
	if err := json.Unmarshal([]byte(aergo("token", "new", "till", "--call", "site.add", "--json", "--yes")), &token); err != nil {
		t.Fatal(err)
	}
	send := func(method, url, body string) string {
		q := orExit(http.NewRequest(method, url, strings.NewReader(body)))
		q.SetBasicAuth("till", token.Secret)
		q.Header.Set("Content-Type", "application/json")
		response := orExit(http.DefaultClient.Do(q))
		defer response.Body.Close()
		text := orExit(io.ReadAll(response.Body))
		if response.StatusCode != http.StatusOK {
			t.Fatalf("%s %s: %s: %s", method, url, response.Status, text)
		}
		return string(text)
	}
	send("POST", at.API+"/calls", `{"contract": "site", "action": "add", "args": {"n": 3}}`)
	db := orExit(pgx.Connect(ctx, "postgres://till:"+token.Secret+"@"+at.SQL+"/site"))
	orExit(db.Exec(ctx, "CALL site.add(4)"))
	var sum int
	if err := errors.Join(db.QueryRow(ctx, "SELECT sum(n) FROM site.visit").Scan(&sum), db.Close(ctx)); err != nil || sum != 10 {
		t.Errorf("the sum is %d: %v", sum, err)
	}
	if page := send("GET", at.Pages, ""); !strings.Contains(page, "visit") {
		t.Errorf("the first page does not name the table:\n%s", page)
	}
	if log := aergo("log"); strings.Count(log, "site.add(") != 4 {
		t.Errorf("aergo log:\n%s", log)
	}

	stop()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	orExit(r.Call(t.Context(), key, repo.Call{Contract: "site", Action: "add", Args: map[string]any{"n": 5}}))
}

func TestWhatCannotBeServed(t *testing.T) {
	t.Parallel()
	key := orExit(keys.New(nil))
	inMemory := orExit(repo.InMemory(key, repo.Options{}))
	defer inMemory.Close()
	if err := server.Serve(t.Context(), inMemory, server.Options{Listen: "off"}); !errors.Is(err, repo.ErrInvalid) {
		t.Errorf("a ledger in memory: %v", err)
	}

	r := orExit(repo.Init(t.TempDir(), key, repo.Options{}))
	defer r.Close()
	busy := orExit(net.Listen("tcp", "localhost:0"))
	defer busy.Close()
	for _, o := range []server.Options{{Listen: busy.Addr().String()}, {Listen: "localhost:0", Metrics: busy.Addr().String()}} {
		o.Log = quiet
		if e, _ := errors.AsType[*repo.Error](server.Serve(t.Context(), r, o)); e == nil || e.Code() != "AG0907" {
			t.Errorf("a busy port in %+v: %v", o, e)
		}
	}
}
