package history

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge by cell brings the rows of the source's calls without listing these calls. Yet a later merge must know that they are in effect,
// or it would run a sale a second time. So this file merges the calls three-way, like cells. The value of a call in a state is its
// execution that is in effect there, or nothing, and the side that differs from the merge base wins. If people have resolved conflicts in
// the cells that the call wrote, their choices decide.

// Merged returns the execution of the transaction that is in effect after a merge by cell of two blocks. table returns the
// tables that are deployed after the merge.
func (c *PastCall) Merged(ours, theirs objectstore.Hash, bases []objectstore.Hash, choices []model.Choice, table func(key []byte) (*tablerow.Layout, error)) (Execution, error) {
	onOurs, err := c.At(ours)
	if err != nil {
		return onOurs, err
	}
	onTheirs, err := c.At(theirs)
	if err != nil || onOurs.Block == onTheirs.Block {
		return onOurs, err
	}
	base, err := c.Join(bases, c.Run)
	if err != nil {
		return onOurs, err
	}

	winner := onOurs
	theirsChanged := Text(onTheirs) != base
	oursYields := Text(onOurs) == base || Text(onOurs) == ""
	if theirsChanged && oursYields {
		winner = onTheirs
	}
	if len(choices) == 0 {
		return winner, nil
	}
	return c.afterChoices(choices, table, onOurs, onTheirs, winner)
}

// afterChoices returns the execution that is in effect after the choices for the cells that a transaction wrote. The transaction stays in
// effect if one of its cells keeps its value. byDefault is the result of Merged without choices, and wins if a cell has no choice.
func (p *Past) afterChoices(choices []model.Choice, table func(key []byte) (*tablerow.Layout, error), onOurs, onTheirs, byDefault Execution) (Execution, error) {
	cells, rows := model.Cells{}, NewChangeLists(p.History)
	for _, e := range []Execution{onOurs, onTheirs} {
		if err := p.Wrote(rows, cells, e, table); err != nil {
			return byDefault, err
		}
	}

	choiceOf := tablerow.ChoicesByCell(choices)
	hasUnchosen, keepsOurs, keepsTheirs := false, false, false
	for key, columns := range cells {
		layout, err := table([]byte(key))
		if err != nil {
			return byDefault, err
		}
		for i := range columns {
			if i == model.WholeRow && len(columns) > 1 {
				continue // the cells of the row decide
			}
			choice, isChosen := choiceOf[tablerow.CellName{Key: key, Column: ""}]
			if !isChosen && i != model.WholeRow {
				choice, isChosen = choiceOf[tablerow.CellName{Key: key, Column: layout.Columns[layout.Values[i]].Name}]
			}
			if choice.Take == model.ForceValue { // it says nothing about either side
				continue
			}
			hasUnchosen = hasUnchosen || !isChosen
			keepsOurs = keepsOurs || isChosen && choice.Take.Unforced() != model.Theirs
			keepsTheirs = keepsTheirs || isChosen && choice.Take.Unforced() != model.Ours
		}
	}

	takesNoSide := !keepsOurs && !keepsTheirs
	switch {
	case (hasUnchosen || takesNoSide) && !byDefault.Block.IsZero():
		return byDefault, nil
	case keepsOurs && !onOurs.Block.IsZero():
		return onOurs, nil
	case keepsTheirs:
		return onTheirs, nil
	}
	return Execution{}, nil
}

// Join returns the value that several merge bases have together, as after criss-cross merges. It joins them like cells: a value that
// differs from that of their own merge base wins. If two values differ from it, the result is a string that equals no real value.
func (p *Past) Join(bases []objectstore.Hash, valueAt func(block objectstore.Hash) (string, error)) (string, error) {
	joined, err := valueAt(bases[0])
	if err != nil {
		return joined, err
	}
	for i := 1; i < len(bases); i++ {
		next, err := valueAt(bases[i])
		if err != nil {
			return joined, err
		}
		if next == joined {
			continue
		}
		olderBases, err := CommonBases(p.History.MergeBases, bases[:i], bases[i])
		if err != nil {
			return joined, err
		}
		older, err := p.Join(olderBases, valueAt)
		if err != nil {
			return joined, err
		}

		switch older {
		case joined: // only next has changed
			joined = next
		case next: // only joined has changed
		default:
			joined = "both"
		}
	}
	return joined, nil
}

// CommonBases gives the merge bases of one block and each of some others, ascending.
func CommonBases(mergeBases func(a, b objectstore.Hash) ([]objectstore.Hash, error), members []objectstore.Hash, id objectstore.Hash) ([]objectstore.Hash, error) {
	common := map[objectstore.Hash]bool{}
	for _, m := range members {
		ids, err := mergeBases(m, id)
		if err != nil {
			return nil, err
		}
		for _, x := range ids {
			common[x] = true
		}
	}
	return slices.SortedFunc(maps.Keys(common), func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) }), nil
}

// Run returns the result of At as a comparable string, for Join. It is empty if the transaction is not in effect.
func (c *PastCall) Run(head objectstore.Hash) (string, error) {
	e, err := c.At(head)
	if err != nil || e.Block.IsZero() {
		return "", err
	}
	return string(e.Block[:]), nil
}

// Text returns the block of an execution as a comparable string, which is empty if there is none.
func Text(e Execution) string {
	if e.Block.IsZero() {
		return ""
	}
	return string(e.Block[:])
}

// Story returns a comparable string for the fate of the transaction in the state of a block: the execution that is in effect,
// and the reverts that undid it.
func (c *PastCall) Story(head objectstore.Hash) (string, error) {
	story, err := c.Run(head)
	if err != nil || story == "" {
		return "", err
	}
	reverts, err := c.revertsOf(c.Is.Transaction)
	if err != nil {
		return "", err
	}
	for _, r := range reverts {
		by, err := r.Run(head)
		if err != nil {
			return "", err
		}
		if by != "" {
			story += string(r.Is.Transaction[:]) + by
		}
	}
	return story, nil
}
