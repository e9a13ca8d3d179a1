package sync

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"net/http"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A naming is a signed statement that gives an unregistered branch its name, or deletes it. This package only carries their bytes.

const (
	// namingsWord begins a message of kindRequest that has namings.
	namingsWord = "aergo-namings 1\n"
	// namingsHeader has Request.Namings. A client that does not send it gets no namings.
	namingsHeader = "Aergo-Namings"
	// namingsPerMessage keeps a message below the size of the largest request.
	namingsPerMessage = 100
)

// DigestOf returns the hash of some namings, which must be in the order of their branches' ids. It is never zero.
func DigestOf(namings [][]byte) objectstore.Hash {
	digest := sha256.New()
	for _, data := range namings {
		digest.Write(binary.BigEndian.AppendUint32(nil, uint32(len(data))))
		digest.Write(data)
	}
	return objectstore.Hash(digest.Sum(nil))
}

// writeNamings returns the number of messages and of bytes that it has written.
func writeNamings(to io.Writer, namings [][]byte) (messages, size int, err error) {
	for part := range slices.Chunk(namings[:min(len(namings), MaxNamings)], namingsPerMessage) {
		data, err := wire.Marshal(part)
		if err != nil {
			return messages, size, err
		}
		if err := write(to, kindRequest, []byte(namingsWord), data); err != nil {
			return messages, size, err
		}
		messages++
		size += len(namingsWord) + len(data)
	}
	return messages, size, nil
}

func (r *Reader) readNamings(data []byte) error {
	var part [][]byte
	if err := decode(data, &part); err != nil {
		return err
	}
	isTooLarge := func(naming []byte) bool { return len(naming) > MaxNaming }
	if len(part) == 0 || len(r.Namings)+len(part) > MaxNamings || slices.ContainsFunc(part, isTooLarge) {
		return lie("it sent an empty list of branch names, more than %d of them, or one of more than %d bytes", MaxNamings, MaxNaming)
	}
	r.Namings = append(r.Namings, part...)
	r.size += len(data)
	return nil
}

type namingsKey struct{}

// withKnownNamings returns a context with which a request has the digest of the client's namings.
func withKnownNamings(ctx context.Context, digest objectstore.Hash) context.Context {
	return context.WithValue(ctx, namingsKey{}, digest)
}

func writeKnownNamings(r *http.Request) {
	if digest, has := r.Context().Value(namingsKey{}).(objectstore.Hash); has {
		r.Header.Set(namingsHeader, digest.String())
	}
}

// wantsNamings reports whether the client can read namings, and has other ones.
func (a *asked) wantsNamings(offered [][]byte) bool {
	known := a.Header.Get(namingsHeader)
	return known != "" && known != DigestOf(offered).String()
}
