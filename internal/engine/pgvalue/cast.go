package pgvalue

import (
	"fmt"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// isString reports whether every type converts from and to this one through its text.
func (t *Type) isString() bool { return t.Category == Strings && t != Char }

// Converts returns where PostgreSQL lets a value change its type, also through its text.
func Converts(from, to *Type) sqlvalue.Conversion {
	listed := func(context string) bool {
		return from.Category != Enums && to.Category != Enums && postgres().casts[from.Name+";"+to.Name+";"+context]
	}
	switch {
	case from.Is(to), from == Unknown, listed("i"):
		return sqlvalue.Implicit
	case from.Elem != nil && to.isArray():
		return Converts(from.Elem, to.Elem)
	case listed("a"), to.isString():
		return sqlvalue.Assignment
	case listed("e"), from.isString():
		return sqlvalue.Explicit
	}
	return sqlvalue.Never
}

// Cast returns the Scalar of one argument that converts a value and applies the modifier. Its SQL is $1 if no cell changes.
func Cast(from, to Sized, explicit bool) *Func {
	return &Func{Name: to.Name, Params: []*Type{from.Type}, Result: to.Type, SQL: castSQL(from, to, explicit),
		Call: func(_ []Sized, args []any) (any, error) { return convert(args[0], from, to, explicit) }}
}

func (t *Type) isInteger() bool { return t == Int2 || t == Int4 || t == Int8 }

// keepsCells reports whether each cell of one type is the same value of another.
func keepsCells(from, to Sized) bool {
	switch {
	case from.isArray() && to.isArray():
		return from.Elem != Float4 && keepsCells(from.element(), to.element()) || from == to
	case to.Limited && !(from.Is(to.Type) && from.Limited && from.Size <= to.Size && from.Scale == to.Scale):
		return from.Is(to.Type) && from.Kind >= sqlvalue.Date && to.Size == maxFraction
	case to.Type == Text, to.Type == Varchar:
		return from.Kind == sqlvalue.Text && from.Elem != Bpchar && from.Type != Inet
	case from.isInteger() && to.isInteger():
		return from.Type.Size <= to.Type.Size
	}
	return from.Is(to.Type) || from.isOID() && (to.isOID() || to.Type == Int8) || from.Type == Float4 && to.Type == Float8
}

// castsNatively reports whether the cast of dialect 2 has the same meaning.
func castsNatively(from, to Sized, explicit bool) bool {
	switch {
	case to.Limited && !to.Stored().Limited, from.Type == Float4, from.Elem != nil, from.Type == Bytea, from.Type == Inet, from.Type == Bpchar && to.Type != Varchar:
		return false
	case to.Type == Text, to.Type == Varchar:
		return explicit || !to.Limited
	case to.Type == Bool, to.Type == UUID, to.Type == JSON, to.Type == JSONB:
		return true
	}
	return from.Kind != sqlvalue.Text && (to.Type == Int8 || to.Kind >= sqlvalue.Real && to.Type != Float4)
}

func castSQL(from, to Sized, explicit bool) string {
	switch {
	case keepsCells(from, to):
		return "$1"
	case from.isInteger() && to.isInteger(), from.Type == Float8 && to.Type == Float4:
		return prefix + to.Name + "($1)"
	case from.Type == Bool && to.Kind == sqlvalue.Text && castsNatively(from, to, explicit): // a condition is an integer in dialect 2
		return "($1::BOOLEAN::" + to.Stored().String() + ")"
	case castsNatively(from, to, explicit):
		return "($1::" + to.Stored().String() + ")"
	case to.Type == Varchar && !explicit && keepsCells(from, Text.Plain()):
		return fmt.Sprintf("pg_varchar($1, %d)", to.Size)
	}
	name := "pg_cast"
	if !explicit && to.Limited {
		name = "pg_assign"
	}
	return fmt.Sprintf("(%s('%s', $1)::%s)", name, Signature([]Sized{from, to}), to.Kind)
}

func convert(v any, from, to Sized, explicit bool) (any, error) {
	cell, err := from.cell(v)
	switch {
	case cell == nil || err != nil:
		return nil, err
	case Converts(from.Type, to.Type) == sqlvalue.Never:
		return nil, Errorf("42846", "cannot cast type %s to %s", from, to)
	case from.element().Type == Char && to.element().Type == Bpchar && (sizeOf(cell) != 1 || from.Elem != nil), from.isVector() && to.Elem == Bpchar:
		return nil, Unsupported("this cast from %s to %s", from, to)
	case from.Elem != nil && to.Elem != nil:
		return convertArray(stringOf(cell), from, to, explicit)
	case from.Type == Inet && to.isString() && to.Type != Name: // unlike the output, it always has the length of the network
		p, err := parseInet(stringOf(cell))
		if err != nil {
			return nil, err
		}
		return to.fit(p.String(), explicit)
	case from.Type == Char && to.Type == Int4:
		return int64(int8(parseChar(stringOf(cell)))), nil
	case from.Type == Int4 && to.Type == Char:
		if n := cell.(int64); n == int64(int8(n)) {
			return formatChar(byte(n)), nil
		}
		return nil, to.outOfRange()
	case from.Kind == sqlvalue.Text || to.Kind == sqlvalue.Text:
		text := sqlvalue.CellText(cell)
		if direct := from.Type == Bpchar && to.isString() || from.Type == Bool && to.Type != Name; !direct {
			if text, err = from.Output(cell, ""); err != nil {
				return nil, err
			}
		}
		return reader{explicit: explicit}.read(to, text)
	}
	if cell, err = convertScalar(cell, from.Type, to.Type); err != nil {
		return nil, err
	}
	return to.fit(cell, explicit)
}

// convertScalar converts between types of which neither is a text.
func convertScalar(cell any, from, to *Type) (_ any, err error) {
	switch {
	case to.isOID() && from != Int8:
		return int64(uint32(cell.(int64))), nil
	case from.isOID() && to == Int4:
		return int64(int32(cell.(int64))), nil
	case from == Float4 && to == Numeric: // only these digits are certain
		return to.parse(strconv.FormatFloat(cell.(float64), 'g', 6, 64))
	case to == Float4 && from.Kind != sqlvalue.Real:
		if cell, err = convertScalar(cell, from, Numeric); err != nil {
			return nil, err
		}
		return to.parse(sqlvalue.CellText(cell))
	}
	if cell, err = sqlvalue.Cast(cell, from.Kind, sqlvalue.Type{Kind: to.Kind}); err != nil {
		return nil, err
	}
	return to.cell(cell)
}

func convertArray(array string, from, to Sized, explicit bool) (any, error) {
	cells, err := from.Elements(array)
	if from.Elem == Bpchar && len(cells) > maxRows/max(from.Size, 1) || len(cells) > maxSteps/max(len(to.Elem.Labels), 1) {
		return nil, tooLarge()
	}
	if err == nil {
		cells, err = mapElements(cells, func(v any) (any, error) { return convert(v, from.element(), to.element(), explicit) })
	}
	if err != nil {
		return nil, err
	}
	text, err := to.Plain().formatArray(cells, "")
	if from.lowerBound(array) == 0 && to.isArray() && len(cells) > 0 {
		text = fmt.Sprintf("%s%d]=%s", fromZero, len(cells)-1, text)
	}
	return text, err
}
