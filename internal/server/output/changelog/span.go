package changelog

import (
	"context"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Span is a line with its blocks.
type Span struct {
	Line
	Blocks []branch.Block // in one first-parent history, the oldest first
}

// IsImport reports whether the span has loaded the rows of a file.
func (s Span) IsImport() bool {
	return slices.ContainsFunc(s.changes, func(c Change) bool { return c.kind == imported })
}

// WritesRows reports whether the span has done more than deploy contracts, grant roles and keep the books.
func (s Span) WritesRows() bool {
	return slices.ContainsFunc(s.changes, func(c Change) bool { return c.kind != deployed && c.kind != granted && c.kind != upkeep })
}

// SpanOf returns the line to which a block belongs in the history of head. The visitor must be able to read both blocks. Unlike on a page,
// the line is whole even if a branch or a tag names a block in its middle.
func (r *Reader) SpanOf(ctx context.Context, block, head objectstore.Hash) (Span, error) {
	b, err := r.view.History().Read(block)
	if err != nil {
		return Span{}, err
	}
	blocks, err := r.whole.ChangeOf(b, head)
	if err != nil {
		return Span{}, err
	}
	names, err := r.view.Names()
	if err != nil {
		return Span{}, err
	}

	p := pager{Reader: r, Query: Query{Lines: math.MaxInt}, names: names, leaves: maxLeaves, inner: map[objectstore.Hash]bool{}}
	for i, part := range slices.Backward(blocks) {
		if err := ctx.Err(); err != nil {
			return Span{}, err
		}
		c, err := p.countedContent(part)
		if err != nil {
			return Span{}, err
		}
		if i == len(blocks)-1 {
			err = p.addLine(part, c)
		} else {
			err = p.join(&p.lines[0], part, c)
		}
		if err != nil {
			return Span{}, err
		}
	}
	return Span{Line: p.lines[0], Blocks: blocks}, nil
}
