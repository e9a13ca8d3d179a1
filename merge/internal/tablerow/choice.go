package tablerow

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MaxChoices is how many choices one merge takes. They are arguments of one transaction,
// which has at most 1 MiB.
const MaxChoices = 10_000

// maxChoices bounds the encoded list, in bytes.
const maxChoices = 1 << 20

// EncodeChoices sorts choices by key and column, checks them and encodes them.
func EncodeChoices(list []model.Choice) ([]byte, error) {
	list = slices.Clone(list)
	slices.SortFunc(list, CompareChoices)
	if err := checkChoices(list); err != nil {
		return nil, err
	}
	return wire.Marshal(list)
}

// DecodeChoices refuses every encoding but that of EncodeChoices.
func DecodeChoices(data []byte) ([]model.Choice, error) {
	var list []model.Choice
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

// ChoicesOf reads the choices from the arguments of a patch.
func ChoicesOf(args map[string]any) ([]model.Choice, error) {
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

// CompareChoices orders choices by their keys, and then by their columns.
func CompareChoices(a, b model.Choice) int {
	return cmp.Or(bytes.Compare(a.Key, b.Key), cmp.Compare(a.Column, b.Column))
}

func checkChoices(list []model.Choice) error {
	if len(list) > MaxChoices {
		return fmt.Errorf("%d choices, but one merge takes at most %d", len(list), MaxChoices)
	}
	for i, c := range list {
		if i > 0 && CompareChoices(list[i-1], c) >= 0 {
			return errors.New("the choices of a merge are not in ascending order of key and column")
		}
		if _, _, _, err := sqlcontract.RowKey(c.Key); err != nil {
			return fmt.Errorf("the choices of a merge: %w", err)
		}
		if !wire.IsCell(c.Value) {
			return fmt.Errorf("the value of a choice has the type %T, which no cell has", c.Value)
		}
		sets, forcesRow := c.Take.Unforced() == model.Value, c.Take == model.ForceOurs || c.Take == model.ForceTheirs
		if c.Take < model.Ours || c.Take > model.ForceValue || !sets && c.Value != nil || sets && c.Column == "" || forcesRow && c.Column != "" {
			return errors.New("a choice of a merge must be ours, theirs, or a value for a column")
		}
	}
	return nil
}

// A CellName names a cell by its state key and its column, or a whole row with the column "".
type CellName struct{ Key, Column string }

// CellNameOf returns what a choice settles.
func CellNameOf(c model.Choice) CellName { return CellName{string(c.Key), c.Column} }

// ChoicesByCell returns choices by the cells or rows that they settle.
func ChoicesByCell(list []model.Choice) map[CellName]model.Choice {
	by := make(map[CellName]model.Choice, len(list))
	for _, c := range list {
		by[CellNameOf(c)] = c
	}
	return by
}
