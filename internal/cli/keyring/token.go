package keyring

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	// tokenPrefix begins the file name of a token in the key folder.
	tokenPrefix = "token-"
	// tokenTimeout is how long the server of a token may take for an answer, and maxTokenAnswer its largest size.
	tokenTimeout   = 30 * time.Second
	maxTokenAnswer = 64 << 10
)

// A tokenKey stands for the key that a server keeps for an access token. That server makes each signature.
type tokenKey struct {
	Address   string            `json:"address"` // of the ledger
	Name      string            `json:"token"`
	Secret    string            `json:"secret"`
	PublicKey ed25519.PublicKey `json:"key"`
}

var _ interface {
	sign.Deputy
	sync.TokenHolder
} = tokenKey{}

// SaveToken asks the server of a ledger for the key of a token, and stores the token in the key folder. It returns its name there.
func (f *Local) SaveToken(ctx context.Context, at sync.Address, name, secret string) (string, error) {
	k := tokenKey{Address: at.String(), Name: name, Secret: secret}
	var answer struct{ Key []byte }
	if err := k.ask(ctx, http.MethodGet, "/token", nil, &answer); err != nil {
		return "", err
	}
	if k.PublicKey = answer.Key; len(k.PublicKey) != ed25519.PublicKeySize {
		return "", fault.New(fault.ProtocolViolation, "", "%s has sent no valid key for the token", at.URL)
	}

	data, err := json.Marshal(k)
	if err != nil {
		return "", err
	}
	ofLedger := sha256.Sum256([]byte(at.URL + " " + name))
	file := tokenPrefix + hex.EncodeToString(ofLedger[:6])
	path, err := f.newFile(file)
	if err != nil {
		return "", err
	}
	if err := atomicfile.Replace(path, data, 0o600); err != nil {
		return "", fmt.Errorf("writing the token: %w", err)
	}
	return file, nil
}

// readToken returns the token in a file of the key folder. ok is false for any other file, which its own reader then reports.
func readToken(path string) (k tokenKey, ok bool) {
	if !strings.HasPrefix(filepath.Base(path), tokenPrefix) {
		return k, false
	}
	data, err := os.ReadFile(path)
	return k, err == nil && json.Unmarshal(data, &k) == nil && len(k.PublicKey) == ed25519.PublicKeySize
}

func (k tokenKey) key(path string) Key {
	return Key{filepath.Base(path), path, keys.Account(k), strings.TrimSpace(keys.PublicLine(k, k.Name))}
}

// Public implements crypto.Signer.
func (k tokenKey) Public() crypto.PublicKey { return k.PublicKey }

var errNoOwnKey = errors.New("a token has no key of its own, and its server signs only the token's branches and merge requests")

// Sign implements crypto.Signer.
func (tokenKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) { return nil, errNoOwnKey }

// SignText implements sign.Deputy.
func (tokenKey) SignText(string, []byte) ([]byte, error) { return nil, errNoOwnKey }

// SignFor implements sign.Deputy. The server signs for its own ledger, so the signature is invalid for any other.
func (k tokenKey) SignFor(purpose sign.Purpose, _, hash [32]byte) ([]byte, error) {
	question := map[string]string{"purpose": string(purpose), "hash": hex.EncodeToString(hash[:])}
	var answer struct{ Signature []byte }
	err := k.ask(context.Background(), http.MethodPost, "/token/signatures", question, &answer)
	return answer.Signature, err
}

// TokenFor implements sync.TokenHolder.
func (k tokenKey) TokenFor(at *url.URL) (name, secret string, ok bool) {
	own, err := url.Parse(k.Address)
	return k.Name, k.Secret, err == nil && own.Scheme == at.Scheme && own.Host == at.Host
}

// ask calls an operation of the ledger's HTTP API.
func (k tokenKey) ask(ctx context.Context, method, operation string, question, answer any) error {
	at, err := sync.ParseAddress(k.Address)
	if err != nil {
		return err
	}
	api, err := url.Parse(at.URL)
	if err != nil {
		return err
	}
	api.Path = "/api/v1" + api.Path + operation
	var body []byte
	if question != nil {
		if body, err = json.Marshal(question); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, api.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	client := &sync.Client{Address: at, Key: k}
	defer client.Close()
	response, err := client.Do(request)
	if err != nil {
		return fault.New(fault.Unreachable, "A token needs its server for each signature.", "the server of the token %s cannot be reached: %w", k.Name, err)
	}
	defer response.Body.Close()
	return readAnswer(response, answer)
}

// readAnswer decodes a response of the HTTP API, or returns its error.
func readAnswer(response *http.Response, answer any) error {
	decoder := json.NewDecoder(io.LimitReader(response.Body, maxTokenAnswer))
	if response.StatusCode == http.StatusOK {
		if err := decoder.Decode(answer); err != nil {
			return fault.New(fault.ProtocolViolation, "", "the answer of the token's server cannot be read: %w", err)
		}
		return nil
	}

	var problem struct{ What, Next string }
	if decoder.Decode(&problem) != nil || problem.What == "" {
		problem.What = response.Status
	}
	code := fault.PermissionDenied // a code of the server could claim a local failure
	switch {
	case response.StatusCode == http.StatusUnauthorized:
		code = fault.Unauthenticated
	case response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= http.StatusInternalServerError:
		code = fault.Unreachable
	}
	return fault.New(code, human.CleanLines(problem.Next), "%s", human.Clean(problem.What))
}
