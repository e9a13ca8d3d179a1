package repo

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// matchChoices finds the conflicts of a merge to which choices apply. The most specific choice wins: a cell, then
// its row, its column and its table. So the order of the choices does not matter. lost has the
// conflicts of DELTA columns where a choice takes a side without GiveUp, see GivenUp.
func (m MergeResult) matchChoices(more []request.Choice) (list []merge.Choice, lost []Conflict, err error) {
	taken := map[int]request.Choice{}
	for _, want := range slices.SortedStableFunc(slices.Values(more), func(a, b request.Choice) int { return specificity(b) - specificity(a) }) {
		found := false
		for i, c := range m.Conflicts {
			if !c.Resolvable() || !c.Matches(want) {
				continue
			}
			found = true
			if by, ok := taken[i]; ok {
				if specificity(by) == specificity(want) {
					return nil, nil, fault.New(fault.NoSuchConflict, "Give one choice for each conflict.", "the choices for %s and %s apply to the same conflict", by, want)
				}
				continue
			}
			taken[i] = want
			chosen, err := c.choices(want)
			if err != nil {
				return nil, nil, err
			}
			if want.Take != merge.Value && c.Sum() && !want.GiveUp {
				lost = append(lost, c)
			}
			list = append(list, chosen...)
		}
		if !found {
			forced, err := m.forceValue(want)
			if err != nil {
				return nil, nil, err
			}
			list = append(list, forced)
		}
	}
	slices.Reverse(list) // of two choices for a row the more specific one, which came first, stays
	return withLater(nil, list), lost, nil
}

// choices returns what a choice means for a conflict that it matches.
func (c Conflict) choices(want request.Choice) (list []merge.Choice, err error) {
	if c.Open() {
		x := merge.Choice{Key: c.key, Column: c.Column, Take: want.Take}
		if want.Take == merge.Value {
			x.Value, err = c.cell(want.Value)
		}
		return []merge.Choice{x}, err
	}
	for _, key := range c.involved {
		list = append(list, merge.Choice{Key: key, Take: want.Take.Forced()})
	}
	return list, nil
}

// forceValue returns the choice that sets a cell without a conflict, in a row that the merge touches.
func (m MergeResult) forceValue(want request.Choice) (merge.Choice, error) {
	for i := 0; want.Take == merge.Value && want.Key != nil && i < len(m.touched); i++ {
		row := m.touched[i]
		_, _, key, err := sqlcontract.RowKey(row.Key)
		if err != nil {
			return merge.Choice{}, err
		}
		for _, at := range row.Table.Values {
			column := row.Table.Columns[at]
			if c := (Conflict{Contract: row.Contract, Table: row.Table.Name, Key: key, Column: column.Name, typ: column.Type}); row.Merged != nil && c.Matches(want) {
				value, err := c.cell(want.Value)
				return merge.Choice{Key: row.Key, Column: column.Name, Take: merge.ForceValue, Value: value}, err
			}
		}
	}
	if slices.ContainsFunc(m.Conflicts, func(c Conflict) bool { return !c.Resolvable() && c.Matches(want) }) {
		return merge.Choice{}, fault.New(fault.NoSuchConflict, "Correct the rows with a call on this branch. Then: aergo merge --continue",
			"no choice can settle %s: that needs engine 2, and a conflict that names a row", want)
	}
	return merge.Choice{}, fault.New(fault.NoSuchConflict, "To list the open conflicts: aergo conflicts", "no open conflict matches %s", want)
}

// withLater returns choices together with later ones, which replace those for the same cell or row.
func withLater(choices, later []merge.Choice) (list []merge.Choice) {
	type cell struct{ key, column string }
	at := map[cell]int{}
	for _, c := range slices.Concat(choices, later) {
		if i, ok := at[cell{string(c.Key), c.Column}]; ok {
			list[i] = c
			continue
		}
		at[cell{string(c.Key), c.Column}], list = len(list), append(list, c)
	}
	return list
}

// cell converts a chosen value for a column whose type has one stored form for each value, such as 12.5 to 12.50.
func (c Conflict) cell(v any) (any, error) {
	if v == nil || sqlvalue.Of(c.typ).Kind <= sqlvalue.Blob {
		return v, nil
	}
	return sqlcontract.Param{Name: c.Column, Type: c.typ}.Value(v)
}

// specificity returns how specific a choice is.
func specificity(w request.Choice) int {
	n := 0
	for bit, said := range []bool{w.Contract != "", w.Table != "", w.Column != "", w.Key != nil} {
		if said {
			n |= 1 << bit
		}
	}
	return n
}

// Matches reports whether a choice applies to the conflict. An empty field of the choice matches
// everything.
func (c Conflict) Matches(w request.Choice) bool {
	switch {
	case w.Contract != "" && w.Contract != c.Contract, w.Table != "" && !strings.EqualFold(w.Table, c.Table),
		w.Column != "" && !strings.EqualFold(w.Column, c.Column), w.Take == merge.Value && c.Column == "":
		return false
	}
	return w.Key == nil || slices.EqualFunc(w.Key, c.Key, func(text string, v any) bool { return text == sqlvalue.CellText(v) })
}

// choiceAt names the cell or row of a conflict, as a choice does.
func choiceAt(c Conflict) request.Choice {
	return request.Choice{Contract: c.Contract, Table: c.Table, Key: slicesx.Map(c.Key, sqlvalue.CellText), Column: c.Column}
}
