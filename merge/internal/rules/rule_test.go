package rules

import (
	"errors"
	"math"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/model"
)

func TestSettle(t *testing.T) {
	changed := Cell{Base: int64(10), Ours: int64(7), Theirs: int64(8)}
	inserted := Cell{Ours: int64(7), Theirs: int64(8), BaseAbsent: true}
	product := func(_ string, c Cell) (any, bool, error) {
		return c.Ours.(int64) * c.Theirs.(int64), !c.BaseAbsent, nil
	}

	for name, c := range map[string]struct {
		rule     Rule
		cell     Cell
		mark     model.Kind
		want     any
		conflict model.Kind
	}{
		"no rule":                  {cell: changed, conflict: model.KindCell},
		"SAME with two values":     {rule: Rule{By: "SAME"}, cell: changed, conflict: model.KindCell},
		"SAME with one value":      {rule: Rule{By: "SAME"}, cell: Cell{Base: int64(1), Ours: int64(2), Theirs: int64(2)}, want: int64(2)},
		"OURS":                     {rule: Rule{By: "OURS"}, cell: changed, want: int64(7)},
		"THEIRS":                   {rule: Rule{By: "THEIRS"}, cell: changed, want: int64(8)},
		"THEIRS without the right": {rule: Rule{By: "THEIRS"}, cell: changed, mark: model.KindDenied, conflict: model.KindDenied},
		"MAX":                      {rule: Rule{By: "MAX"}, cell: changed, want: int64(8)},
		"MIN needs no base":        {rule: Rule{By: "MIN"}, cell: changed, mark: model.KindCrissCross, want: int64(7)},
		"DELTA":                    {rule: Rule{By: "DELTA"}, cell: changed, want: int64(5)},
		"DELTA of a shared change": {rule: Rule{By: "DELTA"}, cell: changed, mark: model.KindTwice, conflict: model.KindTwice},
		"DELTA of a new row":       {rule: Rule{By: "DELTA"}, cell: inserted, conflict: model.KindCell},
		"DELTA from zero":          {rule: Rule{By: "DELTA", FromZero: true}, cell: inserted, want: int64(15)},
		"DELTA from NULL":          {rule: Rule{By: "DELTA"}, cell: Cell{Ours: int64(7), Theirs: int64(8)}, conflict: model.KindCell},
		"DELTA beyond the type":    {rule: Rule{By: "DELTA"}, cell: Cell{Base: int64(0), Ours: int64(math.MaxInt64), Theirs: int64(1)}, conflict: model.KindOverflow},
		"an action":                {rule: Rule{By: "ACTION"}, cell: changed, want: int64(56)},
		"an action that fails":     {rule: Rule{By: "ACTION"}, cell: inserted, conflict: model.KindCell},
		"an action needs one base": {rule: Rule{By: "ACTION"}, cell: changed, mark: model.KindCrissCross, conflict: model.KindCrissCross},
	} {
		t.Run(name, func(t *testing.T) {
			c.rule.Type = sqlvalue.Of("INTEGER")
			got, conflict, err := c.rule.Settle(c.cell, c.mark, product)
			if err != nil || conflict != c.conflict || conflict == "" && got != c.want {
				t.Errorf("got %v, conflict %q, error %v", got, conflict, err)
			}
		})
	}
}

func TestALocalFailureOfAnActionEndsTheMerge(t *testing.T) {
	full := errors.New("the disk is full")
	_, _, err := Rule{By: "ACTION"}.Settle(Cell{}, "", func(string, Cell) (any, bool, error) { return nil, false, full })
	if !errors.Is(err, full) {
		t.Errorf("got %v", err)
	}
}
