package sync

import (
	"context"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Bytes encodes a request for Relay.
func (q Request) Bytes() ([]byte, error) { return q.encode() }

// Relay writes the answer to a request for another local process, which reads it with NewReader. key
// identifies the client. If the key may not read the ledger, the answer is a refusal.
func Relay(ctx context.Context, to io.Writer, from Repository, key, request []byte) error {
	q, err := decodeRequest(request)
	if err != nil {
		return err
	}
	what, err := from.Readable(key)
	if f := fault.Of(err); f != nil {
		return refuse(to, f)
	}
	if err != nil {
		return err
	}
	return Send(ctx, to, what, q)
}

// RelayFiles does the same for a request of PartsBytes, whose answer ReadParts reads.
func RelayFiles(ctx context.Context, to io.Writer, from Repository, key, request []byte) error {
	list, err := decodeParts(request)
	if err != nil {
		return err
	}
	files, err := from.Files(key, false)
	if f := fault.Of(err); f != nil {
		return refuse(to, f)
	}
	if err != nil {
		return err
	}
	return SendParts(ctx, to, files, list)
}
