// Package token keeps the tokens of a repository. A token lets a tool that cannot sign use the ledger: the tool
// sends a name and a secret, and the server signs with a key that it keeps for this token alone.
//
//	t, err := token.Find(dir, name, secret)
//
// The name is that of an account in the directory, which decides the account's rights to read and write. The token further
// limits which actions it may call.
//
// # Invariants
//
//   - The secret is stored nowhere. The file has its hash.
//   - Each Find reads the file, so a change takes effect from the next request on.
package token

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/xdg-go/scram"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Token is a key that a server keeps for a tool.
type Token struct {
	Name  string             `json:"name"`           // of its account in the directory
	Calls []string           `json:"calls"`          // the actions that it may call, as contract.action; contract.* is for INSERT, UPDATE and DELETE, and * for all
	Hash  []byte             `json:"hash,omitempty"` // SHA-256 of the secret; absent: nobody can use the token yet
	Login Login              `json:"login"`          // the secret's SCRAM credentials, for SQL clients
	Key   ed25519.PrivateKey `json:"key"`

	Sender string `json:"sender,omitempty"` // the key of the sender of signed messages, see SignedBy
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
	if slices.Contains(t.Calls, name) || slices.Contains(t.Calls, All) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "Ask the person who runs the server: aergo token edit "+t.Name+" --call "+strings.Join(append(slices.Clone(t.Calls), name), " --call "), "the token may not call %s", name)
}

// cache is the file that List has parsed last. A server asks for each statement, and parsing takes longer than a small query.
var cache atomic.Pointer[tokens]

type tokens struct {
	data []byte
	list []Token
}

// List returns the tokens in a folder .aergo. Callers share the list, so none may change it.
func List(dir string) (list []Token, err error) {
	data, err := atomicfile.Read(filepath.Join(dir, file))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if last := cache.Load(); err == nil && last != nil && bytes.Equal(last.data, data) {
		return last.list, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &list)
	}
	if err != nil {
		return nil, fault.Mark(fmt.Errorf("reading the tokens in .aergo/%s: %w", file, err), fault.LocalFailure, "Correct the file, or copy it from a backup.")
	}
	cache.Store(&tokens{data, list})
	return list, nil
}

// Find returns the token with a name and a secret. Every wrong pair gets the same answer after the same work.
func Find(dir, name, secret string) (Token, error) {
	list, err := List(dir)
	if err != nil {
		return Token{}, err
	}
	hash, found := sha256.Sum256([]byte(secret)), -1
	for i, t := range list {
		if subtle.ConstantTimeCompare(t.Hash, hash[:]) == 1 && t.Name == name {
			found = i
		}
	}
	if found < 0 {
		return Token{}, fault.New(fault.Unauthenticated, "Ask the person who runs the server for a new secret: aergo token edit NAME --new-secret", "the token is not valid: its name or its secret is wrong, or it was revoked")
	}
	return list[found], nil
}

// Make returns the token with a name. If there is none, it makes one that nobody can use yet.
func Make(dir, name string) (Token, error) {
	return change(dir, name, func(list []Token, i int) ([]Token, error) {
		if i >= 0 {
			return list, nil
		}
		_, key, err := ed25519.GenerateKey(nil)
		return append(list, Token{Name: name, Calls: []string{}, Key: key}), err
	})
}

// Put stores a token that was made on another server, in place of any token with its name.
func Put(dir string, t Token) error {
	_, err := change(dir, t.Name, func(list []Token, _ int) ([]Token, error) {
		return append(slices.DeleteFunc(list, func(old Token) bool { return old.Name == t.Name }), t), nil
	})
	return err
}

// Issue returns a new secret for a token. The previous secret becomes invalid.
func Issue(dir, name string) (secret string, err error) {
	secret = rand.Text()
	hash := sha256.Sum256([]byte(secret))
	login, err := NewLogin(secret)
	if err != nil {
		return "", err
	}
	_, err = edit(dir, name, func(t *Token) { t.Hash, t.Login = hash[:], login })
	return secret, err
}

// Allow replaces the actions that a token may call.
func Allow(dir, name string, calls []string) (Token, error) {
	return edit(dir, name, func(t *Token) { t.Calls = calls })
}

// Revoke invalidates the secret of a token.
func Revoke(dir, name string) (Token, error) {
	return edit(dir, name, func(t *Token) { t.Hash, t.Login = nil, Login{} })
}

// Get returns the token with a name.
func Get(dir, name string) (Token, error) {
	list, err := List(dir)
	if err != nil {
		return Token{}, err
	}
	i := slices.IndexFunc(list, func(t Token) bool { return t.Name == name })
	if i < 0 {
		return Token{}, notFound(name)
	}
	return list[i], nil
}

func edit(dir, name string, fn func(*Token)) (Token, error) {
	return change(dir, name, func(list []Token, i int) ([]Token, error) {
		if i < 0 {
			return nil, notFound(name)
		}
		fn(&list[i])
		return list, nil
	})
}

// Remove deletes a token with its key.
func Remove(dir, name string) error {
	_, err := change(dir, name, func(list []Token, _ int) ([]Token, error) {
		return slices.DeleteFunc(list, func(t Token) bool { return t.Name == name }), nil
	})
	return err
}

func notFound(name string) error {
	return fault.New(fault.NoSuchKey, "aergo token lists the tokens.", "there is no token %q", name)
}

// fileMu is held while the file changes. Only one process has a repository open, but a server runs many
// commands.
var fileMu sync.Mutex

// change replaces the list of tokens by the result of fn, and returns the named token. fn gets that token's index, or -1.
func change(dir, name string, fn func(list []Token, i int) ([]Token, error)) (t Token, err error) {
	fileMu.Lock()
	defer fileMu.Unlock()
	named := func(t Token) bool { return t.Name == name }
	list, err := List(dir)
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
	if len(list) > maxTokens || len(t.Calls) > maxCalls {
		return t, fault.New(fault.InvalidArgument, "Revoke the tokens that nobody uses: aergo token", "a ledger has at most %d tokens, and a token at most %d actions", maxTokens, maxCalls)
	}
	data, err := json.MarshalIndent(list, "", "  ")
	if err == nil {
		err = atomicfile.Replace(filepath.Join(dir, file), data, 0o600)
	}
	if err != nil {
		return t, fmt.Errorf("writing the tokens: %w", err)
	}
	return t, nil
}
