package changelog

import (
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Stream makes the lines of a history of any length. Unlike a page, it shows bookkeeping, so its first line has its first block.
// It joins only blocks that it gets one after the other.
type Stream struct {
	pager                            // its lines have only the line that the next block may join
	wanted map[objectstore.Hash]bool // the parents of finished lines, until they arrive
}

// NewStream begins a history. With everyBlock, each block gets a line of its own.
func (r *Reader) NewStream(everyBlock bool) (*Stream, error) {
	names, err := r.view.Names()
	if err != nil {
		return nil, err
	}
	refs, err := r.refsByBlock()
	if err != nil {
		return nil, err
	}
	query := Query{Lines: math.MaxInt, EveryBlock: everyBlock}
	p := pager{Reader: r, Query: query, names: names, refs: refs, inner: map[objectstore.Hash]bool{}}
	return &Stream{pager: p, wanted: map[objectstore.Hash]bool{}}, nil
}

// Add takes the next block, which must come before its parents. begins tells whether the block begins a line. Then finished has the
// line before it, if there is one.
func (s *Stream) Add(b branch.Block) (finished []Line, begins bool, err error) {
	hasOtherChild := s.wanted[b.ID]
	delete(s.wanted, b.ID)
	isAwaited := len(s.childrenOf(b.ID)) > 0
	if s.inner[b.ID] && !isAwaited && !hasOtherChild {
		return nil, false, nil
	}

	content, err := s.contentOf(b, b.Changes.Count <= maxLeaves)
	if err != nil {
		return nil, false, err
	}
	mayJoin := !s.EveryBlock && isAwaited && !hasOtherChild && len(s.refs[b.ID]) == 0
	if mayJoin && s.lines[0].continuesWith(b) {
		return nil, false, s.join(&s.lines[0], b, content)
	}

	finished = s.Finish()
	delete(s.wanted, b.ID)
	return finished, true, s.addLine(b, content)
}

// Finish returns the line that has begun last, if there is one. No further block joins it.
func (s *Stream) Finish() []Line {
	finished := slices.Clone(s.lines)
	for _, line := range finished {
		for _, parent := range line.Parents {
			s.wanted[parent] = true
		}
	}
	s.lines = nil
	return finished
}
