package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// A ledger that a host only stores has no tokens. For psql, its owner gives it a password that reads with the owner's rights.
const (
	PasswordPath = "/-/password/" // OWNER/NAME follows
	passwordFile = "password.json"
	PasswordUser = "reader"
)

// hasPasswords is false if hosts share a store: a new password would not revoke the old one on the others.
func (m hostService) hasPasswords() bool { return m.set.Store.Address == "" }

// storedPassword is the content of passwordFile.
type storedPassword struct {
	Login token.Login
	Key   []byte // the public key that has set it
}

// readPassword returns the password of a ledger, which is zero if it has none.
func (m hostService) readPassword(place string) (p storedPassword, err error) {
	text, err := atomicfile.Read(metadir.Path(filepath.Join(m.root, place), passwordFile))
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	if err != nil {
		return p, err
	}
	err = json.Unmarshal(text, &p)
	return p, err
}

func (m hostService) passwordLogin(place string) (token.Login, error) {
	p, err := m.readPassword(place)
	return p.Login, err
}

// setPassword stores the password of a ledger, and responds with the port for psql.
func (m hostService) setPassword(s *server, w http.ResponseWriter, q *http.Request) {
	var p storedPassword
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Minute))
	if p.Key, _ = s.replication.Key(q); p.Key == nil || json.NewDecoder(io.LimitReader(q.Body, 1<<10)).Decode(&p.Login) != nil {
		http.NotFound(w, q)
		return
	}
	l, err := m.Stay(strings.TrimPrefix(q.URL.Path, PasswordPath), p.Key) // it refuses a key that the owner has replaced
	defer l.Done()
	if err != nil || !ownedBy(l.Repository, p.Key) {
		http.NotFound(w, q)
		return
	}
	text, _ := json.Marshal(p) // it has only plain fields
	if err := atomicfile.Replace(metadir.Path(l.Dir(), passwordFile), text, 0o600); err != nil {
		s.Log.Error("a password is not stored", "error", err)
		http.Error(w, "", http.StatusInternalServerError)
		return
	}
	fmt.Fprint(w, s.sqlPort())
}

func ownedBy(r *repo.Repository, key []byte) bool {
	account, err := r.Ledger().AccountFor(keys.Public(key))
	return err == nil && account == r.Ledger().Owner()
}

// hostedDatabase implements pgwire.Hosted. Each statement counts as a request against the owner's quota.
type hostedDatabase struct {
	hostService
	place string
	key   []byte
}

func (h *hostedDatabase) Name() string { return path.Base(h.place) }

func (h *hostedDatabase) User(name string) (u pgwire.User, ok bool, err error) {
	if h.api != nil {
		list, err := h.api.Tokens(h.place, name)
		if err != nil {
			return u, false, err
		}
		if u, ok, err = sqlUser(list, name); ok {
			h.key, err = keys.PublicKey(u.Key)
		}
		if ok || err != nil {
			return u, ok, err
		}
	}
	dir := filepath.Join(h.root, h.place)
	if h.Place(dir) != h.place || name != PasswordUser || !h.hasPasswords() {
		return u, false, nil
	}
	p, err := h.readPassword(h.place)
	if err != nil || p.Key == nil {
		return u, false, err
	}
	locksRows, err := lockmode.LocksRows("", os.Getenv)
	if err != nil {
		return u, false, err
	}

	h.key = p.Key
	return pgwire.User{Login: p.Login, Key: keys.Public(p.Key), RowLocks: locksRows, May: func(string, string) error {
		return fault.New(fault.NotProducer, "Write in your own replica, and then: aergo push. For psql to write, run aergo publish and aergo token new.", "this password has no key to sign writes, so psql can only read here")
	}}, true, nil
}

func (h *hostedDatabase) Open() (gateway.Ledger, error) { return h.Stay(h.place, h.key) }
