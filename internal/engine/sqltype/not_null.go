package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// NotNull has the places where a parameter is written to a NOT NULL column or compared with one. There, a nil slice
// of Go means an empty BLOB. Finding them changes neither the bound SQL nor the work that is counted.
type NotNull []parameterPlace

type parameterPlace struct{ offset, number int }

// HasOffset reports whether the parameter at an offset of the text is in such a place.
func (n NotNull) HasOffset(offset int) bool {
	return slices.ContainsFunc(n, func(p parameterPlace) bool { return p.offset == offset })
}

// HasNumber reports whether the parameter with a number is in at least one such place.
func (n NotNull) HasNumber(number int) bool {
	return slices.ContainsFunc(n, func(p parameterPlace) bool { return p.number == number })
}

// noteNotNull records the parameters that would make one of the expressions NULL.
func (b *binder) noteNotNull(list ...*expr) {
	for _, e := range list {
		switch {
		case e == nil:
		case e.kind == paramExpr:
			b.notNull = append(b.notNull, parameterPlace{e.start, e.number})
		case e.kind == operatorExpr && (e.text == "IS" || e.text == "ISNULL"):
		case e.kind == callExpr && (e.text == "coalesce" || e.text == "ifnull"):
			b.noteNotNull(e.args[max(len(e.args)-1, 0):]...)
		default:
			b.noteNotNull(e.args...)
		}
	}
}

var comparingOperators = []string{"=", "==", "<>", "!=", "<", "<=", ">", ">=", "IS", "IN", "BETWEEN"}

// noteComparison records the parameters that a bound expression compares with a NOT NULL column.
func (b *binder) noteComparison(e *expr) {
	compares := e.kind == operatorExpr && slices.Contains(comparingOperators, e.text)
	if !compares || !slices.ContainsFunc(e.args, isNotNullBlob) {
		return
	}
	for _, operand := range e.args {
		if operand.kind == paramExpr {
			b.noteNotNull(operand)
		}
	}
}

func isNotNullBlob(e *expr) bool {
	if e.kind != columnExpr || len(e.reads) != 1 {
		return false
	}
	read := e.reads[0]
	if read.table == nil || read.table.table == nil {
		return false
	}
	return slices.ContainsFunc(read.table.table.Columns, func(c Column) bool {
		return c.NotNull && c.Type == Blob && unicode15.EqualFold(c.Name, read.column)
	})
}
