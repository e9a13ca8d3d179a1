package pgsql

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// Template translates the statements of one [Shape] without parsing them. Like a [Statement], it stays valid while the Catalog gives the same answers.
//
// It is a translation in which some literals are holes. The translator knows only the type of a hole, so the result is right for every value. The
// conversions that it applies to a hole are recorded, and repeated for each value. All other literals must be the same in each statement.
type Template struct {
	statement Statement      // its SQL has marks for the holes, or arguments
	parts     []string       // the SQL before each mark, and after the last; nil after UseArguments
	holes     []*hole        // in the order of the SQL
	fixed     map[int]string // the other literals, by their index in the shape
}

// hole is the place of a literal.
type hole struct {
	literal     int // its index in the shape
	typ         *pgvalue.Type
	conversions []conversion
}

// conversion is a call of translator.convert.
type conversion struct {
	to       pgvalue.Sized
	explicit bool
	compacts bool // translator.compacted follows
}

// holeMark stands before and after the number of a hole in the SQL. No statement has this byte.
const holeMark = "\x00"

// maxHoleArguments is how many literals of a query can become arguments.
const maxHoleArguments = 16

var errNoTemplate = errors.New("the translation depends on the value of a literal")

// NewTemplate returns the template for a statement that is a whole script with this shape, or nil if there is none. translated is the
// result of Translate. A write has a template only if that keeps none of its values, which may be erased later.
func NewTemplate(c Catalog, p Parsed, declared []*pgvalue.Type, shape Shape, translated *Statement) *Template {
	if translated.Plan != nil || translated.Local || translated.UsesSession() || len(p.revisions) > 0 {
		return nil
	}
	m := &Template{fixed: map[int]string{}}
	for i, w := range shape.literals {
		m.fixed[i] = strings.Clone(w.text)
	}
	err := run(c, func(t *translator) {
		t.open = openLiterals(p.Node, shape)
		m.statement = *t.translate(p, declared)
		for i, piece := range strings.Split(m.statement.SQL, holeMark) {
			if i%2 == 0 {
				m.parts = append(m.parts, piece)
				continue
			}
			h := t.holes[must(strconv.Atoi(piece))]
			m.holes = append(m.holes, h)
			delete(m.fixed, h.literal)
		}
	})
	if err != nil || translated.Verb != "SELECT" && len(m.fixed) > 0 {
		return nil
	} else if again := m.Fill(c, shape); again == nil || again.SQL != translated.SQL {
		return nil
	}
	return m
}

// UseArguments makes the holes of a query arguments, so that all its translations have the same SQL.
func (m *Template) UseArguments() {
	if m.statement.Verb == "SELECT" && len(m.holes) <= maxHoleArguments {
		m.statement.SQL = m.join(func(i int) string { return typed("?"+strconv.Itoa(len(m.statement.args)+i+1), m.holes[i].typ) })
		m.parts = nil
	}
}

func (m *Template) join(hole func(i int) string) string {
	var sql strings.Builder
	sql.Grow(len(m.statement.SQL))
	for i, part := range m.parts {
		if sql.WriteString(part); i < len(m.holes) {
			sql.WriteString(hole(i))
		}
	}
	return sql.String()
}

// Size estimates the memory of the template, in bytes.
func (m *Template) Size() int {
	const entry = 160
	size := len(m.statement.SQL) + entry*(len(m.holes)+len(m.statement.Columns)+len(m.statement.Params))
	for _, text := range m.fixed {
		size += entry + len(text)
	}
	return size
}

// Fits reports whether a shape with the template's key differs only in the holes.
func (m *Template) Fits(shape Shape) bool {
	for i, text := range m.fixed {
		if shape.literals[i].text != text {
			return false
		}
	}
	return true
}

// Fill translates a statement that fits. It returns nil if a literal cannot be converted; Translate then says why.
func (m *Template) Fill(c Catalog, shape Shape) *Statement {
	s := m.statement
	err := run(c, func(t *translator) {
		if m.parts != nil {
			s.SQL = m.join(func(i int) string { return t.fill(m.holes[i], shape).sql })
			return
		}
		for _, h := range m.holes {
			s.literals = append(s.literals, argument(t.fill(h, shape).cell))
		}
	})
	if err != nil {
		return nil
	}
	return &s
}

// fill returns the constant that a hole has in a statement.
func (t *translator) fill(h *hole, shape Shape) *expr {
	e := shape.literals[h.literal].value()
	for _, c := range h.conversions {
		e = t.convert(e, c.to, c.explicit)
		if c.compacts {
			e = t.compacted(e)
		}
	}
	if !e.constant || !e.Is(h.typ) {
		check(errNoTemplate)
	}
	return e
}

// newHole returns the expression for a hole.
func (t *translator) newHole(literal int, typ pgvalue.Sized, conversions []conversion) *expr {
	h := &hole{literal, typ.Type, conversions}
	t.holes = append(t.holes, h)
	return &expr{Sized: typ, sql: holeMark + strconv.Itoa(len(t.holes)-1) + holeMark, hole: h}
}

// convertHole records a conversion.
func (t *translator) convertHole(h *hole, to pgvalue.Sized, explicit bool) *expr {
	return t.newHole(h.literal, to, append(slices.Clip(h.conversions), conversion{to: to, explicit: explicit}))
}

// openLiterals returns the constants of a statement that become holes, with their indexes in the shape. These are the values of a write or a call,
// and what WHERE compares a column with. In other places the value of a constant can matter, as in ORDER BY 1.
func openLiterals(n *ast.Node, shape Shape) map[*ast.A_Const]int {
	values := slices.Concat(n.GetCallStmt().GetFunccall().GetArgs(),
		comparedIn(n.GetSelectStmt().GetWhereClause()), comparedIn(n.GetUpdateStmt().GetWhereClause()), comparedIn(n.GetDeleteStmt().GetWhereClause()))
	for _, row := range n.GetInsertStmt().GetSelectStmt().GetSelectStmt().GetValuesLists() {
		values = append(values, row.GetList().GetItems()...)
	}
	for _, set := range n.GetUpdateStmt().GetTargetList() {
		value := set.GetResTarget().GetVal()
		if op, right := afterColumn(value); op == "+" || op == "-" || op == "*" {
			value = right
		}
		values = append(values, value)
	}
	open := map[*ast.A_Const]int{}
	for _, v := range values {
		if named := v.GetNamedArgExpr(); named != nil {
			v = named.Arg
		}
		if cast := v.GetTypeCast(); cast != nil && cast.TypeName.Typmods == nil {
			v = cast.Arg
		}
		// A constant that the parser has negated begins at its minus. So it is found only if the literal has that sign.
		if c := v.GetAConst(); c != nil {
			if i, found := slices.BinarySearchFunc(shape.literals, c.Location, func(w written, at int32) int { return int(w.offset - at) }); found {
				open[c] = i
			}
		}
	}
	return open
}

// comparedIn returns what a condition, which may be nil, compares columns with.
func comparedIn(condition *ast.Node) (values []*ast.Node) {
	for _, operand := range condition.GetBoolExpr().GetArgs() {
		values = append(values, comparedIn(operand)...)
	}
	if op, right := afterColumn(condition); right.GetList() != nil { // IN or BETWEEN
		return right.GetList().Items
	} else if isComparison(op) && condition.GetAExpr().Kind == ast.A_Expr_Kind_AEXPR_OP {
		return []*ast.Node{right}
	}
	return values
}

// afterColumn returns the rest of an operation whose left operand is a column.
func afterColumn(n *ast.Node) (op string, right *ast.Node) {
	if x := n.GetAExpr(); x.GetLexpr().GetColumnRef() != nil {
		return builtIn(x.Name), x.Rexpr
	}
	return "", nil
}
