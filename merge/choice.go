package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
)

// A choice is a person's answer to a conflict, such as "take the target's price of tea". This file has its public types and encoding, and
// applies choices to the rows of a merge by cell. They are stored in the patch of the merge, so that a verifier can apply them too.

// Side says which value a Choice takes.
type Side = model.Side

// The sides. The numbers are part of the format.
const (
	Ours   = model.Ours
	Theirs = model.Theirs
	Value  = model.Value // the Value of the Choice

	// Engine 2 has choices that need no conflict. They settle violated constraints, and the side effects of discarded calls.
	ForceOurs   = model.ForceOurs   // for a whole row
	ForceTheirs = model.ForceTheirs // for a whole row
	ForceValue  = model.ForceValue  // for a cell
)

// Both loses neither of two new rows. If they have one UNIQUE value, they become one row under the target's key. If they have only one number,
// the source's row gets another one. It is no part of the format, because only restating can follow it.
const Both = model.Both

// A Choice settles one conflict, of a cell or of a whole row.
type Choice = model.Choice

// MaxChoices is how many choices one merge takes. They are arguments of one transaction,
// which has at most 1 MiB.
const MaxChoices = tablerow.MaxChoices

// EncodeChoices gives the canonical encoding of choices, the argument "choices" of a merge's
// patch: a CBOR array in ascending order of key and column, without duplicates.
func EncodeChoices(list []Choice) ([]byte, error) { return tablerow.EncodeChoices(list) }

// DecodeChoices decodes choices and refuses every encoding but the canonical one.
func DecodeChoices(data []byte) ([]Choice, error) { return tablerow.DecodeChoices(data) }

// PatchArgument is the only argument of a merge's patch: the choices. A patch without choices has none.
const PatchArgument = tablerow.PatchArgument

// ChoicesOf reads the choices from the arguments of a merge's patch.
func ChoicesOf(args map[string]any) ([]Choice, error) { return tablerow.ChoicesOf(args) }

// choices indexes Choices by key and column and notes which of them were used.
type choices struct {
	by   map[tablerow.CellName]Choice
	used map[tablerow.CellName]bool

	forces bool // the engine has the choices that need no conflict
}

func indexChoices(list []Choice) *choices {
	return &choices{by: tablerow.ChoicesByCell(list), used: map[tablerow.CellName]bool{}}
}

// settle applies the choices to the conflicts of a row, and then the choices that need no conflict. The other conflicts stay.
func (c *choices) settle(r *Row, l *layout) error {
	if len(c.by) == 0 {
		return nil
	}
	find := func(column int) (Choice, bool) {
		name := tablerow.CellName{Key: string(r.Key)}
		if column != WholeRow {
			name.Column = l.Columns[l.Values[column]].Name
		}
		choice, ok := c.by[name]
		return choice, ok && (c.forces || choice.Take <= Value)
	}
	var left []Conflict
	for _, x := range r.Conflicts {
		if choice, ok := find(x.Column); !ok {
			left = append(left, x)
		} else if err := c.apply(choice, r, x.Column, l); err != nil {
			return err
		} else {
			r.settle(x.Column, choice)
		}
	}
	r.Conflicts = left
	for column := WholeRow; column < len(r.Merged); column++ {
		if choice, ok := find(column); ok && choice.Take > Value {
			if err := c.apply(choice, r, column, l); err != nil {
				return err
			}
			if column == WholeRow {
				r.settle(column, choice)
			}
		}
	}
	return nil
}

// settle notes which side a choice has taken for a column, which SideEffects needs later.
func (r *Row) settle(column int, c Choice) {
	if r.settled == nil {
		r.settled = map[int]Side{}
	}
	r.settled[column] = c.Take.Unforced()
}

// apply sets a cell of the merged row, or the whole row.
func (c *choices) apply(choice Choice, r *Row, column int, l *layout) error {
	c.used[tablerow.CellNameOf(choice)] = true
	take, value := choice.Take.Unforced(), choice.Value
	switch {
	case column == WholeRow:
		r.Merged = r.of(take)
		return nil
	case take != Value:
		value = r.of(take)[column]
	case !l.Columns[l.Values[column]].Takes(value):
		return fault.New(fault.ArgumentMismatch, "Choose a value that the column can hold.", "column %s.%s.%s cannot be set to %v", l.Contract, l.Name, choice.Column, value)
	}
	r.Merged = slices.Clone(r.Merged) // it may be the row of a side
	r.Merged[column] = value
	return nil
}

// unused gives the choices that match no conflict.
func (c *choices) unused(list []Choice) []Choice {
	return slices.DeleteFunc(slices.Clone(list), func(x Choice) bool { return c.used[tablerow.CellNameOf(x)] })
}
