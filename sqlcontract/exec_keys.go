package sqlcontract

import (
	"encoding/binary"
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore"
)

// draw returns the next of the transaction's pseudo-random values for a place.
func (r *run) draw(site string) objectstore.Hash {
	if r.drawn == nil {
		r.drawn = map[string]int64{}
	}
	site = r.contract.contract.Name + " " + site
	r.drawn[site]++
	var salt objectstore.Hash
	if r.header != nil {
		salt = r.header.Salt
	}
	return objectstore.Sum(objectstore.KindSalt, salt[:], fmt.Appendf(nil, "%s %s %d", r.account, site, r.drawn[site]))
}

// nextKey returns the next key of an identity column.
func (r *run) nextKey(table, column string) (int64, error) {
	h := r.draw(table + "." + column)
	return 1<<30 + int64(binary.BigEndian.Uint32(h[:])>>2), nil
}

// newUUID returns the next UUID of a place in the running contract.
func (r *run) newUUID(site string) string {
	h := r.draw(site)
	return formatUUID([16]byte(h[:16]))
}

// formatUUID returns the UUID of version 4 that has these random bits.
func formatUUID(b [16]byte) string {
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
