package sync

import (
	"bytes"
	"crypto"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// greeting is what a client signs to prove that it has a key. It names the server, so that the
// server cannot use it for another server.
type greeting struct {
	Version uint64   `cbor:"1,keyasint"` // 1
	Host    string   `cbor:"2,keyasint"` // as the client called it, with its port
	Server  Pin      `cbor:"3,keyasint"` // pin of the server's certificate; zero if a known authority has signed the certificate
	Time    int64    `cbor:"4,keyasint"` // ms since 1970
	Nonce   [16]byte `cbor:"5,keyasint"`
}

type signedGreeting struct {
	Greeting  []byte         `cbor:"1,keyasint"`
	Signature sign.Signature `cbor:"2,keyasint"`
}

// greet returns the body of a request for a token.
func greet(key crypto.Signer, host string, server Pin, now time.Time, random io.Reader) ([]byte, error) {
	g := greeting{Version: 1, Host: host, Server: server, Time: now.UnixMilli()}
	if _, err := io.ReadFull(random, g.Nonce[:]); err != nil {
		return nil, fmt.Errorf("reading randomness: %w", err)
	}
	data, err := wire.Marshal(g)
	if err != nil {
		return nil, err
	}
	s := signedGreeting{Greeting: data}
	if s.Signature, err = sign.Sign(key, sign.PurposeSession, objectstore.Hash{}, objectstore.Sum(objectstore.KindGreeting, data)); err != nil {
		return nil, err
	}
	return wire.Marshal(s)
}

// sessions has the tokens of a server. Each map has two generations; an entry that is not used for
// a whole generation is deleted.
type sessions struct {
	server Pin
	random io.Reader
	secret []byte // see Options.Secret

	mu      sync.Mutex
	tokens  generations[session]
	greeted generations[struct{}] // hashes of the greetings that were used, since each is valid once
}

type session struct {
	key  []byte
	used time.Time
}

// token checks a greeting and returns a token for its key.
func (s *sessions) token(body []byte, host string, now time.Time) ([]byte, error) {
	var signed signedGreeting
	if err := wire.UnmarshalLimit(body, &signed, maxGreeting); err != nil {
		return nil, err
	}
	var g greeting
	if err := wire.UnmarshalVersion1(signed.Greeting, &g, maxGreeting); err != nil {
		return nil, err
	}
	off := now.Sub(time.UnixMilli(g.Time))
	switch {
	case g.Version != 1 || bareHost(g.Host) != bareHost(host) || g.Server != s.server:
		return nil, lie("the handshake was made for another server, %q", g.Host)
	case off > clockAhead || off < -clockAhead:
		return nil, fault.New(fault.Unauthenticated, "Set the clock of the machine that is wrong.", "the clock of your machine differs from the server's by %v, which is too much to sign in", off.Abs().Round(time.Second))
	}
	id := objectstore.Sum(objectstore.KindGreeting, signed.Greeting)
	if err := sign.Verify(signed.Signature, sign.PurposeSession, objectstore.Hash{}, id); err != nil {
		return nil, err
	}
	token := make([]byte, 32)
	if _, err := io.ReadFull(s.random, token); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.greeted.get(string(id[:])); ok {
		return nil, lie("the handshake was used before")
	}
	s.greeted.set(string(id[:]), struct{}{}, now, 2*clockAhead)
	if s.secret != nil {
		return s.sealed(append(binary.BigEndian.AppendUint64(nil, uint64(now.Add(sealedLife).Unix())), signed.Signature.Key...)), nil
	}
	s.tokens.set(string(token), session{bytes.Clone(signed.Signature.Key), now}, now, tokenLife)
	return token, nil
}

// sealed returns a token that every server with the secret accepts. text is the end of its life, and then the key.
func (s *sessions) sealed(text []byte) []byte {
	mac := hmac.New(sha256.New, s.secret)
	mac.Write(text)
	return mac.Sum(bytes.Clone(text))
}

func (s *sessions) key(token string, now time.Time) ([]byte, bool) {
	raw, err := hex.DecodeString(token)
	if err != nil {
		return nil, false
	}
	if s.secret != nil {
		n := len(raw) - sha256.Size
		if n <= 8 || !hmac.Equal(raw, s.sealed(raw[:n])) || int64(binary.BigEndian.Uint64(raw)) < now.Unix() {
			return nil, false
		}
		return raw[8:n], true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	is, ok := s.tokens.get(string(raw))
	if !ok || now.Sub(is.used) > tokenLife {
		return nil, false
	}
	is.used = now
	s.tokens.set(string(raw), is, now, tokenLife)
	return is.key, true
}

// generations is a map with limited memory. An entry stays for at least life, unless there are too
// many entries.
type generations[V any] struct {
	new, old map[string]V
	begun    time.Time // of new
}

func (g *generations[V]) get(name string) (V, bool) {
	v, ok := g.new[name]
	if !ok {
		v, ok = g.old[name]
	}
	return v, ok
}

func (g *generations[V]) set(name string, v V, now time.Time, life time.Duration) {
	if g.new == nil || len(g.new) >= maxTokens || now.Sub(g.begun) > life {
		g.new, g.old, g.begun = map[string]V{}, g.new, now
	}
	g.new[name] = v
}
