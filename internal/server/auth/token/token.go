// Package token keeps the tokens of a repository. A token lets a tool that cannot sign use the ledger: the tool
// sends a name and a secret, and the server signs with a key that it keeps for this token alone.
//
//	t, err := token.Find(token.Folder(dir), name, secret)
//
// The name is that of an account in the directory, which decides the account's rights to read and write. The token further
// limits which actions it may call.
//
// # Invariants
//
//   - The secret is stored nowhere. The file has its hash.
//   - A saved change takes effect from the next request on, in every process.
package token

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/xdg-go/scram"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// Token is a key that a server keeps for a tool.
type Token struct {
	Name  string             `json:"name"`           // of its account in the directory
	Calls []string           `json:"calls"`          // the actions that it may call, as contract.action; contract.* is for INSERT, UPDATE and DELETE, and * for all
	Hash  []byte             `json:"hash,omitempty"` // SHA-256 of the secret; absent: nobody can use the token yet
	Login Login              `json:"login"`          // the secret's SCRAM credentials, for SQL clients
	Key   ed25519.PrivateKey `json:"key"`

	Shared *Shared `json:"-"`

	NoRead bool `json:"no_read,omitempty"` // its account gets the role caller in place of writer

	// Proposes marks the token of a bot. Its account writes only branches of its own and merge requests, and the server signs for its clones.
	Proposes bool `json:"proposes,omitempty"`

	Sender   string `json:"sender,omitempty"`   // the key of the sender of signed messages, see SignedBy
	Endpoint string `json:"endpoint,omitempty"` // the id by which that sender knows this receiver

	Schema    string `json:"schema,omitempty"`    // the contract whose tables and rows it may change at the PostgreSQL port
	Semantics string `json:"semantics,omitempty"` // only in tokens of releases up to 1.3, see CheckSemantics
	Locking   string `json:"locking,omitempty"`   // what its transactions lock there, see package lockmode

	Expires time.Time `json:"expires,omitzero"`  // zero: never
	Holders []string  `json:"holders,omitempty"` // on a host: the accounts that have seen its key or a secret
}

// Login has the credentials that verify the secret by SCRAM-SHA-256 (RFC 7677), so that it never crosses the network.
type Login = scram.StoredCredentials

// Iterations of SCRAM for each Login. The secret is random, so that few suffice.
const Iterations = 4096

// NewLogin returns the Login for a random secret.
func NewLogin(secret string) (Login, error) {
	client, err := scram.SHA256.NewClient("", secret, "")
	if err != nil {
		return Login{}, err
	}
	return client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: rand.Text(), Iters: Iterations})
}

const (
	// maxTokens is the maximum number of tokens in a repository. Each request reads them all.
	maxTokens = 100
	// maxCalls is how many actions a token names.
	maxCalls = 100
)

// All lets a token call whatever its account may call.
const All = "*"

// file is in the folder .aergo. Only its owner can read it.
const file = "tokens.json"

// May fails if the token may not call an action. Statements that somebody typed end with a semicolon.
func (t Token) May(contract, action string) error {
	name := contract + "." + action
	if strings.HasSuffix(action, ";") {
		name = contract + ".*"
	}
	writesFiles := (name == "aergofs.put" || name == "aergofs.remove") && slices.Contains(t.Calls, "aergofs.*") // files are written only by these
	if writesFiles || slices.Contains(t.Calls, name) || slices.Contains(t.Calls, All) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "Ask the person who runs the server: aergo token edit "+t.Name+" --call "+strings.Join(append(slices.Clone(t.Calls), name), " --call "), "the token may not call %s", name)
}

// files has the parsed tokens, because a server asks for each statement.
var files = atomicfile.Cache[[]Token]{Name: file, Parse: func(data []byte) (list []Token, err error) {
	err = json.Unmarshal(data, &list)
	return list, err
}}

// A Source has the tokens of one ledger.
type Source interface {
	// Load returns the tokens. Callers share the list, so none may change it.
	Load() ([]Token, error)
}

// A Store is a Source that can be changed.
type Store interface {
	Source
	// Save stores a list in which the token with a name was added, changed or deleted.
	Save(list []Token, changed string) error
}

// Folder is the Store in a folder .aergo.
type Folder string

// Save implements Store.
func (dir Folder) Save(list []Token, _ string) error {
	data, err := json.MarshalIndent(list, "", " ")
	if err == nil {
		err = files.Replace(string(dir), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the tokens: %w", err)
	}
	return nil
}

// Load implements Store.
func (dir Folder) Load() ([]Token, error) {
	list, err := files.Load(string(dir))
	if err != nil {
		return nil, fault.Mark(fmt.Errorf("reading the tokens in .aergo/%s: %w", file, err), fault.LocalFailure, "Correct the file, or copy it from a backup.")
	}
	return list, nil
}

// ErrInvalid is the error for a name and a secret that no token has.
var ErrInvalid error = fault.New(fault.Unauthenticated,
	"Ask an admin for a new secret: aergo token edit NAME --new-secret. If the token was revoked, or a person who knew it has left, "+
		"ask for a token with a new name: aergo token new NAME",
	"the token is not valid: its name or its secret is wrong, or it was revoked")

// AnyName stands for the name of a token if the client has sent only its secret.
const AnyName = "*"

// bearer matches an Authorization header with SECRET or NAME:SECRET. A session is in hexadecimal, and so does not match.
var bearer = lazyregexp.New(`^Bearer (?:([^:\s]+):)?([A-Z2-7]{26,})$`)

// FromBearer returns the token in an Authorization header of the scheme Bearer.
func FromBearer(header string) (name, secret string, ok bool) {
	m := bearer().FindStringSubmatch(header)
	if m == nil {
		return "", "", false
	}
	return cmp.Or(m[1], AnyName), m[2], true
}

// Find returns the token with a name and a secret. Every wrong pair gets the same answer after the same work.
func Find(store Source, name, secret string) (Token, error) {
	list, err := store.Load()
	if err != nil {
		return Token{}, err
	}
	return Match(list, name, secret)
}

// Expired reports whether the token has come to its end.
func (t Token) Expired() bool { return !t.Expires.IsZero() && !time.Now().Before(t.Expires) }

// Match is Find in a list.
func Match(list []Token, name, secret string) (Token, error) {
	hash, found := sha256.Sum256([]byte(secret)), -1
	var refused Token // has only the name, for the log, and only if that is a token's
	for i, t := range list {
		if t.Name == name {
			refused.Name = name
		}
		if subtle.ConstantTimeCompare(t.Hash, hash[:]) == 1 && (t.Name == name || name == AnyName) {
			found = i
		}
	}
	if found < 0 {
		return refused, ErrInvalid
	}
	if t := list[found]; t.Expired() {
		return refused, fault.New(fault.Unauthenticated, "Ask an admin for: aergo token edit "+t.Name+" --expires 90d", "the token has expired, at %s", t.Expires.UTC().Format(time.RFC3339))
	}
	return list[found], nil
}

// Make returns the token with a name. If there is none, it makes one that nobody can use yet.
func Make(store Store, name string) (Token, error) {
	return change(store, name, func(list []Token, i int) ([]Token, error) {
		if i >= 0 {
			return list, nil
		}
		_, key, err := ed25519.GenerateKey(nil)
		return append(list, Token{Name: name, Calls: []string{}, Key: key}), err
	})
}

// Put stores a token that was made on another server, in place of any token with its name.
func Put(store Store, t Token) error {
	_, err := change(store, t.Name, func(list []Token, _ int) ([]Token, error) {
		return append(slices.DeleteFunc(list, func(old Token) bool { return old.Name == t.Name }), t), nil
	})
	return err
}

// Issue returns a new secret for a token. The previous secret becomes invalid.
func Issue(store Store, name string) (secret string, err error) {
	secret = rand.Text()
	hash := sha256.Sum256([]byte(secret))
	login, err := NewLogin(secret)
	if err != nil {
		return "", err
	}
	_, err = edit(store, name, func(t *Token) { t.Hash, t.Login = hash[:], login })
	return secret, err
}

// Allow replaces the actions that a token may call.
func Allow(store Store, name string, calls []string) (Token, error) {
	return edit(store, name, func(t *Token) { t.Calls = calls })
}

// SetNoRead sets whether a token is meant to call without reading.
func SetNoRead(store Store, name string, noRead bool) (Token, error) {
	return edit(store, name, func(t *Token) { t.NoRead = noRead })
}

// SetProposes marks a token as that of a bot, see Token.Proposes.
func SetProposes(store Store, name string) (Token, error) {
	return edit(store, name, func(t *Token) { t.Proposes = true })
}

// SetSQL stores how a token uses the PostgreSQL port. That gives it PostgreSQL's semantics.
func SetSQL(store Store, t Token) (Token, error) {
	return edit(store, t.Name, func(stored *Token) {
		stored.Schema, stored.Semantics, stored.Locking = t.Schema, "", t.Locking
	})
}

// Expire sets the end of a token. Zero means never.
func Expire(store Store, name string, at time.Time) (Token, error) {
	return edit(store, name, func(t *Token) { t.Expires = at })
}

// Revoke invalidates the secret of a token.
func Revoke(store Store, name string) (Token, error) {
	return edit(store, name, func(t *Token) { t.Hash, t.Login = nil, Login{} })
}

// Get returns the token with a name.
func Get(store Store, name string) (Token, error) {
	list, err := store.Load()
	if err != nil {
		return Token{}, err
	}
	i := slices.IndexFunc(list, func(t Token) bool { return t.Name == name })
	if i < 0 {
		return Token{}, notFound(name)
	}
	return list[i], nil
}

func edit(store Store, name string, fn func(*Token)) (Token, error) {
	return change(store, name, func(list []Token, i int) ([]Token, error) {
		if i < 0 {
			return nil, notFound(name)
		}
		fn(&list[i])
		return list, nil
	})
}

// Remove deletes a token with its key.
func Remove(store Store, name string) error {
	_, err := change(store, name, func(list []Token, _ int) ([]Token, error) {
		return slices.DeleteFunc(list, func(t Token) bool { return t.Name == name }), nil
	})
	return err
}

func notFound(name string) error {
	next := "aergo token lists the tokens. If a host has lost one and has kept its roles: aergo remove NAME"
	return fault.New(fault.NoSuchKey, next, "there is no token %q", name)
}

// fileMu is held while the file changes. Only one process has a repository open, but a server runs many
// commands.
var fileMu sync.Mutex

// change replaces the list of tokens by the result of fn, and returns the named token. fn gets that token's index, or -1.
func change(store Store, name string, fn func(list []Token, i int) ([]Token, error)) (t Token, err error) {
	fileMu.Lock()
	defer fileMu.Unlock()
	named := func(t Token) bool { return t.Name == name }
	list, err := store.Load()
	if err == nil {
		list = slices.Clone(list)
		list, err = fn(list, slices.IndexFunc(list, named))
	}
	if err != nil {
		return t, err
	}
	if i := slices.IndexFunc(list, named); i >= 0 {
		t = list[i]
	}
	if err := t.CheckLimits(len(list)); err != nil {
		return t, err
	}
	return t, store.Save(list, name)
}
