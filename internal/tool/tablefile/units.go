package tablefile

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
)

// In a workbook, the currency of an amount is in the format of its cell. Like the currency in a CSV, it is dropped only if the whole
// column has the same.

const percent = "%"

var currencySigns = map[string]string{"EUR": "€", "GBP": "£", "USD": "$", "US$": "$", "JPY": "¥", "￥": "¥", "KRW": "₩", "INR": "₹"}

func sameUnit(a, b string) bool {
	return cmp.Or(currencySigns[a], a) == cmp.Or(currencySigns[b], b)
}

// withItsUnit returns the text of a number with the unit that its cell shows.
func (f Field) withItsUnit() string {
	if f.unit == percent {
		if hundredths, err := decimal.Parse(f.Text + "e2"); err == nil {
			return hundredths.String() + percent
		}
	}
	if f.unit == "" || f.unit == percent {
		return f.Text
	}
	return f.Text + " " + f.unit
}

// unitSurvey collects the units in the formats of a column, and the currencies that its texts name.
type unitSurvey struct {
	unit  string     // the first
	shown [2]example // the first number with a unit, and one with another
	named [2]example // the first text that is a currency, and another
}

func (s *unitSurvey) add(at example, f Field) {
	if f.unit != "" {
		s.unit = cmp.Or(s.unit, f.unit)
		if !s.shown[0].found() {
			s.shown[0] = example{at.line, f.withItsUnit()}
		}
		if !s.shown[1].found() && !sameUnit(f.unit, s.unit) {
			s.shown[1] = example{at.line, f.withItsUnit()}
		}
	}

	isText := f.Kind == String || f.Kind == Literal
	if isText && len(at.text) <= 3 && !s.named[1].found() && isCurrency(at.text) {
		s.named[0].noteIf(true, at)
		s.named[1].noteIf(at.text != s.named[0].text, at)
	}
}

// mixedUnits names two cells of a column that show different units, or returns "". Currencies may differ if another column names them.
func (t *Table) mixedUnits(column int) string {
	s := &t.surveys[column]
	first, other := s.units.shown[0], s.units.shown[1]
	if typed := s.numbers.currency[0]; !other.found() && typed.found() && !sameUnit(typed.text, s.units.unit) {
		other = typed
	}
	if !first.found() || !other.found() {
		return ""
	}

	hasCurrencyColumn := slices.ContainsFunc(t.surveys, func(s survey) bool { return s.units.named[1].found() })
	if hasCurrencyColumn && s.units.unit != percent {
		return ""
	}
	return fmt.Sprintf("it has several currencies or units: %.60q in %s, %.60q in %s", first.text, t.cell(column, first), other.text, t.cell(column, other))
}

// noteUnit says that the numbers of a column are stored without the unit that their cells show.
func (t *Table) noteUnit(n *Notation, column int) {
	switch s := &t.surveys[column].units; {
	case s.unit == percent:
		n.note("%s in %s is read as a fraction: 100%% is 1", s.shown[0].text, t.cell(column, s.shown[0]))
	case s.unit != "":
		n.note("%s in %s is read without its %s", s.shown[0].text, t.cell(column, s.shown[0]), s.unit)
	}
}
