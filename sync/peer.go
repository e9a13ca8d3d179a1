package sync

import (
	"context"
	"net/http"
)

// peerHeader marks the requests of a peer.
const peerHeader = "Aergo-Peer"

type peerKey struct{}

// AsPeer returns a context for an exchange between equals, in which neither replica is the other's origin. Branches then have the names
// that their creators have signed, and the server publishes no branch that its user has not pushed. A [Client] tells the server, which
// passes such a context to its [Take].
func AsPeer(ctx context.Context) context.Context { return context.WithValue(ctx, peerKey{}, true) }

// IsPeer reports whether a context comes from [AsPeer].
func IsPeer(ctx context.Context) bool { return ctx.Value(peerKey{}) != nil }

// peerRepository is a Repository that tells peers from its other clients.
type peerRepository interface {
	ReadableByPeer(key []byte) (Readable, error)
}

// writePeer adds the mark of its context to the header of a request.
func writePeer(r *http.Request) {
	if IsPeer(r.Context()) {
		r.Header.Set(peerHeader, "1")
	}
}

// readPeer moves the mark in the header of a request to its context.
func readPeer(r *http.Request) *http.Request {
	if r.Header.Get(peerHeader) == "" {
		return r
	}
	return r.WithContext(AsPeer(r.Context()))
}

// readable returns what the client may read.
func (a *asked) readable() (Readable, error) {
	if repository, ok := a.repository.(peerRepository); ok && IsPeer(a.Context()) {
		return repository.ReadableByPeer(a.key)
	}
	return a.repository.Readable(a.key)
}
