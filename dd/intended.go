package dd

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// intendedExtension is the key of Operation.Intended. It is odd, so programs that do not know it ignore it.
const intendedExtension = 11

// Intended returns RevokeKey.Intended or Erase.Intended as the author has signed it. It decides only whether the
// producer admits the operation, never whether a block is valid. A malformed value counts as none.
func (o Operation) Intended() (ids []object.Hash) {
	data, ok := o.Extensions[intendedExtension]
	if !ok || wire.Unmarshal(data, &ids) != nil {
		return nil
	}
	return ids
}

// extensionsOf returns the extensions of an operation with a change and a message.
func extensionsOf(c Change, message string) (wire.Extensions, error) {
	extensions, err := wire.Extensions(nil).WithMessage(message)
	if err != nil {
		return nil, err
	}

	var intended []object.Hash
	switch c := c.(type) {
	case RevokeKey:
		intended = c.Intended
	case Erase:
		intended = c.Intended
	}
	if len(intended) == 0 {
		return extensions, nil
	}
	return extensions.With(intendedExtension, intended)
}
