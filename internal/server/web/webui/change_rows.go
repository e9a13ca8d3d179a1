package webui

import (
	"reflect"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/request"
)

// narrowTable is the number of columns that fit beside the decision of a request. A wider table shows its changed columns first.
const narrowTable = 5

// changedTable has the changed rows of one table.
type changedTable struct {
	Label   string
	Columns []changedColumn
	Counts  map[string]int // by the kind of row
	Rows    []changedRow

	CountsShownOnly bool // the change may have more rows than Counts says
	HasOtherKey     bool // the change also lists rows of this table by another key
}

type changedColumn struct {
	Header          string
	IsKey, IsNumber bool
	index           int // in the cells of a jsonview.Row
}

type changedRow struct {
	Kind    string // new, changed or removed
	Address string // of the row's page; empty if the change is shown outside of a page
	Cells   []changedCell
}

type changedCell struct {
	changedColumn
	Old, New string
	Differs  bool
}

// TablesOf sorts the rows of a change by their tables.
func (v *visit) TablesOf(c Change) (tables []changedTable, err error) {
	groups := groupsOf(c.Rows)
	for _, rows := range groups {
		t, err := v.changedTableOf(c, rows)
		if err != nil {
			return nil, err
		}

		first := rows[0]
		otherLayouts := slices.DeleteFunc(slices.Clone(groups), func(other []jsonview.Row) bool {
			return !inOneTable(first, other[0]) || hasLayoutOf(first, other[0])
		})
		t.HasOtherKey = slices.ContainsFunc(otherLayouts, func(other []jsonview.Row) bool { return !hasKeyOf(first, other[0]) })

		total := slices.IndexFunc(c.Totals, func(n ledger.TableCount) bool { return n.Contract == first.Contract && n.Table == first.Table })
		if total >= 0 && len(otherLayouts) == 0 {
			n := c.Totals[total]
			t.Counts = map[string]int{"new": n.Added, "changed": n.Changed, "removed": n.Removed}
		} else {
			t.CountsShownOnly = c.MoreRows != ""
		}
		tables = append(tables, t)
	}
	return tables, nil
}

// groupsOf groups rows by their table and columns. A removed row lacks the columns that its change has added, and joins the rows that have them.
func groupsOf(rows []jsonview.Row) (groups [][]jsonview.Row) {
	for _, row := range rows {
		if row.New == nil {
			row = withAddedColumns(row, rows)
		}
		i := slices.IndexFunc(groups, func(group []jsonview.Row) bool { return hasLayoutOf(row, group[0]) })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], row)
	}
	return groups
}

// withAddedColumns gives a removed row the further columns of the rows that stay in its table. Their cells are empty.
func withAddedColumns(removed jsonview.Row, rows []jsonview.Row) jsonview.Row {
	for _, row := range rows {
		hasMoreColumns := len(row.Columns) > len(removed.Columns) && slices.Equal(row.Columns[:len(removed.Columns)], removed.Columns)
		if hasMoreColumns && inOneTable(row, removed) && hasKeyOf(row, removed) {
			removed.Columns = row.Columns
		}
	}
	return removed
}

func inOneTable(a, b jsonview.Row) bool { return a.Contract == b.Contract && a.Table == b.Table }

func hasKeyOf(a, b jsonview.Row) bool {
	return slices.Equal(a.Columns[:len(a.Key)], b.Columns[:len(b.Key)])
}

func hasLayoutOf(a, b jsonview.Row) bool {
	return inOneTable(a, b) && hasKeyOf(a, b) && slices.Equal(a.Columns, b.Columns)
}

// changedTableOf lays out rows that have the same table and columns.
func (v *visit) changedTableOf(c Change, rows []jsonview.Row) (changedTable, error) {
	name := rows[0].Contract + "." + rows[0].Table
	columns, err := v.changedColumns(c, rows)
	if err != nil {
		return changedTable{}, err
	}

	t := changedTable{Label: v.TableLabel(name), Columns: columns, Counts: map[string]int{}}
	for _, row := range rows {
		shown := changedRow{Kind: kindOf(row)}
		t.Counts[shown.Kind]++
		if v.Place != "" {
			shown.Address = v.Row(name, row.Key)
		}

		for _, column := range columns {
			cell, err := v.changedCellOf(row, column)
			if err != nil {
				return t, err
			}
			shown.Cells = append(shown.Cells, cell)
		}
		t.Rows = append(t.Rows, shown)
	}
	return t, nil
}

func kindOf(row jsonview.Row) string {
	switch {
	case row.Old == nil:
		return "new"
	case row.New == nil:
		return "removed"
	}
	return "changed"
}

// changedColumns returns the columns of some rows in the order in which a page shows them.
func (v *visit) changedColumns(c Change, rows []jsonview.Row) ([]changedColumn, error) {
	first := rows[0]
	var values [][]any
	for _, row := range rows {
		values = append(values, row.Old, row.New)
	}
	isNumber := rightAligned(first.Columns, values)

	var leading, others []changedColumn
	for i, name := range first.Columns {
		header, err := v.headerIn(c, first.Contract, first.Table, name)
		if err != nil {
			return nil, err
		}
		column := changedColumn{Header: header, IsKey: i < len(first.Key), IsNumber: isNumber[i], index: i}

		isChanged := slices.ContainsFunc(rows, func(row jsonview.Row) bool { return differs(row, i) })
		if column.IsKey || isChanged || len(first.Columns) <= narrowTable {
			leading = append(leading, column)
		} else {
			others = append(others, column)
		}
	}
	return append(leading, others...), nil
}

// differs reports whether a row exists before and after a change, with different values in column i.
func differs(row jsonview.Row, i int) bool {
	if row.Old == nil || row.New == nil {
		return false
	}
	return ledger.RowDiff(row).Differs(i) && !reflect.DeepEqual(cellAt(row.Old, i), cellAt(row.New, i))
}

// cellAt returns nil if the row does not exist, or if its values were erased.
func cellAt(cells []any, i int) any {
	if i >= len(cells) {
		return nil
	}
	return jsonview.Cell(cells[i])
}

func (v *visit) changedCellOf(row jsonview.Row, column changedColumn) (cell changedCell, err error) {
	table, name := row.Contract+"."+row.Table, row.Columns[column.index]
	cell = changedCell{changedColumn: column, Differs: differs(row, column.index)}
	if cell.Old, err = v.valueText(table, name, cellAt(row.Old, column.index)); err != nil {
		return cell, err
	}
	cell.New, err = v.valueText(table, name, cellAt(row.New, column.index))
	return cell, err
}

// valueText returns a value of the table CONTRACT.TABLE as the page of that table shows it.
func (v *visit) valueText(table, column string, value any) (string, error) {
	amount, err := v.Amount(table, column, value)
	return v.Cell(column, amount), err
}

// cellChange is one cell of a changed row, for the history of that row.
type cellChange struct {
	Kind, Column string // Kind is that of the row
	Old, New     any
	Changed      bool
}

func cellChanges(row jsonview.Row) []cellChange {
	cells := make([]cellChange, len(row.Columns))
	for i, column := range row.Columns {
		cell := cellChange{Kind: kindOf(row), Column: column, Old: cellAt(row.Old, i), New: cellAt(row.New, i)}
		cell.Changed = ledger.RowDiff(row).Differs(i) && !reflect.DeepEqual(cell.Old, cell.New)
		cells[i] = cell
	}
	return cells
}

// A place names a row or a cell for people.
type place struct {
	Table, Key string
	Column     string // empty: the whole row
}

func (v *visit) placeOf(c Change, contract, table string, key []string, column string) (p place, err error) {
	p = place{Table: v.TableLabel(contract + "." + table), Key: strings.Join(key, ", ")}
	if column != "" {
		p.Column, err = v.headerIn(c, contract, table, column)
	}
	return p, err
}

// PlaceOf returns the place that the path of a choice names.
func (v *visit) PlaceOf(c Change, path string) (place, error) {
	at, err := request.ParsePath(path)
	if err != nil {
		return place{}, err
	}
	return v.placeOf(c, at.Contract, at.Table, at.Key, at.Column)
}

func keyTexts(key []any) []string {
	texts := make([]string, len(key))
	for i, value := range key {
		texts[i] = sqlvalue.CellText(value)
	}
	return texts
}

// replacedValue is a value of the target that a merge replaces or removes.
type replacedValue struct {
	Place      place
	Old, New   string
	IsRemoved  bool // with its row
	IsRestored bool // Place is a row that the target had removed
}

// ReplacedBy lists the values that a change replaces.
func (v *visit) ReplacedBy(c Change) (list []replacedValue, err error) {
	for _, replaced := range c.Losses.Replaced {
		row := replaced.Row
		if row.Old == nil {
			at, err := v.placeOf(c, row.Contract, row.Table, keyTexts(row.Key), "")
			if err != nil {
				return nil, err
			}
			list = append(list, replacedValue{Place: at, IsRestored: true})
			continue
		}

		for i := len(row.Key); i < len(row.Columns); i++ {
			cell, err := v.changedCellOf(row, changedColumn{index: i})
			if err != nil {
				return nil, err
			}
			at, err := v.placeOf(c, row.Contract, row.Table, keyTexts(row.Key), row.Columns[i])
			if err != nil {
				return nil, err
			}
			list = append(list, replacedValue{Place: at, Old: cell.Old, New: cell.New, IsRemoved: row.New == nil})
		}
	}
	return list, nil
}
