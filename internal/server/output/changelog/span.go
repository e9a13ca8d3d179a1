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
	// Rows is Blocks without the deploys and roles that prepare or complete an import.
	Rows []branch.Block
}

// IsImport reports whether the span has loaded the rows of a file.
func (s Span) IsImport() bool {
	return slices.ContainsFunc(s.changes, func(c Change) bool { return c.kind == imported })
}

// firstLookAhead is how many later blocks SpanOf reads at first. It doubles that number until it has found the end of the line.
const firstLookAhead = 4

// SpanOf returns the line to which a block belongs in the history of head. If the first-parent history of head lacks the block, the line
// ends with it. The visitor must be able to read both blocks. Unlike on a page, the line is always whole, because a revert must not undo a part.
func (r *Reader) SpanOf(ctx context.Context, block, head objectstore.Hash) (Span, error) {
	b, err := r.view.History().Read(block)
	if err != nil {
		return Span{}, err
	}
	own, err := r.contentOf(b, false)
	if err != nil {
		return Span{}, err
	}
	if own.isBookkeeping() {
		return r.spanFrom(ctx, b.ID, b, pager{Query: Query{EveryBlock: true}})
	}

	last, err := r.lastOfLine(ctx, b, head)
	if err != nil {
		return Span{}, err
	}
	return r.spanFrom(ctx, last, b, pager{leaves: maxLeaves})
}

// lastOfLine returns the newest block of the line that has b.
func (r *Reader) lastOfLine(ctx context.Context, b branch.Block, head objectstore.Hash) (objectstore.Hash, error) {
	history := r.view.History()
	isOnBranch, err := history.OnLine(b.ID, head)
	if err != nil || !isOnBranch {
		return b.ID, err
	}
	newest, err := history.Read(head)
	if err != nil {
		return b.ID, err
	}

	for ahead := branch.Number(firstLookAhead); ; ahead *= 2 {
		id, err := history.AtNumber(head, min(b.Number+ahead, newest.Number))
		if err != nil {
			return b.ID, err
		}
		top, err := history.Read(id)
		if err != nil {
			return b.ID, err
		}
		span, err := r.spanFrom(ctx, id, b, pager{})
		if err != nil {
			return b.ID, err
		}

		mayGoOn := span.Block == id || top.Time == b.Time // only the last block of a merge joins the others
		if !mayGoOn || id == head {
			return span.Block, nil
		}
	}
}

// spanFrom makes the lines of the first-parent history of top, as a page does, and returns the one that has the wanted block.
func (r *Reader) spanFrom(ctx context.Context, top objectstore.Hash, wanted branch.Block, p pager) (span Span, err error) {
	if p.names, err = r.view.Names(); err != nil {
		return span, err
	}
	p.Reader, p.Lines = r, math.MaxInt
	p.refs, p.inner = map[objectstore.Hash][]string{}, map[objectstore.Hash]bool{}

	for b, err := range r.view.History().Walk(true, top) {
		if err != nil {
			return span, err
		}
		if err := ctx.Err(); err != nil {
			return span, err
		}
		lines := len(p.lines)
		if _, err := p.add(b); err != nil {
			return span, err
		}

		beginsLine, isEarlier := len(p.lines) > lines, b.Number < wanted.Number
		if isEarlier && beginsLine {
			break
		}
		if beginsLine {
			span.Blocks = nil
		}
		if len(p.lines) > 0 {
			span.Line, span.Blocks = p.lines[len(p.lines)-1], append(span.Blocks, b)
		}
	}

	slices.Reverse(span.Blocks)
	return span, r.trim(&span)
}

// trim removes the bookkeeping before a span, and sets its Rows.
func (r *Reader) trim(span *Span) error {
	first, last := -1, -1 // of the blocks with rows
	start := -1
	for i, b := range span.Blocks {
		c, err := r.contentOf(b, false)
		if err != nil {
			return err
		}
		if start < 0 && !c.isBookkeeping() {
			start = i
		}
		hasRows := slices.ContainsFunc(c.changes, func(c Change) bool { return c.kind != deployed && c.kind != granted && c.kind != upkeep })
		if !hasRows && !c.isOfMerge {
			continue
		}
		if last = i; first < 0 {
			first = i
		}
	}

	if first >= 0 {
		span.Rows = span.Blocks[first : last+1]
	}
	span.Blocks = span.Blocks[max(start, 0):]
	return nil
}
