package cli

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/pgwire"
	"github.com/aergo-git/aergo-git/internal/server/token"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A host has no keys, so it has no tokens. For psql, the owner of a ledger gives it a password that reads with his rights.
const (
	passwordPath = "/-/password/" // OWNER/NAME follows
	passwordFile = "password.json"
	passwordUser = "reader"
)

// storedPassword is the content of passwordFile.
type storedPassword struct {
	Login token.Login
	Key   []byte // the public key that has set it
}

// setPassword stores the password of a ledger, and answers with the port for psql.
func (m many) setPassword(s *serving, w http.ResponseWriter, q *http.Request) {
	var p storedPassword
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Minute))
	if p.Key, _ = s.copies.Key(q); p.Key == nil || json.NewDecoder(io.LimitReader(q.Body, 1<<10)).Decode(&p.Login) != nil {
		http.NotFound(w, q)
		return
	}
	r, _, done, err := m.Stay(strings.TrimPrefix(q.URL.Path, passwordPath), p.Key) // it refuses a key that the owner has replaced
	defer done()
	if err != nil || !ownedBy(r, p.Key) {
		http.NotFound(w, q)
		return
	}
	text, _ := json.Marshal(p) // it has only plain fields
	if err := atomicfile.Replace(metadir.Path(r.Dir(), passwordFile), text, 0o600); err != nil {
		s.log.Error("a password is not stored", "error", err)
		http.Error(w, "", http.StatusInternalServerError)
		return
	}
	fmt.Fprint(w, s.sql.Addr().(*net.TCPAddr).Port)
}

func ownedBy(r *repo.Repository, key []byte) bool {
	account, err := r.Ledger().AccountFor(keys.Public(key))
	return err == nil && account == r.Ledger().Owner()
}

// hosted implements postgres.Hosted. Each statement counts as a request against the owner's quota.
type hosted struct {
	many
	place string
	key   []byte
}

func (h *hosted) Name() string { return path.Base(h.place) }

func (h *hosted) User(name string) (u pgwire.User, ok bool, err error) {
	dir := filepath.Join(h.root, h.place)
	if h.Place(dir) != h.place || name != passwordUser {
		return u, false, nil
	}
	var p storedPassword
	text, err := atomicfile.Read(metadir.Path(dir, passwordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return u, false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	h.key = p.Key
	return pgwire.User{Login: p.Login, Key: keys.Public(p.Key), May: func(string, string) error {
		return fault.New(fault.NotProducer, "Write in your own copy, and then: aergo push. For a database that psql can write: aergo serve --sql ADDR", "a host of many ledgers has no key, so psql can only read here")
	}}, err == nil, err
}

func (h *hosted) Open() (l gateway.Ledger, err error) {
	l.Repository, l.Charge, l.Done, err = h.Stay(h.place, h.key)
	return l, err
}

func (a *app) dbPassword(_ *ucli.Context, _ *repo.Repository) error {
	given, err := a.remoteOr("")
	if err != nil {
		return err
	}
	at, err := sync.ParseAddress(given)
	if err != nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	address, err := newPassword(a.ctx, at, key)
	if err != nil {
		return err
	}
	a.Done("The old password is worthless. The new one can read all of this ledger, and is shown only now.")
	a.Say("  psql %s", address)
	return a.document(map[string]string{"sql": address})
}

// newPassword gives a ledger on a host a new password, and returns the address for psql.
func newPassword(ctx context.Context, at sync.Address, key crypto.Signer) (string, error) {
	u, err := url.Parse(at.URL)
	if err != nil {
		return "", err
	}
	secret := rand.Text()
	login, err := token.NewLogin(secret)
	if err != nil {
		return "", err
	}
	text, _ := json.Marshal(login) // it has only plain fields
	ctx, end := context.WithTimeout(ctx, time.Minute)
	defer end()
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, u.Scheme+"://"+u.Host+passwordPath+u.Path[1:], bytes.NewReader(text))
	if err != nil {
		return "", err
	}
	host := &sync.Client{Address: at, Key: key}
	defer host.Close()
	answer, err := host.Do(q)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	var port uint16
	if _, err := fmt.Fscan(io.LimitReader(answer.Body, 10), &port); err != nil || answer.StatusCode != http.StatusOK {
		return "", fault.New(fault.PasswordNotAccepted, "Only the ledger's owner can set it, on a host that runs with: aergo serve --root DIR --sql :5432", "%s does not take a password for psql", at.URL)
	}
	return fmt.Sprintf("postgres://%s:%s@%s%s", passwordUser, secret, net.JoinHostPort(u.Hostname(), fmt.Sprint(port)), u.Path), nil
}
