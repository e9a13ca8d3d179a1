package repo

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// matchChoices finds the conflicts of a merge to which choices apply. The most specific choice wins: a cell, then
// its row, its column and its table. So the order of the choices does not matter. lost has the
// conflicts of DELTA columns where a choice takes a side without GiveUp, see GivenUp.
func (m MergeResult) matchChoices(more []request.Choice) (list []merge.Choice, lost []Conflict, err error) {
	taken := map[int]request.Choice{}
	index := indexConflicts(m.Conflicts)
	for _, want := range slices.SortedStableFunc(slices.Values(more), func(a, b request.Choice) int { return specificity(b) - specificity(a) }) {
		found := false
		for _, i := range index.candidates(want) {
			c := m.Conflicts[i]
			if !c.Resolvable() || !c.Matches(want) || takesBoth(want) && !index.takesBothFor(c, want) {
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
		for _, unit := range index.units {
			for _, row := range unit.rowsJoinedBy(want) {
				list, found = append(list, row.choiceForBoth(want)), true
			}
		}
		if !found && want.Take == merge.Both {
			return nil, nil, noTwoRowsError(m.Conflicts)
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

// conflictIndex finds the conflicts that a choice may match, so that a choice for each of many conflicts takes linear time.
type conflictIndex struct {
	units []Conflict
	cells []int            // the positions of all other conflicts
	byKey map[string][]int // the same, by the text of the row's key

	hasRowids bool // one of them hasOneRowid
}

func indexConflicts(conflicts []Conflict) conflictIndex {
	index := conflictIndex{byKey: map[string][]int{}, hasRowids: slices.ContainsFunc(conflicts, Conflict.hasOneRowid)}
	for i, c := range conflicts {
		if len(c.Unit) > 0 {
			index.units = append(index.units, c)
			continue
		}
		key := strings.Join(choiceAt(c).Key, ",")
		index.cells = append(index.cells, i)
		index.byKey[key] = append(index.byKey[key], i)
	}
	return index
}

// candidates returns the positions of the conflicts about cells and rows, without those that have another key than the choice.
func (index conflictIndex) candidates(want request.Choice) []int {
	if want.Key == nil {
		return index.cells
	}
	return index.byKey[strings.Join(want.Key, ",")]
}

// Choose returns the choice that settles this conflict with a side, or with merge.Value and a Go value. ok is false if there is none, as for
// the side of a unit that could arrive only in part. For a unit, merge.Both is about the first of its Rows that it can join.
func (c Conflict) Choose(take merge.Side, value any) (_ request.Choice, ok bool, err error) {
	if i := slices.IndexFunc(c.Rows, Conflict.JoinsRows); take == merge.Both && i >= 0 {
		c = c.Rows[i]
	}
	if len(c.Unit) == 0 {
		choice := choiceAt(c)
		choice.Take = take
		if _, isText := value.(mergechoice.Text); isText {
			choice.Value, err = c.cell(value)
		} else if value != nil {
			choice.Value, err = sqlcontract.Param{Name: c.Column, Type: c.typ}.Value(value)
		}
		if side := c.sideWith(choice.Value); take == merge.Value && side != 0 { // that needs no right to set values
			choice.Take, choice.Value = side, nil
		}
		return choice, c.Resolvable() && c.Matches(choice), err
	}

	accept, applies := c.unitChoice(request.Choice{Take: take})
	choice := request.Choice{Transaction: c.Unit[0].Transaction.String(), Take: merge.Ours}
	if accept {
		choice.Take = merge.Theirs
	}
	return choice, applies, nil
}

// sideWith returns the side that has a value in the cell of a conflict, or zero.
func (c Conflict) sideWith(value any) merge.Side {
	switch {
	case c.Kind != string(merge.KindCell) || c.Sum() || len(c.Ours) != 1 || len(c.Theirs) != 1:
	case sqlcontract.SameCell(value, c.Ours[0]):
		return merge.Ours
	case sqlcontract.SameCell(value, c.Theirs[0]):
		return merge.Theirs
	}
	return 0
}

// choices returns what a choice means for a conflict that it matches.
func (c Conflict) choices(want request.Choice) (list []merge.Choice, err error) {
	if want.Take == merge.Both {
		return []merge.Choice{c.choiceForBoth(want)}, nil
	}
	if c.Open() {
		x := merge.Choice{Key: c.key, Column: c.Column, Take: c.side(want.Take)}
		if want.Take == merge.Value {
			x.Value, err = c.cell(want.Value)
		}
		return []merge.Choice{x}, err
	}
	if narrowed := c.narrowed[want.Take]; len(narrowed) > 0 {
		return narrowed, nil
	}
	for _, key := range c.involved {
		list = append(list, merge.Choice{Key: key, Take: want.Take.Forced()})
	}
	return list, nil
}

// side returns the side of the merge that a side of the conflict is.
func (c Conflict) side(take merge.Side) merge.Side {
	switch {
	case c.swapped && take == merge.Ours:
		return merge.Theirs
	case c.swapped && take == merge.Theirs:
		return merge.Ours
	}
	return take
}

// matchUnits finds the conflicts about units to which choices apply, and returns the choices that remain for cells and rows. A side that is
// taken for a whole contract or merge also applies to units. The target's side leaves them out. The source's side accepts a drop or a stale
// read, but no half or repeated work: that needs a choice with Transaction.
func (m MergeResult) matchUnits(more []request.Choice) (units []merge.UnitChoice, others []request.Choice, err error) {
	chosen := map[objectstore.Hash]bool{}
	index := indexConflicts(m.Conflicts)
	for _, want := range slices.SortedStableFunc(slices.Values(more), func(a, b request.Choice) int { return len(b.Transaction) - len(a.Transaction) }) {
		found := false
		for _, c := range index.units {
			accept, applies := c.unitChoice(want)
			if applies && !chosen[c.Unit[0].Transaction] {
				chosen[c.Unit[0].Transaction] = true
				units = append(units, merge.UnitChoice{Transaction: c.Unit[0].Transaction, Accept: accept})
			}
			found = found || applies
		}
		if id, collides := m.collidingEdit(want); !found && collides {
			units, found = append(units, merge.UnitChoice{Transaction: id}), true
		}

		matchesCell := slices.ContainsFunc(index.candidates(want), func(i int) bool { return m.Conflicts[i].Matches(want) })
		switch {
		case takesBoth(want):
			others = append(others, want)
		case want.Transaction != "" && !found:
			return nil, nil, fault.New(fault.NoSuchConflict, "To list the open conflicts: aergo conflicts", "no open conflict is about %s", want)
		case want.Transaction == "" && (matchesCell || !found):
			others = append(others, want)
		}
	}
	return units, others, nil
}

// collidingEdit finds the transaction that a choice leaves out among those that wrote a conflicting cell on the source.
func (m MergeResult) collidingEdit(want request.Choice) (id objectstore.Hash, found bool) {
	if !m.planned || want.Transaction == "" || want.Take != merge.Ours {
		return id, false
	}
	for _, c := range m.Conflicts {
		writers := c.TheirsBy
		if c.swapped {
			writers = c.OursBy
		}
		if i := slices.IndexFunc(writers, hasID(want.Transaction)); i >= 0 {
			return writers[i].Transaction, true
		}
	}
	return id, false
}

func hasID(prefix string) func(ledger.CallSummary) bool {
	return func(call ledger.CallSummary) bool { return strings.HasPrefix(call.Transaction.String(), prefix) }
}

// unitChoice tells whether a choice applies to the unit of a conflict, and whether it accepts the loss.
func (c Conflict) unitChoice(want request.Choice) (accept, applies bool) {
	switch {
	case len(c.Unit) == 0, want.Take != merge.Ours && want.Take != merge.Theirs:
		return false, false
	case want.Transaction != "":
		return want.Take == merge.Theirs, slices.ContainsFunc(c.Unit, hasID(want.Transaction))
	case want.Table != "", want.Contract != "" && want.Contract != c.Contract:
		return false, false
	}
	accept = c.side(want.Take) == merge.Theirs
	return accept, !accept || c.MayAccept()
}

// MayAccept tells whether the conflict is about a unit that the source's side brings whole.
func (c Conflict) MayAccept() bool {
	return c.IfAccepted != "" || merge.FindingKind(c.Kind).MayAccept()
}

// forceValue returns the choice that sets a cell without a conflict, in a row that the merge touches.
func (m MergeResult) forceValue(want request.Choice) (merge.Choice, error) {
	for _, unit := range m.Conflicts {
		for _, c := range unit.Rows {
			if unit.Kind == string(merge.Invalid) && want.Take == merge.Value && want.Key != nil && c.Matches(want) {
				value, err := c.cell(want.Value)
				return merge.Choice{Key: c.key, Column: c.Column, Take: merge.ForceValue, Value: value}, err
			}
		}
	}
	setsCell := want.Take == merge.Value && want.Key != nil
	if setsCell && m.findTouched != nil {
		var err error
		if m.touched, err = m.findTouched(); err != nil {
			return merge.Choice{}, err
		}
	}
	for i := 0; setsCell && i < len(m.touched); i++ {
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
	if text, isText := want.Value.(mergechoice.Text); isText {
		return merge.Choice{}, text.Err
	}
	if slices.ContainsFunc(m.Conflicts, func(c Conflict) bool { return !c.Resolvable() && c.Matches(want) }) {
		return merge.Choice{}, fault.New(fault.NoSuchConflict, "Correct the rows with a call on this branch. Then: aergo merge --continue",
			"no choice can settle %s: that needs engine 2, and a conflict that names a row", want)
	}
	if i := slices.IndexFunc(m.Conflicts, func(c Conflict) bool { return len(c.Unit) > 0 }); i >= 0 && want.Table == "" {
		id := m.Conflicts[i].Unit[0].Transaction.Short()
		return merge.Choice{}, fault.New(fault.NoSuchConflict, "To leave it out: aergo resolve --leave-out "+id+". For the other ways: aergo conflicts",
			"taking this side does not settle the conflict about transaction %s, because it cannot arrive as its author meant it", id)
	}
	return merge.Choice{}, fault.New(fault.NoSuchConflict, "To list the open conflicts: aergo conflicts", "no open conflict matches %s", want.Short())
}

// withLater returns choices together with later ones, which replace those for the same cell or row.
func withLater(choices, later []merge.Choice) (list []merge.Choice) {
	at := map[cellName]int{}
	for _, c := range slices.Concat(choices, later) {
		if i, ok := at[cellName{string(c.Key), c.Column}]; ok {
			list[i] = c
			continue
		}
		at[cellName{string(c.Key), c.Column}], list = len(list), append(list, c)
	}
	return list
}

// cell converts a chosen value for a column whose type has one stored form for each value, such as 12.5 to 12.50.
func (c Conflict) cell(v any) (any, error) {
	if text, isText := v.(mergechoice.Text); isText {
		return text.Cell(sqlcontract.Param{Name: c.Column, Type: c.typ})
	}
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
	case w.Transaction != "", w.Contract != "" && w.Contract != c.Contract, w.Table != "" && !strings.EqualFold(w.Table, c.Table),
		w.Column != "" && !strings.EqualFold(w.Column, c.Column), w.Take == merge.Value && c.Column == "":
		return false
	}
	return w.Key == nil || slices.EqualFunc(w.Key, c.Key, func(text string, v any) bool { return text == sqlvalue.CellText(v) })
}

// choiceAt names the cell or row of a conflict, as a choice does.
func choiceAt(c Conflict) request.Choice {
	if len(c.Unit) > 0 {
		return request.Choice{Transaction: c.Unit[0].Transaction.Short()}
	}
	return request.Choice{Contract: c.Contract, Table: c.Table, Key: slicesx.Map(c.Key, sqlvalue.CellText), Column: c.Column}
}
