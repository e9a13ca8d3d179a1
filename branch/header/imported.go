package header

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// importedKey is the extension of a header that has the id of the block from which a migration made it.
const importedKey = 21

// ImportedFrom returns the id that the block claims to have had in a ledger of format 0, or zero. The claim counts only if the
// directory lists the block under that id.
func (h Header) ImportedFrom() (old object.Hash) {
	if data := h.Extensions[importedKey]; data == nil || h.Engine < 2 || wire.Unmarshal(data, &old) != nil {
		return object.Hash{}
	}
	return old
}

// SetImportedFrom is the inverse of ImportedFrom.
func (h *Header) SetImportedFrom(old object.Hash) (err error) {
	h.Extensions, err = wire.Extensions(h.Extensions).With(importedKey, old)
	return err
}
