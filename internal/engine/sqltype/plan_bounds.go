package sqltype

import (
	"cmp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A comparison of different types converts one side. If that is a column, SQLite cannot search its index. So the comparison gets a
// further condition on the column itself, which admits at least the same rows:
//
//	aergo_cast(placed, 'DATE', 'TIMESTAMPTZ') > x
//	placed >= aergo_lowest(x, 'DATE', 'TIMESTAMPTZ') AND aergo_cast(placed, 'DATE', 'TIMESTAMPTZ') > x

// maxRanges is the length of the longest list after IN whose values become ranges.
const maxRanges = 100

// convertedColumn is a column inside conversions that keep the order of its values.
type convertedColumn struct {
	*expr
	steps []string // the further arguments of [sqlvalue.LowestFunction] for each conversion, the outermost first
	kind  sqlvalue.Kind
	exact bool // see [sqlvalue.HasBounds]
}

func (s *survey) addBounds() {
	for _, a := range s.arms {
		for _, condition := range a.conditions {
			s.addBoundsTo(condition)
		}
	}
}

func (s *survey) addBoundsTo(e *expr) {
	if e.isOperator("AND", "OR") {
		s.addBoundsTo(e.args[0])
		s.addBoundsTo(e.args[1])
		return
	}
	isComparison := e.isOperator("=", "==", "<", "<=", ">", ">=")
	isRangeOrList := e.isOperator("BETWEEN", "IN") && len(e.args) > 1 && !s.isNegated(e)
	if !isComparison && !isRangeOrList || !s.canCopy(e.span) {
		return
	}

	s.addBound(e, e.text, e.args[0], e.args[1:])
	if isComparison {
		mirrored := strings.NewReplacer("<", ">", ">", "<").Replace(e.text)
		s.addBound(e, mirrored, e.args[1], e.args[:1])
	}
}

// addBound adds the condition on one side of a comparison, if that side is a converted column.
func (s *survey) addBound(comparison *expr, operator string, side *expr, others []*expr) {
	c, is := s.asConvertedColumn(side)
	if !is {
		return
	}
	for _, other := range others {
		if other.readsTable(c.reads[0].table) {
			return
		}
	}

	column := s.text(c.span)
	lowest := func(e *expr) string { return c.bound(sqlvalue.LowestFunction, s.operandText(e.withoutCollation())) }
	highest := func(e *expr) string { return c.bound(sqlvalue.HighestFunction, s.operandText(e.withoutCollation())) }
	between := func(low, high *expr) string { return column + " BETWEEN " + lowest(low) + " AND " + highest(high) }

	var condition string
	switch {
	case operator[0] == '>':
		condition = column + " >= " + lowest(others[0])
	case operator[0] == '<':
		condition = column + " <= " + highest(others[0])
	case operator == "BETWEEN":
		condition = between(others[0], others[1])
	case c.exact && len(others) == 1:
		condition = column + " = " + lowest(others[0])
	case c.exact:
		condition = column + " IN (" + strings.Join(slicesx.Map(others, lowest), ", ") + ")"
	case len(others) <= maxRanges:
		condition = strings.Join(slicesx.Map(others, func(e *expr) string { return between(e, e) }), " OR ")
	default:
		return
	}
	s.surround(comparison.span, " (("+condition+") AND (", ")) ")
}

// bound returns the SQL that takes a value back through the conversions. It has the collation of the column, and so of its index.
func (c convertedColumn) bound(function, value string) string {
	for _, step := range c.steps {
		value = function + "(" + value + ", " + step + ")"
	}
	if c.kind.Collation() == "" && !mentionsCollation(value) { // a COLLATE keeps SQLite from searching for the terms of an OR
		return value
	}
	return "(" + value + " COLLATE " + cmp.Or(c.kind.Collation(), "BINARY") + ")"
}

func (s *survey) asConvertedColumn(e *expr) (c convertedColumn, is bool) {
	c.exact = true
	for e = e.withoutCollation(); e.kind == callExpr; e = e.withoutCollation() {
		var step string
		switch zoned := zoneFunction(e); {
		case zoned != nil:
			c.kind, c.exact = zoned.Params[1], false
			step = textLiteral(c.kind.String()) + ", " + textLiteral(zoned.Result.String()) + ", " + s.text(e.args[0].span)
			e = e.args[1]
		case (e.text == "aergo_cast" || e.text == "aergo_assign") && len(e.args) >= 3:
			from, to := sqlvalue.Of(e.args[1].text), sqlvalue.Of(e.args[2].text)
			known, exact := sqlvalue.HasBounds(from.Kind, to.Kind)
			if !known || to.Limited {
				return c, false
			}
			c.kind, c.exact = from.Kind, c.exact && exact
			step = s.text(e.args[1].span) + ", " + s.text(e.args[2].span)
			e = e.args[0]
		default:
			return c, false
		}
		c.steps = append(c.steps, step)
	}
	c.expr = e
	return c, c.steps != nil && s.isColumn(e)
}

// zoneFunction returns the overload of timezone that an expression calls with the name of a zone, or nil.
func zoneFunction(call *expr) *sqlvalue.Overload {
	for _, o := range sqlvalue.Overloads("timezone") {
		if o.SQL == call.text && o.Params[0] == sqlvalue.Text && call.args[0].kind == literalExpr {
			return &o
		}
	}
	return nil
}
