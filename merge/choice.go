package merge

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Side says which value a Choice takes.
type Side uint64

// The sides. The numbers are part of the format.
const (
	Ours   Side = 1
	Theirs Side = 2
	Value  Side = 3 // the Value of the Choice

	// Engine 2 has choices that need no conflict. They settle violated constraints, and the side effects of discarded calls.
	ForceOurs   Side = 4 // for a whole row
	ForceTheirs Side = 5 // for a whole row
	ForceValue  Side = 6 // for a cell
)

// Both keeps two rows of a plain database that have one number, and gives that of the source another one. It is no part of the format,
// because only restating can follow it.
const Both Side = 7

// Forced returns the side that takes the same value as s without a conflict.
func (s Side) Forced() Side { return s.plain() + ForceOurs - Ours }

// plain is the inverse of Forced.
func (s Side) plain() Side {
	if ForceOurs <= s && s <= ForceValue {
		return s - ForceOurs + Ours
	}
	return s
}

// String gives the word that the command uses.
func (s Side) String() string {
	switch s.plain() {
	case Ours:
		return "ours"
	case Theirs:
		return "theirs"
	case Value:
		return "set"
	case Both:
		return "both"
	}
	return fmt.Sprintf("unknown side %d", uint64(s))
}

// A Choice settles one conflict, of a cell or of a whole row.
type Choice struct {
	_      struct{} `cbor:",toarray"`
	Key    []byte   // of the row in the state map
	Column string   // "" for a conflict of the whole row, which has no Value
	Take   Side
	Value  any // a cell
}

// MaxChoices is how many choices one merge takes. They are arguments of one transaction,
// which has at most 1 MiB.
const MaxChoices = 10_000

// maxChoices bounds the encoded list, in bytes.
const maxChoices = 1 << 20

// EncodeChoices gives the canonical encoding of choices, the argument "choices" of a merge's
// patch: a CBOR array in ascending order of key and column, without duplicates.
func EncodeChoices(list []Choice) ([]byte, error) {
	list = slices.Clone(list)
	slices.SortFunc(list, compareChoices)
	if err := checkChoices(list); err != nil {
		return nil, err
	}
	return wire.Marshal(list)
}

// DecodeChoices decodes choices and refuses every encoding but the canonical one.
func DecodeChoices(data []byte) ([]Choice, error) {
	var list []Choice
	if err := wire.UnmarshalLimit(data, &list, maxChoices); err != nil {
		return nil, fmt.Errorf("the choices of a merge: %w", err)
	}
	if err := checkChoices(list); err != nil {
		return nil, err
	}
	return list, nil
}

// PatchArgument is the only argument of a merge's patch: the choices. A patch without choices has none.
const PatchArgument = "choices"

// ChoicesOf reads the choices from the arguments of a merge's patch.
func ChoicesOf(args map[string]any) ([]Choice, error) {
	if len(args) == 0 {
		return nil, nil
	}
	data, ok := args[PatchArgument].([]byte)
	if !ok || len(args) != 1 {
		return nil, errors.New("a patch must have exactly one argument, choices")
	}
	list, err := DecodeChoices(data)
	if err == nil && len(list) == 0 {
		err = errors.New("a patch without choices must have no argument")
	}
	return list, err
}

func compareChoices(a, b Choice) int {
	return cmp.Or(bytes.Compare(a.Key, b.Key), cmp.Compare(a.Column, b.Column))
}

func checkChoices(list []Choice) error {
	if len(list) > MaxChoices {
		return fmt.Errorf("%d choices, but one merge takes at most %d", len(list), MaxChoices)
	}
	for i, c := range list {
		if i > 0 && compareChoices(list[i-1], c) >= 0 {
			return errors.New("the choices of a merge are not in ascending order of key and column")
		}
		if _, _, _, err := sqlcontract.RowKey(c.Key); err != nil {
			return fmt.Errorf("the choices of a merge: %w", err)
		}
		if !wire.IsCell(c.Value) {
			return fmt.Errorf("the value of a choice has the type %T, which no cell has", c.Value)
		}
		sets, forcesRow := c.Take.plain() == Value, c.Take == ForceOurs || c.Take == ForceTheirs
		if c.Take < Ours || c.Take > ForceValue || !sets && c.Value != nil || sets && c.Column == "" || forcesRow && c.Column != "" {
			return errors.New("a choice of a merge must be ours, theirs, or a value for a column")
		}
	}
	return nil
}

// choices indexes Choices by key and column and notes which of them were used.
type choices struct {
	by   map[cellName]Choice
	used map[cellName]bool

	forces bool // the engine has the choices that need no conflict
}

type cellName struct{ key, column string }

func (c Choice) name() cellName { return cellName{string(c.Key), c.Column} }

func indexChoices(list []Choice) *choices {
	c := &choices{by: map[cellName]Choice{}, used: map[cellName]bool{}}
	for _, x := range list {
		c.by[x.name()] = x
	}
	return c
}

// settle applies the choices to the conflicts of a row, and then the choices that need no conflict. The other conflicts stay.
func (c *choices) settle(r *Row, l *layout) error {
	if len(c.by) == 0 {
		return nil
	}
	find := func(column int) (Choice, bool) {
		name := cellName{key: string(r.Key)}
		if column != WholeRow {
			name.column = l.Columns[l.Values[column]].Name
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

func (r *Row) settle(column int, c Choice) {
	if r.settled == nil {
		r.settled = map[int]Side{}
	}
	r.settled[column] = c.Take.plain()
}

// apply sets a cell of the merged row, or the whole row.
func (c *choices) apply(choice Choice, r *Row, column int, l *layout) error {
	c.used[choice.name()] = true
	take, value := choice.Take.plain(), choice.Value
	switch {
	case column == WholeRow:
		r.Merged = r.of(take)
		return nil
	case take != Value:
		value = r.of(take)[column]
	case !l.Columns[l.Values[column]].Takes(value):
		return fault.New(fault.ArgumentMismatch, "Choose a value that the column can hold.", "column %s.%s.%s cannot be set to %v", l.contract, l.Name, choice.Column, value)
	}
	r.Merged = slices.Clone(r.Merged) // it may be the row of a side
	r.Merged[column] = value
	return nil
}

// unused gives the choices that match no conflict.
func (c *choices) unused(list []Choice) []Choice {
	return slices.DeleteFunc(slices.Clone(list), func(x Choice) bool { return c.used[x.name()] })
}
