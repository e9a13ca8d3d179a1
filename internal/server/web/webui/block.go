package webui

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// blockRecord lets BlockPage embed a block without hiding its field Block.
type blockRecord = jsonview.Block

// BlockPage is the page of a block. The web page shows the whole change to which the block belongs.
type BlockPage struct {
	blockRecord
	MergedRows

	Past pastChange `json:"-"`
}

// MergedRows are the first rows that a merge has changed.
type MergedRows struct {
	Changes []jsonview.Row `json:"changes,omitempty"`
	More    bool           `json:"more,omitempty"` // it has changed more of them
}

func mergedRowsOf(c Change) MergedRows { return MergedRows{c.Rows, c.MoreRows != ""} }

// A pastChange is a change in the history.
type pastChange struct {
	changelog.Sentence
	Change Change
	Merged []changeLine   // the latest changes that it has brought, if it is a merge
	Last   jsonview.Entry // its last block
	Blocks int
	Revert string // the address of its revert, if the visitor can sign one
}

// blockPage shows a block with all its calls.
func blockPage(v *visit) (page, error) {
	rev := v.r.PathValue("block")
	b, err := v.Block(rev)
	if err != nil {
		return page{}, err
	}
	data := BlockPage{blockRecord: jsonview.BlockOf(b)}
	p := page{name: "block", Title: "Block " + b.ID.Short(), Data: &data, list: data.Calls}
	if p.forever = rev == data.Block; p.forever {
		data.Refs = nil // refs can move, so they must not be cached
	}
	if data.Merge != nil {
		p.list = data.Merge.Verdicts
	}
	if !v.wantsData() {
		if data.Past, err = v.pastChangeOf(b); err != nil {
			return page{}, err
		}
		return p, nil
	}
	if data.Merge == nil {
		return p, nil
	}

	if err := v.addOverwritten(data.Merge, b.ID); err != nil {
		return p, err
	}
	p.forever = p.forever && data.Merge.OverwrittenUnknown == ""
	var merged Change
	err = v.addDifference(&merged, b.Parents[0], b.ID)
	data.MergedRows = mergedRowsOf(merged)
	return p, err
}

// addOverwritten adds the values that a merge block has replaced to its record, or why they are not known.
func (v *visit) addOverwritten(m *jsonview.Merge, block objectstore.Hash) error {
	rows, err := v.OverwrittenIn(block)
	if fault.Is(err, fault.Shallow) || fault.Is(err, fault.Restricted) {
		m.OverwrittenUnknown = err.Error()
		return nil
	}
	m.Overwritten = overwritten(rows)
	return err
}

// pastChangeOf returns the change to which a block belongs.
func (v *visit) pastChangeOf(b ledger.BlockInfo) (past pastChange, err error) {
	span, on, err := v.spanOf(b)
	if err != nil {
		return past, err
	}
	if past.Sentence, err = v.sentenceOf(span.Line); err != nil {
		return past, err
	}
	past.Last, past.Blocks = jsonview.EntryOf(b.Entry), len(span.Blocks)
	c := &past.Change
	if len(b.Parents) == 0 {
		c.RowsNote = "The ledger begins with this block."
		return past, nil
	}

	for _, part := range span.Blocks {
		info, err := v.blockOr(b, part.ID)
		if err != nil {
			return past, err
		}
		if err := v.addCallsOf(c, info); err != nil {
			return past, err
		}
		past.Last = jsonview.EntryOf(info.Entry)
	}
	v.shortenLosses(&c.Losses)
	if err := v.addDifference(c, span.Blocks[0].Parents[0], span.Block); err != nil {
		return past, err
	}

	if len(span.Parents) > 1 && !v.Restricted() {
		c.From = v.From(span.Parents[1].String())
		if past.Merged, err = v.mergedLines(span.Parents[0], span.Parents[1]); err != nil {
			return past, err
		}
	}
	if len(c.Rows) > 0 && span.WritesRows() {
		past.Revert, err = v.revertAddress(on, span.Block)
	}
	return past, err
}

// spanOf returns the blocks that belong together with a block, and the branch on which they can be reverted, or "".
func (v *visit) spanOf(b ledger.BlockInfo) (span changelog.Span, on string, err error) {
	if on, err = v.firstBranchWith(b.ID, v.At(), b.Branch); err != nil {
		return span, "", err
	}
	own, err := v.firstBranchWith(b.ID, b.Branch, v.At())
	if err != nil {
		return span, "", err
	}
	head := b.ID
	if own != "" {
		if head, err = v.Resolve(own); err != nil {
			return span, "", err
		}
	}

	reader, err := v.changeReader()
	if err != nil {
		return span, "", err
	}
	span, err = reader.SpanOf(v, b.ID, head)
	return span, on, err
}

// sentenceOf says who has done what, as the list of the history does.
func (v *visit) sentenceOf(line changelog.Line) (changelog.Sentence, error) {
	if len(line.Parents) < 2 {
		return v.words(nil).Line(line), nil
	}
	requests, err := v.mergedRequests()
	return v.words(requests).Line(line), err
}

// mergedLines describes the latest changes that a merge has brought from its source, so that the page names their authors.
func (v *visit) mergedLines(target, source objectstore.Hash) (lines []changeLine, err error) {
	reader, err := v.changeReader()
	if err != nil {
		return nil, err
	}
	found, err := reader.Page(v, changelog.Query{Heads: []objectstore.Hash{source}, Lines: recentLines})
	if err != nil {
		return nil, err
	}

	for _, line := range found.Lines {
		isOld, err := v.History().IsAncestor(line.Block, target)
		if err != nil {
			return nil, err
		}
		if !isOld {
			lines = append(lines, changeLine{line, v.words(nil).Line(line)})
		}
	}
	return lines, nil
}

// firstBranchWith returns the first of some revisions that is a branch and has a block, or "".
func (v *visit) firstBranchWith(block objectstore.Hash, revisions ...string) (string, error) {
	for _, revision := range revisions {
		b, err := v.Branch(revision)
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
			continue
		}
		if err != nil {
			return "", err
		}
		has, err := ledger.Before(v.History(), block, b.Head)
		if err != nil {
			return "", err
		}
		if has && !b.Deleted {
			return b.Name, nil
		}
	}
	return "", nil
}

// blockOr reads a block, unless it is the known one.
func (v *visit) blockOr(known ledger.BlockInfo, id objectstore.Hash) (ledger.BlockInfo, error) {
	if id == known.ID {
		return known, nil
	}
	if err := v.Context.Err(); err != nil {
		return ledger.BlockInfo{}, err
	}
	return v.Block(id.String())
}

// addCallsOf adds the calls and the losses of one block of a change.
func (v *visit) addCallsOf(c *Change, b ledger.BlockInfo) error {
	record := jsonview.BlockOf(b)
	if record.Merge == nil {
		c.Details.Calls = append(c.Details.Calls, record.Calls...)
		for _, call := range record.Calls {
			if call.Status != "ok" && !call.Restated {
				c.Losses.LeftOut = append(c.Losses.LeftOut, call)
			}
		}
		return nil
	}

	if err := v.addOverwritten(record.Merge, b.ID); err != nil {
		return err
	}
	c.Into, c.From = b.Branch, "another branch"
	if record.Merge.Source != "" {
		c.From = v.From(record.Merge.Source)
	}
	c.Losses.add(lossesOf(*record.Merge))
	if earlier := c.Details.Merge; earlier != nil {
		c.Details.Calls = append(c.Details.Calls, slicesx.Map(earlier.Verdicts, func(v jsonview.Verdict) jsonview.Call { return v.Call })...)
	}
	c.Details.Merge = record.Merge
	return nil
}
