package pgsqlite

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// describeLoosely is [sqltype.Describe] with the rules of release 1.0. A condition is an integer, a parameter of unknown
// type is a text, and SQLite decides what a conflict of types means.
func describeLoosely(sql string, params []sqltype.Type, schema sqltype.Schema) (sqltype.Description, error) {
	d, err := sqltype.Describe(sql, params, schema)
	if refusal, ok := errors.AsType[*sqltype.Error](err); ok {
		switch refusal.Cause {
		case sqltype.Mismatch, sqltype.Ambiguous, sqltype.InvalidLiteral:
			err = nil
		}
	}

	for i, column := range d.Columns {
		if column.Type == sqltype.Bool {
			d.Columns[i].Type = sqltype.Integer
		}
	}
	for i, param := range d.Params {
		if param == sqltype.Unknown {
			d.Params[i] = sqltype.Text
		}
	}
	return d, err
}

// withFloatCasts turns each cast to numeric into one to float8, which it was in release 1.0.
func (w wordList) withFloatCasts() wordList {
	w = slices.Clone(w)
	for i := 1; i < len(w); i++ {
		if !w[i].is("NUMERIC") && !w[i].is("DECIMAL") {
			continue
		}
		_, end := w.typeModifier(i + 1)
		if w.op(i-1, "::") || w[i-1].is("AS") && w.endsCast(end) {
			w[i].text = "float8"
			w = w.replaced(i+1, min(end, len(w)))
		}
	}
	return w
}

// endsCast reports whether word i is the closing parenthesis of a CAST.
func (w wordList) endsCast(i int) bool {
	if !w.op(i, ")") {
		return false
	}
	return w.upper(w.operand(i+1)) == "CAST"
}
