package merge

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A contract can say how a merge by cell settles a cell that both sides have changed. With the rule DELTA, a stock that went from 10 to 7
// on one side and to 8 on the other becomes 5. This file applies one rule to one cell. Without a rule, the cell is a conflict.

// Rule says how to settle a cell that both sides changed. It is a row of the system
// contract aergo_merge.
type Rule struct {
	By       string // SAME OURS THEIRS MAX MIN DELTA ACTION MANUAL; "" means MANUAL
	FromZero bool   // DELTA takes 0 as the base of rows that both sides inserted
	Action   string // for ACTION

	typ sqlvalue.Type // of the column
}

// Kind says why a cell or a row is in conflict.
type Kind = model.Kind

// The kinds of conflicts.
const (
	KindCell       = model.KindCell       // both sides changed the cell, and no rule settles it
	KindRow        = model.KindRow        // one side deleted the row, the other changed or deleted it
	KindKey        = model.KindKey        // each side inserted a row of its own under the same key of an identity column
	KindOverflow   = model.KindOverflow   // the result of DELTA does not fit the column
	KindTwice      = model.KindTwice      // the same transaction wrote the cell on both sides
	KindCrissCross = model.KindCrissCross // the merge bases have different values, or the value was erased
	KindDenied     = model.KindDenied     // the signer on the source has no right to write on the target
)

// Cell is a cell in the base, on our side and on their side. Absent says on which sides
// the row does not exist; the value is nil there.
type Cell struct {
	Base, Ours, Theirs any
	BaseAbsent         bool
}

// runAction runs the PRIVATE READONLY action of a USING ACTION rule.
type runAction func(action string, c Cell) (v any, ok bool, err error)

// settle decides a cell that both sides changed. mark is KindTwice, KindCrissCross or
// KindDenied if one applies. settle gives the merged value or the kind of conflict. An
// error means that the merge could not be computed.
func (r Rule) settle(c Cell, mark Kind, run runAction) (any, Kind, error) {
	conflict := cmp.Or(mark, KindCell)
	if mark == KindDenied {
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
			return nil, KindCell, nil // the column allowed NULL once
		}
		v, kind := tablerow.Shift(r.typ, c.Ours, c.Base, c.Theirs)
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
	if order := r.typ.Kind.Compare(a, b); order != 0 || sqlcontract.SameCell(a, b) {
		return order
	}
	return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
}
