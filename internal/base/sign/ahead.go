package sign

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/aergo-git/aergo-git/internal/base/memo"
)

// proven has the digests of signatures that Ahead has found valid. The validity of a signature depends on nothing but its digest.
var proven = memo.Map[[sha256.Size]byte, struct{}]{Limit: 4096}

// Ahead verifies signatures in a batch, before a caller checks them one at a time. Those checks then skip the curve for the valid
// ones. Ahead gives no verdict: a seal that is malformed or false is found by its own check. The zero value is ready.
type Ahead struct {
	items []batchItem
}

// AddSeal adds the signatures of an encoded seal.
func (a *Ahead) AddSeal(data []byte, p Purpose, ledger, hash [32]byte) {
	seal, err := ParseSeal(data)
	if err != nil {
		return // its own check reports that
	}
	for _, s := range seal.Signatures {
		a.items = append(a.items, batchItem{s, Message(p, ledger, hash)})
	}
}

// leastAhead is the number of signatures from which a batch is faster than single checks.
const leastAhead = 4

// Verify verifies the added signatures, and forgets them.
func (a *Ahead) Verify() {
	items := a.items
	a.items = nil
	if len(items) < leastAhead {
		return
	}

	for i, isBad := range NewKeyCache(len(items)).findBad(items) {
		if !isBad {
			proven.Put(items[i].digest(), struct{}{})
		}
	}
}

// isProven reports whether Ahead has found the signature valid.
func (i batchItem) isProven() bool {
	_, ok := proven.Get(i.digest())
	return ok
}

// digest covers the whole signature and its message.
func (i batchItem) digest() [sha256.Size]byte {
	data := append(make([]byte, 0, 256), i.s.Scheme)
	for _, part := range [][]byte{i.s.Key, i.s.Bytes, i.message} {
		data = binary.AppendUvarint(data, uint64(len(part)))
		data = append(data, part...)
	}
	return sha256.Sum256(data)
}
