package sqltype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// edit changes a part of the statement. Parts are nested or apart.
type edit struct {
	span
	side side
	text string
}

// side says where the text of an edit goes. At one offset, edits apply in this order.
type side uint8

const (
	after side = iota
	before
	instead
)

// offset returns where the text goes.
func (e edit) offset() int {
	if e.side == after {
		return e.end
	}
	return e.start
}

// place maps an offset of the edited statement to the unchanged part of the original that follows there.
type place struct {
	edited int
	span
}

// surround puts text around a part. Of two texts around one part, the later is outside.
func (b *binder) surround(s span, prefix, suffix string) {
	if b.spend(len(prefix) + len(suffix)) {
		b.edits = append(b.edits, edit{s, before, prefix}, edit{s, after, suffix})
	}
}

// substitute replaces a part that has no other part inside. A later text replaces an earlier one.
func (b *binder) substitute(s span, text string) {
	if i, again := b.replaced[s]; again {
		b.edits[i].text = text
		return
	}
	if b.replaced == nil {
		b.replaced = map[span]int{}
	}
	b.replaced[s], b.edits = len(b.edits), append(b.edits, edit{s, instead, text})
}

// indexEdits restores replaced after edits were removed.
func (b *binder) indexEdits() {
	b.spend(len(b.edits))
	clear(b.replaced)
	for i, e := range b.edits {
		if e.side == instead {
			b.replaced[e.span] = i
		}
	}
}

// wrap puts SQL for extended types around an expression.
func (b *binder) wrap(e *expr, prefix, suffix string) {
	b.extended = true
	switch {
	case b.describing:
	case e == nil:
		b.refuse(nil, Ambiguous, "a value must be converted to another type, but has no expression of its own", "List the columns, and cast the value.")
	case e.kind == starExpr:
		e.text, e.cast = prefix+e.text+suffix, true
	default:
		b.surround(e.span, " "+prefix, suffix)
	}
}

// replace puts SQL for extended types in the place of a part.
func (b *binder) replace(s span, text string) {
	if b.extended = true; !b.describing {
		b.substitute(s, " "+text+" ")
	}
}

// edited returns a part of the statement with the edits inside it.
func (b *binder) edited(part span) (string, []place) {
	var order []int
	b.spend(len(b.edits))
	for i, e := range b.edits {
		if e.start >= part.start && e.end <= part.end {
			order = append(order, i)
		}
	}
	if order == nil {
		return b.sql[part.start:part.end], nil
	}
	slices.SortFunc(order, func(i, j int) int {
		x, y := b.edits[i], b.edits[j]
		inner := cmp.Or(cmp.Compare(x.end-x.start, y.end-y.start), cmp.Compare(i, j))
		if x.side == before {
			inner = -inner
		}
		return cmp.Or(cmp.Compare(x.offset(), y.offset()), cmp.Compare(x.side, y.side), inner)
	})
	var out strings.Builder
	var places []place
	at := part.start
	copyUpTo := func(end int) {
		if end >= at {
			places = append(places, place{out.Len(), span{at, end}})
			out.WriteString(b.sql[at:end])
			at = end
		}
	}
	for _, i := range order {
		e := b.edits[i]
		copyUpTo(e.offset())
		if out.WriteString(e.text); e.side == instead {
			at = e.end
		}
	}
	copyUpTo(part.end)
	return out.String(), places
}

// result is an item of a select list, with the columns that it gives.
type result struct {
	*item
	fields []field
	padded bool // SQLite's star would give more columns
}

// keepNames gives each edited result column the name that it had, and writes out a star if one of its columns is edited.
func (b *binder) keepNames() {
	var starts []int
	for _, e := range b.edits {
		starts = append(starts, e.start)
	}
	slices.Sort(starts)
	for _, r := range b.results {
		if r.expr != nil {
			if i, _ := slices.BinarySearch(starts, r.start); r.alias == "" && i < len(starts) && starts[i] < r.end {
				b.surround(r.span, "", " AS "+quoted(r.fields[0].name))
			}
			continue
		}
		if r.padded || slices.ContainsFunc(r.fields, func(f field) bool { return f.at.cast }) {
			list := make([]string, len(r.fields))
			for i, f := range r.fields {
				list[i] = f.at.text + " AS " + quoted(f.name)
			}
			b.substitute(r.span, " "+strings.Join(list, ", ")+" ")
		}
	}
}

// quoted returns a name for use in SQL.
func quoted(name string) string { return aergosql.Name(name) }

// textLiteral returns a text for use in SQL.
func textLiteral(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }
