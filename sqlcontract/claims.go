package sqlcontract

import (
	"fmt"
	"maps"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// Claims are what a signer records for later merges, see docs/formats/claims.md. Package repo sets them.
type Claims interface {
	// Encode returns the canonical CBOR of each claim, by its odd key in Header.Extensions.
	Encode() (map[uint64][]byte, error)
}

// roomForSeal is the number of bytes that claims leave free in a transaction, because its signatures are not known yet.
const roomForSeal = 64 << 10

// addClaims adds claims to an unsigned transaction if its version has room for them. So they never change the version, or make it too large.
func (v *VerifiedTransaction) addClaims(claims Claims) error {
	if claims == nil {
		return nil
	}
	encoded, err := claims.Encode()
	if err != nil || len(encoded) == 0 {
		return err
	}

	extended := *v
	extended.header.Extensions = wire.Extensions{}
	for key, data := range encoded {
		extended.header.Extensions[key] = data
	}
	maps.Copy(extended.header.Extensions, v.header.Extensions)
	if extended.raw.Data, err = wire.Marshal(extended.header); err != nil {
		return fmt.Errorf("encoding a transaction: %w", err)
	}
	if extended.size()+roomForSeal <= v.maxSize() {
		*v = extended
	}
	return nil
}
