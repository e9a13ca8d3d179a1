package human

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/merge"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// WithoutInternal leaves out the rows of full-text indexes, statistics and the layout of files, unless there are no others. note says so, or is "".
func WithoutInternal(rows []ledger.RowDiff) (shown []ledger.RowDiff, note string) {
	internal := func(r ledger.RowDiff) bool { return r.Internal }
	if slices.ContainsFunc(rows, internal) {
		shown = slices.DeleteFunc(slices.Clone(rows), internal)
	}
	if len(shown) == 0 {
		return rows, ""
	}
	var counts ledger.ChangeCounts
	for _, r := range rows {
		counts.Add(r)
	}
	return shown, InternalNote(counts)
}

// InternalNote says how many such rows a list leaves out, or is "". The layout of a file comes with its lines, so it needs no note.
func InternalNote(counts ledger.ChangeCounts) string {
	n := 0
	for _, t := range counts {
		if t.Internal && t.Table != plaindb.LayoutTable {
			n += t.Added + t.Changed + t.Removed
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("(and %s of full-text indexes or statistics)", Plural(n, "row"))
}

// maxNamedTables is the number of tables up to which a summary names them.
const maxNamedTables = 6

// ChangeSummary summarises changed rows: "+1 row in item, 2 rows changed in account".
func ChangeSummary(rows []ledger.RowDiff) string { return ChangeSummaryAfter("", rows) }

// ChangeSummaryAfter is ChangeSummary for a line that begins with a name. If only a table of that name has changed, it is not repeated.
func ChangeSummaryAfter(subject string, rows []ledger.RowDiff) string {
	var counts ledger.ChangeCounts
	for _, r := range rows {
		counts.Add(r)
	}
	return countSummary(subject, counts)
}

// CountSummary is ChangeSummary for counted rows. Like WithoutInternal, it leaves out full-text indexes and statistics.
func CountSummary(tables ledger.ChangeCounts) string { return countSummary("", tables) }

func countSummary(subject string, tables ledger.ChangeCounts) string {
	type count struct{ added, changed, removed int }
	counts := map[string]count{}
	var order []string
	visible := slices.ContainsFunc(tables, func(t ledger.TableCount) bool { return !t.Internal })
	for _, t := range tables {
		if sqlcontract.IsFeeTable(t.Table) || t.Internal && visible {
			continue
		}
		c, known := counts[t.Table]
		if counts[t.Table] = (count{c.added + t.Added, c.changed + t.Changed, c.removed + t.Removed}); !known {
			order = append(order, t.Table)
		}
	}
	if len(order) > maxNamedTables {
		var all count
		for _, c := range counts {
			all = count{all.added + c.added, all.changed + c.changed, all.removed + c.removed}
		}
		return fmt.Sprintf("%s added, %d changed and %d deleted in %d tables", Plural(all.added, "row"), all.changed, all.removed, len(order))
	}
	var parts []string
	for _, t := range order {
		c, where := counts[t], " in "+t
		if len(order) == 1 && t == subject {
			where = ""
		}
		if c.added > 0 {
			parts = append(parts, "+"+Plural(c.added, "row")+where)
		}
		if c.changed > 0 {
			parts = append(parts, Plural(c.changed, "row")+" changed"+where)
		}
		if c.removed > 0 {
			parts = append(parts, "-"+Plural(c.removed, "row")+where)
		}
	}
	if len(parts) == 0 {
		return "no rows changed"
	}
	return strings.Join(parts, ", ")
}

// TableName returns CONTRACT.TABLE, or only the table if its contract has the same name.
func TableName(contract, table string) string {
	if contract == table {
		return table
	}
	return contract + "." + table
}

// KeyText is a row's key: "sku=tea" or "id=7 account=1".
func KeyText(r ledger.RowDiff) string { return KeyTextWith(r, Cell) }

func KeyTextWith(r ledger.RowDiff, show func(v any) string) string {
	parts := make([]string, len(r.Key))
	for i, v := range r.Key {
		name := "?"
		if i < len(r.Columns) {
			name = r.Columns[i]
		}
		parts[i] = name + "=" + show(v)
	}
	if r.FirstCell != nil {
		parts = append(parts, "("+show(r.FirstCell)+")")
	}
	return strings.Join(parts, " ")
}

// WasErased tells whether the values of a row were erased, so that only its key is left.
func WasErased(r ledger.RowDiff, side []any) bool {
	return side != nil && len(side) == len(r.Key) && len(r.Key) < len(r.Columns)
}

// SameCell reports whether a cell of a changed row reads the same on both sides. A missing cell counts as NULL.
func SameCell(r ledger.RowDiff, i int) bool {
	return !r.Differs(i) || literal(CellAt(r.Old, i)) == literal(CellAt(r.New, i))
}

// CellAt returns a cell of a row, or NULL if the row is shorter.
func CellAt(row []any, i int) any {
	if i < len(row) {
		return row[i]
	}
	return nil
}

// maxDiffers is how many differing values of an answer are named.
const maxDiffers = 20

// DiffersText lists the values in an answer that differ from this copy's earlier answer.
func DiffersText(list []jsonview.Differs) string {
	value := func(v any) string {
		if v == nil {
			return "nothing"
		}
		return Cell(v)
	}
	parts := make([]string, 0, maxDiffers+1)
	for i, d := range list {
		if i == maxDiffers {
			parts = append(parts, fmt.Sprintf("… and %d more", len(list)-i))
			break
		}
		parts = append(parts, Clean(d.Name)+" "+value(d.Now)+", was "+value(d.Was))
	}
	return strings.Join(parts, "; ")
}

// ActionForm shows how to write the arguments of an action: "sku=TEXT [stock=INTEGER]".
func ActionForm(action *sqlcontract.Action) string {
	parts := make([]string, len(action.Params))
	for i, p := range action.Params {
		parts[i] = p.Name + "=" + p.Type
		if p.Of != nil {
			parts[i] = "--row " + p.Name + "=KEY"
		}
		if p.HasDefault {
			parts[i] = "[" + parts[i] + "]"
		}
	}
	return strings.Join(parts, " ")
}

// ChosenText describes a choice for a conflict.
func ChosenText(c ledger.Chosen) string {
	what := c.Take.String()
	if c.Take == merge.Value {
		what += " to " + ShortCell(c.Value)
	}
	return Clean(jsonview.ChoiceOf(c).Path) + "  " + what
}
