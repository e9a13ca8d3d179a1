package rowedit

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Reader reads the texts of one column as an import reads numbers and dates. For each text it returns the value as SQL writes it,
// or else the problem. Package tablefile has it, in a layer that this one cannot import.
type Reader func(texts []string, kind sqlvalue.Kind) (values []*string, problems []error)

// threeDecimals matches the numbers that a page may show, and in which some countries see thousands.
var threeDecimals = lazyregexp.New(`^-?\d+\.\d{3}$`)

// readNotations returns the edits with their new numbers and dates as SQL writes them. It refuses the cells that have two readings, and
// leaves them out.
func (e Editor) readNotations(ctx context.Context, edits []Edit) (read []Edit, refused Refusals, err error) {
	read = slices.Clone(edits)
	for i := range read {
		read[i].New = maps.Clone(read[i].New)
	}

	for _, c := range e.Table.Columns {
		places, texts, err := e.textsToRead(ctx, c, read)
		if err != nil {
			return nil, nil, err
		}
		values, problems := e.Read(texts, e.kindOf(c))
		for n, i := range places {
			read[i].New[c.Name] = values[n]
			if problems[n] != nil {
				read[i].New[c.Name] = nil
				refused = append(refused, Refusal{Edit: i, Column: c.Name, Text: problems[n].Error()})
			}
		}
	}
	return read, refused, nil
}

// kindOf returns the kind of the values that a person sees in a column.
func (e Editor) kindOf(c sqlcontract.Column) sqlvalue.Kind {
	if e.Units.Scale(e.Table.Name, c.Name) > 0 {
		return sqlvalue.Decimal
	}
	return sqlvalue.Of(c.Type).Kind
}

// textsToRead returns the new values of a column, with the indexes of their edits. It leaves out those that are written as the page
// shows the column, so that they can be pasted back.
func (e Editor) textsToRead(ctx context.Context, c sqlcontract.Column, edits []Edit) (places []int, texts []string, err error) {
	shown := map[bool]bool{} // by whether the number ends in 0
	for i, edit := range edits {
		text := edit.New[c.Name]
		if text == nil {
			continue
		}
		if threeDecimals().MatchString(*text) {
			endsInZero := strings.HasSuffix(*text, "0")
			if _, known := shown[endsInZero]; !known {
				if shown[endsInZero], err = e.showsThreeDecimals(ctx, c, endsInZero); err != nil {
					return nil, nil, err
				}
			}
			if shown[endsInZero] {
				continue
			}
		}
		places, texts = append(places, i), append(texts, *text)
	}
	return places, texts, nil
}

// showsThreeDecimals reports whether a page can show a number such as 1.234 in a column, or with endsInZero one such as 1.200.
func (e Editor) showsThreeDecimals(ctx context.Context, c sqlcontract.Column, endsInZero bool) (shows bool, err error) {
	t := sqlvalue.Of(c.Type)
	switch {
	case t.Kind == sqlvalue.Real:
		return !endsInZero, nil
	case t.Kind != sqlvalue.Decimal || t.Limited:
		return max(t.Scale, e.Units.Scale(e.Table.Name, c.Name)) >= 3, nil
	case !endsInZero:
		return true, nil
	}

	// Each value of this column has its own decimals.
	table := aergosql.Name(e.Contract.Name) + "." + aergosql.Name(e.Table.Name)
	rows, err := e.View.Query(ctx, e.Branch, "SELECT 1 FROM "+table+" WHERE CAST("+aergosql.Name(c.Name)+" AS TEXT) LIKE '%.__0' LIMIT 1")
	if err != nil {
		return false, err
	}
	defer func() { err = cmp.Or(err, rows.Close()) }()
	shows = rows.Next()
	return shows, rows.Err()
}
