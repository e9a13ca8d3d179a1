package changelog

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Line is one block, or all blocks of one command, such as an import or a merge.
type Line struct {
	Block   objectstore.Hash   // the newest one
	Parents []objectstore.Hash // the blocks of later lines, or blocks after the page
	Branch  string
	Refs    []string // branches and tags
	Time    time.Time

	content
	continues bool // its change has begun before its oldest block
}

// Excludes reports whether the line is a merge that has left out a call.
func (l Line) Excludes() bool {
	return slices.ContainsFunc(l.changes, func(c Change) bool { return c.excluded > 0 })
}

// IsMerge reports whether the line has merged a branch.
func (l Line) IsMerge() bool { return l.changes[0].kind == merged }

// lead returns the index of the change that the line is about.
func (l Line) lead() int { return max(0, slices.IndexFunc(l.changes, Change.needsSetup)) }

// A Page is a part of a history. Each line comes before its parents.
type Page struct {
	Lines []Line
	Next  []objectstore.Hash // the heads of the next page
}

// A Query selects a Page.
type Query struct {
	Heads      []objectstore.Hash // blocks that the visitor may read
	Lines      int
	EveryBlock bool // each block gets a line of its own
}

// Page describes the newest blocks in the history of some heads.
func (r *Reader) Page(ctx context.Context, q Query) (Page, error) {
	names, err := r.view.Names()
	if err != nil {
		return Page{}, err
	}
	p := pager{Reader: r, Query: q, names: names, leaves: maxLeaves, inner: map[objectstore.Hash]bool{}}
	if p.refs, err = r.refsByBlock(); err != nil {
		return Page{}, err
	}

	unread := map[objectstore.Hash]bool{}
	for _, head := range q.Heads {
		unread[head] = true
	}
	read := 0
	for b, err := range r.view.History().Walk(false, q.Heads...) {
		if err != nil {
			return Page{}, err
		}
		if err := ctx.Err(); err != nil {
			return Page{}, err
		}
		fits, err := p.add(b)
		if err != nil {
			return Page{}, err
		}
		if !fits {
			break
		}

		delete(unread, b.ID)
		for _, parent := range b.Parents {
			unread[parent] = true
		}
		read++
		if read >= maxBlocks && !slices.ContainsFunc(p.lines, func(l Line) bool { return l.continues && unread[l.Parents[0]] }) {
			break
		}
	}
	return Page{p.lines, slices.SortedFunc(maps.Keys(unread), func(a, b objectstore.Hash) int { return slices.Compare(a[:], b[:]) })}, nil
}

// refsByBlock returns the names of the branches and tags that point at each block.
func (r *Reader) refsByBlock() (map[objectstore.Hash][]string, error) {
	branches, err := r.view.Branches()
	if err != nil {
		return nil, err
	}
	tags, err := r.view.Tags()
	if err != nil {
		return nil, err
	}

	refs := map[objectstore.Hash][]string{}
	for _, b := range branches {
		refs[b.Head] = append(refs[b.Head], b.Name)
	}
	for _, t := range tags {
		refs[t.Block] = append(refs[t.Block], "tag: "+t.Name)
	}
	return refs, nil
}

// A pager collects the lines of a page from blocks, the newest first.
type pager struct {
	*Reader
	Query
	names  ledger.Names
	refs   map[objectstore.Hash][]string
	leaves uint64                    // that may still be read
	inner  map[objectstore.Hash]bool // the blocks of side branches whose merges have a line
	lines  []Line
}

// add gives a block a line, adds it to one, or leaves it out. It returns false if the block needs a line and the page is full.
func (p *pager) add(b branch.Block) (fits bool, err error) {
	children := p.childrenOf(b.ID)
	if p.inner[b.ID] && len(children) == 0 {
		return true, nil
	}

	content, err := p.countedContent(b)
	if err != nil {
		return false, err
	}

	if !p.EveryBlock && content.isBookkeeping() {
		p.bypass(b, children)
		return true, nil
	}
	mayJoin := !p.EveryBlock && len(children) == 1 && len(p.refs[b.ID]) == 0
	if mayJoin && children[0].continuesWith(b) {
		return true, p.join(children[0], b, content)
	}
	if len(p.lines) == p.Lines {
		return false, nil
	}
	return true, p.addLine(b, content)
}

// countedContent describes a block, with its rows by table as long as the pager may read leaves.
func (p *pager) countedContent(b branch.Block) (content, error) {
	countsRows := b.Changes.Count <= p.leaves
	if countsRows {
		p.leaves -= b.Changes.Count
	}
	return p.contentOf(b, countsRows)
}

// childrenOf returns the lines that follow a block.
func (p *pager) childrenOf(block objectstore.Hash) (children []*Line) {
	for i := range p.lines {
		if slices.Contains(p.lines[i].Parents, block) {
			children = append(children, &p.lines[i])
		}
	}
	return children
}

// bypass gives the children and the names of a block to its only parent.
func (p *pager) bypass(b branch.Block, children []*Line) {
	parent := b.Parents[0]
	for _, child := range children {
		child.Parents[slices.Index(child.Parents, b.ID)] = parent
		child.Parents = slices.Compact(child.Parents)
	}
	p.refs[parent] = append(p.refs[parent], p.refs[b.ID]...)
}

func (p *pager) addLine(b branch.Block, c content) (err error) {
	c.changes = slices.Clone(c.changes)
	line := Line{Block: b.ID, Parents: slices.Clone(b.Parents), Branch: b.Branch.Short(), Refs: p.refs[b.ID], Time: timeOf(b.Time), content: c}
	if name, isNamed := p.names.Branches[b.Branch]; isNamed {
		line.Branch = name
	}
	if !p.EveryBlock {
		if line.continues, err = p.whole.Continues(b); err != nil {
			return err
		}
		if err := p.skipSideBranch(&line, b); err != nil {
			return err
		}
	}
	p.lines = append(p.lines, line)
	return nil
}

// skipSideBranch leaves out the blocks of a side branch that has only carried the change of a line to its branch.
func (p *pager) skipSideBranch(line *Line, b branch.Block) error {
	if line.IsMerge() {
		return p.skipRestating(line)
	}
	lands, err := p.whole.Lands(b)
	if err != nil || !lands {
		return err
	}

	head, err := p.whole.History().Read(b.Parents[1])
	if err != nil {
		return err
	}
	side, err := p.whole.ChangeUpTo(head)
	if err != nil {
		return err
	}
	for _, part := range side {
		p.inner[part.ID] = true
	}
	line.Parents = line.Parents[:1]
	return nil
}

// skipRestating leads the line of a merge to the branch that was asked for, if the merge has restated it on a side branch first.
// All that arrives from there is in the rows of the line.
func (p *pager) skipRestating(line *Line) error {
	history := p.view.History()
	join, err := history.Read(line.changes[0].source)
	if err != nil {
		return err
	}
	name, isNamed := p.names.Branches[join.Branch]
	if len(join.Parents) < 2 || isNamed && !repo.IsSideBranch(name, line.Branch) {
		return nil
	}

	var side []objectstore.Hash
	excluded := 0 // the line's own block does not list these calls again
	for b := join; b.Branch == join.Branch; {
		c, err := p.contentOf(b, false)
		if err != nil {
			return err
		}
		if !c.isOfMerge || b.Time != join.Time || len(side) == maxBlocks {
			return nil
		}
		side = append(side, b.ID)
		excluded += c.changes[0].excluded
		if b, err = history.Read(b.Parents[0]); err != nil {
			return err
		}
	}

	for _, id := range side {
		p.inner[id] = true
	}
	line.changes[0].source = join.Parents[1]
	line.changes[0].excluded += excluded
	line.Parents = []objectstore.Hash{line.Parents[0], join.Parents[1]}
	return nil
}

// continuesWith reports whether a block is the next older one of the line's change.
func (l Line) continuesWith(b branch.Block) bool { return l.continues && b.ID == l.Parents[0] }

// join adds the next older block of its change to a line.
func (p *pager) join(l *Line, b branch.Block, earlier content) (err error) {
	l.Parents[0] = b.Parents[0]
	l.content = earlier.followedBy(l.content)
	l.continues, err = p.whole.Continues(b)
	return err
}

// followedBy returns what a block has done together with the later blocks of its change.
func (c content) followedBy(later content) content {
	all := content{changes: slices.Concat(c.changes, later.changes), more: c.more + later.more, isOfMerge: later.isOfMerge}
	if c.isOfMerge { // one sentence says all about a merge or a cherry-pick, whatever it has restated
		lead := slices.IndexFunc(all.changes, func(c Change) bool { return c.kind == picked })
		if later.changes[0].kind == merged {
			lead = len(c.changes)
		}
		if lead >= 0 {
			return content{changes: []Change{sumOf(all.changes, lead)}, isOfMerge: true}
		}
	}

	if seam := len(c.changes); all.changes[seam-1].isAlike(all.changes[seam]) {
		all.changes[seam-1] = all.changes[seam-1].followedBy(all.changes[seam])
		all.changes = slices.Delete(all.changes, seam, seam+1)
	}
	return all
}

// sumOf returns the change at an index, with the calls and rows of all.
func sumOf(changes []Change, lead int) Change {
	sum := changes[lead]
	for i, c := range changes {
		if i != lead {
			sum = sum.followedBy(c)
		}
	}
	return sum
}
