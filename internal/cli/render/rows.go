package render

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// RowText is one row that differs: "item  sku=tea   stock 10 → 2".
func (p *Printer) RowText(r ledger.RowDiff) string {
	mark, values := p.RowValues(r)
	return fmt.Sprintf("%s %s  %s  %s", mark, r.Table, human.KeyTextWith(r, human.ShortCell), values)
}

// RowValues describes how the values of a row changed: "price 9 → 7". mark is + for a new row, - for a
// deleted one, otherwise ~.
func (p *Printer) RowValues(r ledger.RowDiff) (mark, values string) {
	var parts []string
	value := func(row []any, i int) string {
		if text, ok := p.readableValue(r.Columns[i], human.CellAt(row, i)); ok {
			return text
		}
		return human.ShortCell(human.CellAt(row, i))
	}
	for i := len(r.Key); i < len(r.Columns); i++ {
		if human.WasErased(r, r.Old) || human.WasErased(r, r.New) {
			parts = append(parts, "values erased")
			break
		}
		switch {
		case r.Columns[i] == r.Position:
			if r.Old != nil && r.New != nil && !human.SameCell(r, i) {
				parts = append(parts, "moved")
			}
		case r.Old == nil:
			parts = append(parts, r.Columns[i]+"="+value(r.New, i))
		case r.New == nil:
			parts = append(parts, r.Columns[i]+"="+value(r.Old, i))
		default:
			if !human.SameCell(r, i) {
				before, after := value(r.Old, i), value(r.New, i)
				if before == after { // times in the same minute
					before, after = human.ShortCell(r.Old[i]), human.ShortCell(r.New[i])
				}
				parts = append(parts, r.Columns[i]+" "+before+" → "+after)
			}
		}
	}
	mark = "~"
	if r.Old == nil {
		mark = "+"
	} else if r.New == nil {
		mark = "-"
	}
	return mark, strings.Join(parts, ", ")
}

// readableValue makes a stored value readable: an account as its name, and milliseconds in a column of times as a time.
func (p *Printer) readableValue(column string, v any) (text string, ok bool) {
	if t, ok := jsonview.TimeIn(column, v); ok {
		return p.Date(t), true
	}
	if s, isText := v.(string); isText && strings.HasPrefix(s, "ag1") {
		text, ok = p.NameOf(objectstore.Account(s))
	}
	return human.Clean(text), ok
}
