package claims

import "github.com/aergo-git/aergo-git/internal/base/wire"

// choicesKey is the key of Choices in the extensions of a merge record.
const choicesKey = 11

// Choices maps the index of a verdict to the rows of its transaction in which somebody has resolved a conflict. A row is an index into the
// changes that the transaction has in the block which the verdict names. An empty list stands for all changes that it has in the block of
// the record.
type Choices map[uint64][]uint32

// ChoicesOf reads the choices in the extensions of a merge record.
func ChoicesOf(e wire.Extensions) Choices { return read[Choices](e, choicesKey) }

// AddTo returns the extensions of a merge record with the choices added, if there are any.
func (c Choices) AddTo(e wire.Extensions) (wire.Extensions, error) {
	if len(c) == 0 {
		return e, nil
	}
	return with(e, choicesKey, c)
}
