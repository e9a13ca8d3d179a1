package waiting

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// JudgedWork is stored for a branch after its waiting work was planned again.
type JudgedWork struct {
	Head     objectstore.Hash   `cbor:"1,keyasint"`
	Planned  []objectstore.Hash `cbor:"2,keyasint"` // the requests that have replaced the work
	Excluded []objectstore.Hash `cbor:"3,keyasint"` // the transactions of the work that would fail, and still wait
}

// MadeOnHead returns the waiting steps that count as made on Head. Once the planned requests have gone, the excluded ones are planned anew.
func (j JudgedWork) MadeOnHead(steps []request.Step) []objectstore.Hash {
	isPlanned := slicesx.Set(j.Planned)
	if !slices.ContainsFunc(steps, func(s request.Step) bool { return isPlanned[s.ID] }) {
		return nil
	}
	return slices.Concat(j.Planned, j.Excluded)
}

// JudgedWorkOf returns what is stored for a branch, or the zero value.
func JudgedWorkOf(l *ledger.Ledger, id branch.ID) (judged JudgedWork, err error) {
	data, err := l.Store().Ref(JudgedWorkRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return judged, nil
	}
	if err != nil {
		return judged, err
	}
	return judged, wire.Unmarshal(data, &judged)
}

// JudgedWorkRef returns the name under which the JudgedWork of a branch is stored.
func JudgedWorkRef(id branch.ID) string { return "planned-work/" + id.String() }

// BasesOf returns for each step the block on which it was made. A step that does not record that counts as made with the next one.
func BasesOf(l *ledger.Ledger, steps []request.Step, id branch.ID, head objectstore.Hash) ([]objectstore.Hash, error) {
	if len(steps) == 0 {
		return nil, nil
	}
	judged, err := JudgedWorkOf(l, id)
	if err != nil {
		return nil, err
	}
	isJudged := slicesx.Set(judged.MadeOnHead(steps))
	earlierHeads, err := EarlierHeadsOfWork(l, id, head)
	if err != nil {
		return nil, err
	}

	bases, next := make([]objectstore.Hash, len(steps)), head
	for i, step := range slices.Backward(steps) {
		base := judged.Head
		if !isJudged[step.ID] {
			if base, err = RecordedBase(l, step, head, earlierHeads); err != nil {
				return nil, err
			}
		}
		next = cmp.Or(base, next)
		bases[i] = next
	}
	return bases, nil
}

// BlockSeenBy returns the last block below head that the author of the step had, or zero if the step does not say.
func BlockSeenBy(l *ledger.Ledger, s request.Step, head objectstore.Hash) (objectstore.Hash, error) {
	top, err := l.History().Number(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	for _, t := range s.Transactions {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return objectstore.Hash{}, err
		}
		basis, has, err := h.Basis()
		if err != nil {
			return objectstore.Hash{}, err
		}
		if has && basis.Seen > 0 && basis.Seen <= top {
			return l.History().AtNumber(head, branch.Number(basis.Seen))
		}
	}
	return objectstore.Hash{}, nil
}

// RecordedBase returns the block on which a step was made, or zero. earlierHeads is the result of EarlierHeadsOfWork.
func RecordedBase(
	l *ledger.Ledger, step request.Step, head objectstore.Hash, earlierHeads map[objectstore.Hash]objectstore.Hash,
) (objectstore.Hash, error) {
	earlier := earlierHeads[step.ID]
	seen, err := BlockSeenBy(l, step, cmp.Or(earlier, head))
	return cmp.Or(seen, earlier), err
}
