// Package mergechoice reads the choices that people type for the conflicts of a merge.
//
// A value is read by the type that its column has on the target. But the source may have renamed or widened that column, and only the merge
// knows the result. So a value that does not fit the target stays text until the merge reads it.
package mergechoice

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Text is the value of a choice that does not fit the schema of the target.
type Text struct {
	Value *string // nil means NULL
	Err   error   // why it does not fit; that is the error if the merge has no such cell either
}

// Parse is request.ParseChoice, but the value of its choice may be a Text.
func Parse(l *ledger.Ledger, into, path, take string, value *string) (request.Choice, error) {
	choice, err := request.ParseChoice(l, into, path, take, value)
	namesCell := choice.Take == merge.Value && choice.Column != "" && choice.Key != nil
	mayFitMerge := fault.Is(err, fault.InvalidChoice) || fault.Is(err, fault.ArgumentMismatch) && value != nil
	if !namesCell || !mayFitMerge {
		return choice, err
	}
	choice.Value = Text{Value: value, Err: err}
	return choice, nil
}

// Set is Parse for a choice that sets a cell.
func Set(l *ledger.Ledger, into, path string, value *string) (request.Choice, error) {
	return Parse(l, into, path, "set", value)
}

// Cell reads the text like an argument that has the name and the type of a column.
func (t Text) Cell(column sqlcontract.Param) (any, error) {
	if t.Value == nil {
		return nil, nil
	}
	set := &sqlcontract.Action{Name: "set", Params: []sqlcontract.Param{column}}
	args, err := set.ParseArgs(map[string]string{column.Name: *t.Value})
	return args[column.Name], err
}
