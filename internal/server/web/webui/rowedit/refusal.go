package rowedit

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Refusal says why a cell or a row cannot be saved.
type Refusal struct {
	Edit    int     `json:"edit"`   // its index
	Column  string  `json:"column"` // empty: the whole row
	Text    string  `json:"text"`
	Stale   bool    `json:"stale"` // somebody has changed the cell to Current
	Current *string `json:"current"`
}

// Refusals is an error. It is never empty.
type Refusals []Refusal

func (r Refusals) Error() string { return r.Unwrap().Error() }

func (r Refusals) Unwrap() error {
	return fault.New(fault.InvalidArgument, "Correct the marked cells.", "nothing was saved: %s", r[0].Text)
}

// Details returns what package signing sends to the page.
func (r Refusals) Details() any { return r }

func (r Refusals) orNil() error {
	if len(r) == 0 {
		return nil
	}
	return r
}

// Quote shows a value so that no other looks the same.
func Quote(text *string) string {
	if text == nil {
		return "no value"
	}
	return strconv.Quote(*text)
}

func reason(err error) string {
	if f := fault.Of(err); f != nil {
		return f.What
	}
	return err.Error()
}

// concernsRow tells whether a statement has failed because of the values of its row.
func concernsRow(err error) bool {
	return slices.ContainsFunc([]string{
		fault.CheckViolation, fault.UniqueViolation, fault.NotNullViolation, fault.ForeignKeyViolation, fault.InvariantViolation,
		fault.AppendOnlyViolation, fault.RequireFailed, fault.UnstorableValue, fault.NumericOverflow, fault.InvalidJSON,
	}, func(code string) bool { return fault.Is(err, code) })
}

// locate puts a failure at the cells that its constraint names, or else at the only changed cell, or else at the row.
func (e Editor) locate(s statement, f *fault.Error) (list Refusals) {
	_, constraint, _ := strings.Cut(f.What, ": ")
	named := words(constraint)
	if f.ID == fault.ForeignKeyViolation { // SQLite does not say which
		for _, key := range sqlcontract.ForeignKeys(e.Table) {
			named = append(named, words(aergosql.Names(key.From...))...)
		}
	}
	for _, c := range e.Table.Columns {
		written := slices.Contains(s.columns, c.Name) || s.kind == insertion && f.ID == fault.NotNullViolation
		alone := s.kind == update && len(s.columns) == 1
		if written && (alone || slices.Contains(named, aergosql.Fold(c.Name))) {
			list = append(list, Refusal{Edit: s.edit, Column: c.Name, Text: f.What})
		}
	}
	if list == nil {
		return Refusals{{Edit: s.edit, Text: f.What}}
	}
	return list
}
