package tablefile

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// ReadTyped reads what a person has typed or pasted into a column of a kind, as it reads the fields of a file. For each text it returns
// the number or date as SQL writes it, nil for a word such as N/A, or else the text itself. A text with two readings has a problem instead.
//
// Cells that were typed one by one need not share a notation, so a number is read by its own looks. Only the order of day and month may come
// from the other texts.
func ReadTyped(texts []string, kind sqlvalue.Kind) (values []*string, problems []error) {
	values, problems = make([]*string, len(texts)), make([]error, len(texts))
	for i := range texts {
		values[i] = &texts[i]
	}
	isNumeric := kind == sqlvalue.Integer || kind == sqlvalue.Decimal || kind == sqlvalue.Real
	if !isNumeric && !kind.HasDay() {
		return values, problems
	}

	shared, sharedErr := notationOf(texts, kind)
	currency := "" // of the first amount that has one
	for i, text := range texts {
		if a, ok := splitAmount(strings.TrimSpace(text)); ok && isNumeric && a.currency != "" {
			if currency = cmp.Or(currency, a.currency); currency != a.currency {
				problems[i] = fmt.Errorf("%s is in %s, but another new value of this column is in %s", text, a.currency, currency)
				continue
			}
		}

		n, err := notationOf([]string{text}, kind)
		if err != nil && !isNumeric && sharedErr == nil {
			n, err = shared, nil
		}
		if err != nil {
			problems[i] = typedProblem(text, err)
		} else if text != "" {
			values[i] = typedValue(&n, text, kind)
		}
	}
	return values, problems
}

// notationOf returns the notation of a column that has only these texts.
func notationOf(texts []string, kind sqlvalue.Kind) (Notation, error) {
	t := &Table{Sheet: &Sheet{From: "the grid", Unit: "cell"}, Columns: []string{""}, surveys: make([]survey, 1)}
	for i, text := range texts {
		t.surveys[0].add(int64(i+1), Field{Kind: Untyped, Text: text})
	}
	return t.Notation(0, Want{Kind: kind})
}

func typedValue(n *Notation, text string, kind sqlvalue.Kind) *string {
	read := n.Read(Field{Kind: Untyped, Text: text})
	switch read.Kind {
	case Null:
		return nil
	case Literal: // it is no number, which the column's type will say
		return &text
	}

	number, err := decimal.Parse(read.Text)
	if err != nil || kind != sqlvalue.Integer {
		return &read.Text
	}
	if whole, exact := number.Int64(); exact { // $900.00
		return new(strconv.FormatInt(whole, 10))
	}
	return &read.Text
}

// typedProblem words a question for a person who has no flags.
func typedProblem(text string, err error) error {
	q, ok := errors.AsType[*Question](err)
	if !ok {
		return err
	}
	meanings := slicesx.Map(q.Answers, func(a Answer) string {
		return strings.TrimPrefix(strings.TrimPrefix(a.Meaning, "it means "), "it is ")
	})
	return fmt.Errorf("%s may mean %s: write it so that only one is possible", strings.TrimSpace(text), strings.Join(meanings, " or "))
}
