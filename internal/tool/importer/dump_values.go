package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// This file reads the rows of an INSERT.

// plainCast matches a cast that has no size, and so does not round or cut a value.
var plainCast = lazyregexp.New(`^::[\w.]+(\[\])?$`)

// insertRow reads a row of an INSERT, and tells whether another follows.
func (l *lexer) insertRow() (row []cell, more bool) {
	t := l.next()
	for opens := t.is("("); opens && len(row) <= maxDumpColumns; opens = t.is(",") {
		var v cell
		v, t = l.insertValue()
		row = append(row, v)
	}

	if t.is(")") {
		t = l.next()
		if t.is("ON") && l.next().is("CONFLICT") && l.next().is("DO") && l.next().is("NOTHING") { // a repeated key is refused all the same
			t = l.next()
		}
		if t.is(",") || t.is(";") {
			return row, t.is(",")
		}
	}
	l.fail(notPlain, "this is not a row of plain values")
	return nil, false
}

// insertValue reads a constant, and returns the token after it too.
func (l *lexer) insertValue() (v cell, after token) {
	first := l.next()
	after = l.next()
	if after.quote == '\'' && slices.ContainsFunc([]string{"N", "DATE", "TIME", "TIMESTAMP", "TIMESTAMPTZ"}, first.is) {
		first, after = after, l.next()
	}

	rest := ""
	for after.quote == 0 && !after.is(",") && !after.is(")") && l.err == nil && len(rest) < 400 {
		rest += after.text // -1.5e-07 is several tokens
		after = l.next()
	}

	isWhole := rest == "" || plainCast().MatchString(rest)
	switch {
	case first.is("NULL") && isWhole:
		return cell{}, after
	case first.quote == '\'' && isWhole:
		return cell{text, first.text}, after
	case first.quote == 0 && strings.HasPrefix(first.text, "0x"):
		return cell{blob, first.text + rest}, after
	}

	bare := strings.ToLower(strings.TrimPrefix(first.text+rest, "+"))
	if first.quote != 0 || !literalValue().MatchString(bare) {
		l.fail(notPlain, "%q is not a plain value", short(first.text+rest))
	}
	return cell{text, bare}, after
}
