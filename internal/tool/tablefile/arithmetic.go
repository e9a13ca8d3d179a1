package tablefile

import (
	"math"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var (
	cellReference  = lazyregexp.New(`^\$?[A-Z]{1,3}\$?\d{1,7}`)
	numberConstant = lazyregexp.New(`^\d+(\.\d+)?`)
)

// arithmetic computes formulas that have only numbers, cells of their own sheet, + - * / %, SUM and ROUND. Its results are never stored:
// they only show whether the workbook's results are real. It follows no reference to another formula, but takes the stored result.
type arithmetic struct {
	cells    [][]Field
	doubtful map[position]bool // the cells that may have a placeholder
	budget   int               // how many more cells it reads, for all formulas together

	// Of the current formula:
	rest    string
	failed  bool
	largest float64
}

// compute returns the result of a formula without its equals sign, if it has such a simple form.
func (a *arithmetic) compute(formula string) (result float64, known bool) {
	if len(formula) > maxFormulaText {
		return 0, false
	}
	a.rest, a.failed, a.largest = formula, false, 0

	result = a.terms()
	finite := !math.IsNaN(result) && !math.IsInf(a.largest, 0)
	return result, finite && !a.failed && strings.TrimSpace(a.rest) == ""
}

// take removes a sign or a word from the beginning of the rest, if it is there.
func (a *arithmetic) take(word string) (found bool) {
	a.rest, found = strings.CutPrefix(strings.TrimLeft(a.rest, " "), word)
	return found
}

func (a *arithmetic) expect(word string) {
	if !a.take(word) {
		a.failed = true
	}
}

// seen notes the size of a number, and returns the number.
func (a *arithmetic) seen(n float64) float64 {
	a.largest = max(a.largest, math.Abs(n))
	return n
}

func (a *arithmetic) terms() float64 {
	sum := a.factors()
	for {
		switch {
		case a.take("+"):
			sum += a.factors()
		case a.take("-"):
			sum -= a.factors()
		default:
			return a.seen(sum)
		}
	}
}

func (a *arithmetic) factors() float64 {
	product := a.operand()
	for {
		switch {
		case a.take("%"):
			product /= 100
		case a.take("*"):
			product *= a.operand()
		case a.take("/"):
			divisor := a.operand()
			a.failed = a.failed || math.Abs(divisor) < 1e-9*a.largest // a spreadsheet takes the rest of a subtraction for 0
			product /= divisor
			if a.take("%") {
				product *= 100
			}
		default:
			return a.seen(product)
		}
	}
}

func (a *arithmetic) operand() float64 {
	switch {
	case a.take("-"):
		return -a.operand()
	case a.take("("):
		n := a.terms()
		a.expect(")")
		return n
	case a.take("SUM("):
		return a.sum()
	case a.take("ROUND("):
		return a.round()
	}

	if digits := numberConstant().FindString(a.rest); digits != "" {
		a.take(digits)
		n, err := strconv.ParseFloat(digits, 64)
		a.failed = a.failed || err != nil
		return n
	}
	return a.value(a.reference())
}

// sum reads the rest of SUM(B2:B9).
func (a *arithmetic) sum() (sum float64) {
	from := a.reference()
	a.expect(":")
	to := a.reference()
	a.expect(")")
	a.failed = a.failed || from.x > to.x || from.y > to.y

	for y := from.y; y <= min(to.y, len(a.cells)-1) && !a.failed; y++ {
		for x := from.x; x <= to.x && !a.failed; x++ {
			sum += a.value(position{x, y})
		}
	}
	return sum
}

// round reads the rest of ROUND(B2*C2,2).
func (a *arithmetic) round() float64 {
	const nudge = 1 + 1e-13 // 2.675 is stored a little below its half
	n := a.terms()
	a.expect(",")
	scale := math.Pow(10, math.Trunc(a.terms()))
	a.expect(")")
	return math.Round(n*scale*nudge) / scale
}

func (a *arithmetic) reference() position {
	name := cellReference().FindString(a.rest)
	a.take(name)
	x, y, err := excelize.CellNameToCoordinates(strings.ReplaceAll(name, "$", ""))
	if err != nil {
		a.failed = true
		return position{}
	}
	return position{x - 1, y - 1}
}

// value returns the number in a cell, or 0 for an empty one.
func (a *arithmetic) value(at position) float64 {
	a.budget--
	if a.budget < 0 || a.doubtful[at] {
		a.failed = true
		return 0
	}
	if at.y >= len(a.cells) || at.x >= len(a.cells[at.y]) || a.cells[at.y][at.x].Kind == Null {
		return 0
	}

	f := a.cells[at.y][at.x]
	n, err := strconv.ParseFloat(f.Text, 64)
	a.failed = a.failed || err != nil || f.Kind != Number
	return a.seen(n)
}
