package rules

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Rule says how to settle a cell that both sides changed. It is a row of the system
// contract aergo_merge.
type Rule struct {
	By       string // SAME OURS THEIRS MAX MIN DELTA ACTION MANUAL; "" means MANUAL
	FromZero bool   // DELTA takes 0 as the base of rows that both sides inserted
	Action   string // for ACTION

	Type sqlvalue.Type // of the column
}

// Cell is a cell in the base, on our side and on their side. Absent says on which sides
// the row does not exist; the value is nil there.
type Cell struct {
	Base, Ours, Theirs any
	BaseAbsent         bool
}

// RunAction runs the PRIVATE READONLY action of a USING ACTION rule.
type RunAction func(action string, c Cell) (v any, ok bool, err error)

// Settle decides a cell that both sides changed. mark is KindTwice, KindCrissCross or
// KindDenied if one applies. Settle gives the merged value or the kind of conflict. An
// error means that the merge could not be computed.
func (r Rule) Settle(c Cell, mark model.Kind, run RunAction) (any, model.Kind, error) {
	conflict := cmp.Or(mark, model.KindCell)
	if mark == model.KindDenied {
		return nil, conflict, nil
	}
	switch r.By {
	case "SAME":
		if sqlcontract.SameCell(c.Ours, c.Theirs) {
			return c.Ours, "", nil
		}
	case "OURS":
		return c.Ours, "", nil
	case "THEIRS":
		return c.Theirs, "", nil
	case "MAX":
		return pick(c, r.compare(c.Ours, c.Theirs) >= 0), "", nil
	case "MIN":
		return pick(c, r.compare(c.Ours, c.Theirs) <= 0), "", nil
	case "DELTA":
		if mark != "" || c.BaseAbsent && !r.FromZero {
			return nil, conflict, nil
		}
		if !c.BaseAbsent && c.Base == nil {
			return nil, model.KindCell, nil // the column allowed NULL once
		}
		v, kind := tablerow.Shift(r.Type, c.Ours, c.Base, c.Theirs)
		return v, kind, nil
	case "ACTION":
		if mark != "" {
			return nil, conflict, nil
		}
		v, ok, err := run(r.Action, c)
		if !ok {
			return nil, conflict, err
		}
		return v, "", err
	}
	return nil, conflict, nil
}

func pick(c Cell, ours bool) any {
	if ours {
		return c.Ours
	}
	return c.Theirs
}

// compare orders two cells by their values. Equal values in different forms, such as 1 day and 24 hours, are ordered by their texts,
// so that MAX and MIN do not depend on the direction of the merge.
func (r Rule) compare(a, b any) int {
	if order := r.Type.Kind.Compare(a, b); order != 0 || sqlcontract.SameCell(a, b) {
		return order
	}
	return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
}

// Of returns the rule of a column of a table, or else that of the table. state has the rules, and the table is its version of it.
func Of(state *prolly.Map, contract string, table *sqlcontract.Table, column sqlcontract.Column) (Rule, error) {
	for _, name := range []string{column.Name, ""} {
		declared, isDeclared, err := sqlcontract.MergeRuleIn(state.Get, contract, table.Name, name)
		if err != nil || isDeclared {
			return Rule{By: declared.By, FromZero: declared.FromZero, Action: declared.Action, Type: sqlvalue.Of(column.Type)}, err
		}
	}
	return Rule{}, nil
}
