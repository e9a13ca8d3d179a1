package gateway_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// errPending is the outcome of a write that a protocol has reported as stored for the producer.
var errPending = errors.New("the write is pending")

// protocol is a client of one entrance of a server.
type protocol struct {
	name string
	// read succeeds if the user gets the contents of a branch.
	read func(ctx context.Context, s *server, u user, branch string) error
	// writer prepares a client while the user has access. The client sells one item, or stores a file under its name, and
	// succeeds if it is told that the write is done. It is nil for a protocol that only reads.
	writer func(s *server, u user) func(ctx context.Context, u user, sku string) error
}

var protocols = []protocol{
	{"command", readByCommand, writeByCommand},
	{"sync", readBySync, writeBySync},
	{"HTTP", readByHTTP, writeByHTTP},
	{"HTTP, signed", nil, writeSigned},
	{"pages", readPage, nil},
	{"SQL", readBySQL, writeBySQL},
	{"WebDAV", readByWebDAV, writeByWebDAV},
	{"Git", readByGit, nil},
}

func (s *server) command(ctx context.Context, folder string, u user, args ...string) (string, error) {
	status, out := s.run(ctx, folder, append(args, "--key", u.keyFile)...)
	if status != 0 {
		return out, fmt.Errorf("status %d: %s", status, out)
	}
	return out, nil
}

func readByCommand(ctx context.Context, s *server, u user, branch string) error {
	_, err := s.command(ctx, "", u, "clone", s.clone, rand.Text(), "--branch", branch)
	return err
}

func writeByCommand(s *server, owner user) func(context.Context, user, string) error {
	folder := rand.Text()
	_, err := s.command(s.Context(), "", owner, "clone", s.clone, folder)
	s.check(err)
	return func(ctx context.Context, u user, sku string) error {
		if _, err := s.command(ctx, folder, u, "call", "shop.sell", "sku="+sku); err != nil {
			return err
		}
		_, err := s.command(ctx, folder, u, "push")
		return err
	}
}

func (s *server) syncClient(u user) *sync.Client {
	address, err := sync.ParseAddress(s.clone)
	s.check(err)
	client := &sync.Client{Address: address, Key: u.Key}
	s.Cleanup(client.Close)
	return client
}

func (s *server) replica(ctx context.Context, u user) (*repo.Repository, error) {
	client := s.syncClient(u)
	r, _, err := repo.Clone(ctx, s.path(rand.Text()), client.Address.Ledger, client, repo.FetchOptions{}, repo.Options{})
	if err == nil {
		s.Cleanup(func() { s.check(r.Close()) })
	}
	return r, err
}

func readBySync(ctx context.Context, s *server, u user, branch string) error {
	r, err := s.replica(ctx, u)
	if err == nil {
		_, err = r.Ledger().Resolve(branch)
	}
	return err
}

func sale(sku string) repo.Call {
	return repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": sku}}
}

func writeBySync(s *server, owner user) func(context.Context, user, string) error {
	r, err := s.replica(s.Context(), owner)
	s.check(err)
	return func(ctx context.Context, u user, sku string) error {
		if _, _, err := r.CallAhead(ctx, u.Key, sale(sku)); err != nil {
			return err
		}
		did, err := r.Push(ctx, u.Key, s.syncClient(u), nil, repo.FetchOptions{})
		switch {
		case err != nil:
			return err
		case did.Answers[0].Waiting:
			return errPending
		case did.Answers[0].Err == nil && did.Answers[0].Receipt.Status != sqlcontract.StatusOK:
			return errors.New(did.Answers[0].Receipt.Code)
		}
		return did.Answers[0].Err
	}
}

// ask sends an HTTP request. It fails unless the status says success and the body contains want.
func (s *server) ask(ctx context.Context, u user, method, path, body, want string) (string, error) {
	q, err := http.NewRequestWithContext(ctx, method, s.url+strings.Replace(path, "LEDGER", s.folder, 1), strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if u.Name != "" {
		q.SetBasicAuth(u.Name, u.secret)
	}
	response, err := http.DefaultClient.Do(q)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && (response.StatusCode >= 300 || !strings.Contains(string(text), want)) {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return string(text), err
}

func (s *server) get(ctx context.Context, u user, path, want string) error {
	_, err := s.ask(ctx, u, "GET", path, "", want)
	return err
}

func readByHTTP(ctx context.Context, s *server, u user, branch string) error {
	return s.get(ctx, u, "/api/v1/LEDGER/query?sql=SELECT+sku+FROM+shop.item&at="+branch, "tea")
}

func readPage(ctx context.Context, s *server, u user, branch string) error {
	return s.get(ctx, u, "/LEDGER/tables/shop/item?at="+branch, "tea")
}

func readByWebDAV(ctx context.Context, s *server, u user, branch string) error {
	return s.get(ctx, u, "/-/files/LEDGER/shop.sql?at="+branch, "DIALECT")
}

func readByGit(ctx context.Context, s *server, u user, branch string) error {
	return s.get(ctx, u, "/LEDGER.git/info/refs?service=git-upload-pack", "refs/heads/"+branch)
}

// outcome interprets the JSON of a receipt.
func outcome(text string, err error) error {
	var receipt struct{ Status string }
	if err == nil {
		err = json.Unmarshal([]byte(strings.Trim(text, "[]\n")), &receipt)
	}
	switch {
	case err != nil || receipt.Status == "ok":
		return err
	case receipt.Status == "waiting":
		return errPending
	}
	return errors.New(text)
}

func writeByHTTP(s *server, _ user) func(context.Context, user, string) error {
	return func(ctx context.Context, u user, sku string) error {
		return outcome(s.ask(ctx, u, "POST", "/api/v1/LEDGER/calls", `{"contract":"shop","action":"sell","args":{"sku":"`+sku+`"}}`, ""))
	}
}

// writeSigned sends a signed request without any other credentials.
func writeSigned(s *server, owner user) func(context.Context, user, string) error {
	r, err := s.replica(s.Context(), owner)
	s.check(err)
	return func(ctx context.Context, u user, sku string) error {
		st, err := r.Ask(ctx, u.Key, sale(sku), "")
		if err != nil {
			return err
		}
		line, err := st.Request.Encode()
		s.check(err)
		return outcome(s.ask(ctx, user{}, "POST", "/api/v1/LEDGER/transactions", line, ""))
	}
}

func writeByWebDAV(s *server, _ user) func(context.Context, user, string) error {
	return func(ctx context.Context, u user, name string) error {
		_, err := s.ask(ctx, u, "PUT", "/-/files/LEDGER/"+name, rand.Text(), "")
		return err
	}
}

func (s *server) connect(ctx context.Context, u user, database string) (*pgx.Conn, error) {
	conn, err := pgx.Connect(ctx, "postgres://"+u.Name+":"+u.secret+"@"+s.sql+"/"+database+"?sslmode=disable")
	if err == nil {
		s.Cleanup(func() { _ = conn.Close(context.Background()) })
	}
	return conn, err
}

func readBySQL(ctx context.Context, s *server, u user, branch string) error {
	conn, err := s.connect(ctx, u, branch)
	if err != nil {
		return err
	}
	return conn.QueryRow(ctx, "SELECT sku FROM shop.item WHERE sku = 'tea'").Scan(new(string))
}

// writeBySQL keeps using the connection that it opened first, as a connection pool does.
func writeBySQL(s *server, first user) func(context.Context, user, string) error {
	open, err := s.connect(s.Context(), first, "main")
	s.check(err)
	return func(ctx context.Context, u user, sku string) (err error) {
		conn := open
		if u.Name != first.Name || u.secret != first.secret || open.IsClosed() {
			if conn, err = s.connect(ctx, u, "main"); err != nil {
				return err
			}
		}
		_, err = conn.Exec(ctx, "CALL shop.sell('"+sku+"')")
		return err
	}
}
