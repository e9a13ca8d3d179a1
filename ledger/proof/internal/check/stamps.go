package check

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
)

// EarlierRow shows that an ancestor of the proven block had the same row, so that its stamps date the row.
type EarlierRow struct {
	_     struct{}       `cbor:",toarray"`
	Steps []Step         // from the proven block
	Row   rowproof.Proof // without the value
}

// Shows reports whether a block has a row with this stored value, and read it the same way.
func (e *EarlierRow) Shows(b header.Block, row rowproof.Row, value []byte) bool {
	whole := e.Row
	whole.Path.Value = value
	then, err := whole.Verify(b.Header)
	return err == nil && len(e.Row.Path.Value) == 0 && row.Cells != nil && reflect.DeepEqual(then, row)
}

// covering returns the blocks of the proof that cannot be older than what it proves.
func (s *Short) covering() ([]header.Block, error) {
	e := s.File.Earlier
	if e == nil {
		return s.shown(), nil
	}
	if s.File.Row == nil || len(e.Steps) == 0 || len(e.Steps) > len(s.File.Stamps) {
		return nil, errors.New("it has an earlier row that is not needed")
	}
	below := Head{Report: Report{Block: s.Block}}
	for _, step := range e.Steps {
		if err := below.Descend(step); err != nil {
			return nil, err
		}
	}
	if below.Merged() || !e.Shows(below.Block, *s.Row, s.File.Row.Path.Value) {
		return nil, errors.New("its stamped block does not have the same row")
	}
	return append(s.shown(), below.Headers...), nil
}

// readStamps checks that each stamp is about a block that covers what is proven.
func (s *Short) readStamps() error {
	blocks, err := s.covering()
	if err != nil {
		return err
	}
	for _, data := range s.File.Stamps {
		st, err := stamp.Decode(data)
		if err != nil {
			return err
		}
		if st.Ledger != s.Ledger || !slices.ContainsFunc(blocks, func(b header.Block) bool { return b.ID == st.Block && b.Number == st.Number }) {
			return fmt.Errorf("it has a stamp of block %s, which it does not show", st.Block.Short())
		}
		s.stamps = append(s.stamps, st)
	}
	return nil
}

// Stamps returns what witnesses say about the age of what is proven.
func (s *Short) Stamps(t stamp.Trust, open stamp.Opener) []stamp.Finding {
	return slicesx.Map(s.stamps, func(st stamp.Stamp) stamp.Finding { return st.Verify(t, open) })
}
