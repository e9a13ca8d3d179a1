package sqltext

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Copy is a statement of a MIGRATION that carries all rows of a table to its new version: INSERT INTO t (a, b) SELECT a, b * 2 FROM old.t;
type Copy struct {
	Table           string   // in lower case and without quotes
	Columns, Values []string // as written
	End             int      // token of the semicolon

	written string // the table as written
}

// ReadCopy reads the Copy that begins at token i, if there is one.
func ReadCopy(ed *Editor, i int) (c Copy, ok bool) {
	if !ed.Has(i, "INSERT", "INTO") || !ed.Op(i+3, "(") {
		return c, false
	}
	c.Table, c.written = aergosql.NameOf(ed.Val(i+2)), ed.Val(i+2)
	c.Columns, i = ed.items(i+4, ")")
	if !ed.Has(i+1, "SELECT") || ed.Has(i+2, "DISTINCT") {
		return c, false
	}
	c.Values, i = ed.items(i+2, "FROM")
	c.End = i + 4
	return c, len(c.Columns) > 0 && len(c.Values) == len(c.Columns) && ed.Has(i+1, "OLD") && ed.Op(i+2, ".") &&
		aergosql.NameOf(ed.Val(i+3)) == c.Table && ed.Op(c.End, ";")
}

// items returns the items of a list that begins at token i and ends before a word or sign, and the token of that end.
func (ed *Editor) items(i int, end string) (list []string, at int) {
	depth, from := 0, i
	for ; i < len(ed.Tokens) && !ed.Op(i, ";"); i++ {
		if last := ed.Op(i, end) || ed.Has(i, end); depth == 0 && (last || ed.Op(i, ",")) && from < i {
			if list, from = append(list, ed.Between(from, i)), i+1; last {
				return list, i
			}
		} else if ed.Op(i, "(") {
			depth++
		} else if ed.Op(i, ")") {
			depth--
		}
	}
	return nil, i
}

// Remove removes the columns that keep their values and for which drop returns true. drop gets a name like Table.
func (c *Copy) Remove(drop func(column string) bool) {
	for i, column := range slices.Backward(c.Columns) {
		name := aergosql.NameOf(column)
		if value := aergosql.Split(c.Values[i]); len(value) == 1 && aergosql.NameOf(c.Values[i]) == name && drop(name) {
			c.Columns, c.Values = slices.Delete(c.Columns, i, i+1), slices.Delete(c.Values, i, i+1)
		}
	}
}

// String returns the statement without its semicolon.
func (c Copy) String() string {
	return "INSERT INTO " + c.written + " (" + strings.Join(c.Columns, ", ") + ") SELECT " + strings.Join(c.Values, ", ") + " FROM old." + c.written
}
