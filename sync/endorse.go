package sync

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The directory knows a peer by its key, but the peer or its proxy may present the certificate of an authority. Such a peer
// endorses its host name: it signs the name with its key. A server with a certificate of its own endorses nothing, so no
// authority can vouch for an impostor of it.

// challengeSize is the number of random bytes that a client sends for an endorsement.
const challengeSize = 16

// endorsement returns the id that a server signs. The text is no CBOR map, so the signature cannot serve as a greeting.
func endorsement(challenge []byte, host string) objectstore.Hash {
	return objectstore.Sum(objectstore.KindGreeting, slices.Concat([]byte("aergo-git host\n"), challenge, []byte(bareHost(host))))
}

// bareHost spells a host as proxies pass it on: in lower case, and without the port of HTTPS.
func bareHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ":443")) }

// endorse signs the host name of a request, if it is this server's own.
func (h *Server) endorse(w http.ResponseWriter, r *http.Request) {
	challenge, err := readBody(w, r, http.NewResponseController(w), challengeSize)
	if err != nil || len(challenge) != challengeSize || h.Signer == nil || h.Server != (Pin{}) || !h.Named(&url.URL{Host: r.Host}) {
		h.refuse(w, http.StatusNotFound, denied)
		return
	}
	var data []byte
	signature, err := sign.Sign(h.Signer, sign.PurposeSession, objectstore.Hash{}, endorsement(challenge, r.Host))
	if err == nil {
		data, err = wire.Marshal(signature)
	}
	if err != nil {
		h.fails(w, &asked{Request: r}, err)
		return
	}
	_, _ = w.Write(data)
}

// checkEndorsement succeeds if an authority vouches for the host of the address, and the key of the address endorses that host.
func (c *Client) checkEndorsement(ctx context.Context) error {
	u, err := url.Parse(c.Address.URL)
	if err != nil {
		return err
	}
	named := &Client{Address: Address{URL: c.Address.URL}, roots: c.roots}
	defer named.Close()
	challenge := make([]byte, challengeSize)
	_, _ = rand.Read(challenge) // it never fails
	a, _, err := named.post(ctx, "https://"+u.Host+"/v1/endorse", "", bytesOf(challenge), pace{left: firstWait, pause: firstWait})
	if errors.Is(err, errUntrusted) {
		return fault.New(fault.ServerKeyMismatch, "If the peer's certificate comes from a private authority, install that authority on this machine. Otherwise somebody may be listening between you and the peer.",
			"the machine that answers does not present the key of the peer, and %w", err)
	}
	if err != nil {
		return err
	}
	defer a.Close()
	data, err := io.ReadAll(io.LimitReader(a.from, maxGreeting))
	if err != nil {
		return err
	}
	var s sign.Signature
	if wire.Unmarshal(data, &s) == nil && sign.Verify(s, sign.PurposeSession, objectstore.Hash{}, endorsement(challenge, u.Host)) == nil {
		if pin, err := PinOfKey(s.Key); err == nil && pin == c.Address.Server {
			return nil
		}
	}
	return fault.New(fault.ServerKeyMismatch, "The peer needs a current version, the machine key that the directory lists, and this address: aergo serve --address https://HOST:PORT",
		"%s has a valid certificate, but the key of the peer does not confirm that this is its address", u.Host)
}
