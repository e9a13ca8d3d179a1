package sqlcontract

import (
	"encoding/binary"
	"fmt"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/txformat"
)

// lastHeaders caches recently decoded headers by the first bytes of their ids, because every layer that handles a new
// transaction reads its header.
var lastHeaders [1024]atomic.Pointer[lastHeader]

type lastHeader struct {
	id     objectstore.Hash
	header Header
}

// DecodeHeader decodes the hashed part of a transaction without further checks. The slices in the result may be shared, so do
// not modify their elements.
func DecodeHeader(data []byte) (Header, error) {
	if len(data) > maxCachedHeader {
		return decodeHeader(data)
	}
	id := Transaction{Data: data}.ID()
	place := &lastHeaders[int(binary.BigEndian.Uint16(id[:]))%len(lastHeaders)]
	if last := place.Load(); last != nil && last.id == id {
		return last.header, nil
	}
	h, err := decodeHeader(data)
	if err == nil {
		place.Store(&lastHeader{id, h})
	}
	return h, err
}

func decodeHeader(data []byte) (Header, error) {
	decoded, err := txformat.DecodeHeader(data)
	if err != nil {
		return Header{}, err
	}
	h := Header(decoded)
	if len(data) > maxTransaction && h.Version == 1 && !h.IsRevert() {
		return Header{}, fmt.Errorf("a transaction of %d bytes is over the limit of %d", len(data), maxTransaction)
	}
	return h, nil
}
