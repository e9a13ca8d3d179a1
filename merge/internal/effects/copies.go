package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// copies has what the replays of statements may have copied from the target's rows.
type copies struct {
	carriers  map[CarrierName]*carrier
	copied    map[tablerow.StoredColumn]map[string]tablerow.Row // see CopiesIn
	newCopies [][]tablerow.Row                                  // the rows of carriers that copied lacks
}

// A carrier has what the replays of one statement may have copied from the target's rows to another place.
type carrier struct {
	rows         [][]tablerow.Row // effect.differing of each replay; index moves them into the following sets
	keys, values map[string]bool  // their primary keys and their new cells
	inserted     map[string]bool  // the state keys of the rows that its last replay has inserted
}

// CarrierName names the replays of one statement.
type CarrierName struct {
	Contract string
	Text     *sqltype.Usage
}

// copiedCells returns the row that a carrier has written, as a change from Base to Ours in the cells that are not as on the source. earlier is
// the result for the same row after an earlier carrier, or empty.
func copiedCells(written, earlier tablerow.Row) tablerow.Row {
	row := tablerow.Row{Key: written.Key, Contract: written.Contract, Table: written.Table, Ours: written.Merged}
	if written.Ours == nil || written.Merged == nil {
		row.Base = written.Theirs // nil if the source did not insert it
		return row
	}

	row.Base = slices.Clone(written.Merged)
	for i, cell := range written.Merged {
		isOwn := written.Base == nil || written.Theirs == nil || !sqlcontract.SameCell(written.Theirs[i], cell)
		if isOwn && !sqlcontract.SameCell(written.Ours[i], cell) {
			row.Base[i] = nil
		}
	}
	if earlier.Table != nil {
		for _, i := range tablerow.UnseenCells(earlier.WithLayout(row.Table)) {
			row.Base[i] = nil
		}
	}
	return row
}

// AddCarrier notes the rows that a replay has written otherwise than on the source, if its statement copies values.
func (comp *Comparer) AddCarrier(name CarrierName, rows []tablerow.Row) {
	if len(rows) == 0 || !name.Text.CopiesValues() {
		return
	}
	if comp.carriers[name] == nil {
		comp.carriers[name] = &carrier{}
	}
	c := comp.carriers[name]
	c.rows, c.inserted = append(c.rows, rows), map[string]bool{}
	comp.newCopies = append(comp.newCopies, rows)

	for _, row := range rows {
		if row.Ours == nil {
			c.inserted[string(row.Key)] = true
		}
	}
}

// CopiesIn returns the rows of a table into which carriers have written, by state key. Most merges never ask.
func (comp *Comparer) CopiesIn(contract string, t *sqlcontract.Table) map[string]tablerow.Row {
	for _, row := range slices.Concat(comp.newCopies...) {
		table := tablerow.StoredColumn{Contract: row.Contract, Table: row.Table.StoredAs()}
		if comp.copied[table] == nil {
			comp.copied[table] = map[string]tablerow.Row{}
		}
		comp.copied[table][string(row.Key)] = copiedCells(row, comp.copied[table][string(row.Key)])
	}
	comp.newCopies = nil
	return comp.copied[tablerow.StoredColumn{Contract: contract, Table: t.StoredAs()}]
}

// IsCarried tells whether an earlier step has copied a cell of a row, or with WholeRow the row. Such a step reads the column, and has either
// written a row with the same primary key in another way than on the source, or written this very value.
func (comp *Comparer) IsCarried(row tablerow.Row, i int) bool {
	for by, c := range comp.carriers {
		isTheCopy := c.inserted[string(row.Key)]
		if isTheCopy || by.Contract != row.Contract || !by.Text.Mentions(row.Table.Name) {
			continue
		}
		name, cells := row.Table.Name, row.Ours
		if i != model.WholeRow {
			name, cells = row.Table.Columns[row.Table.Values[i]].Name, row.Ours[i:i+1]
		}
		copies := by.Text.Reads(name) && !by.Text.Computes(name)
		if copies && (c.hasKey(row.Key) || slices.ContainsFunc(cells, c.hasValue)) {
			return true
		}
	}
	return false
}

// copiesToOtherRows tells whether a carrier has inserted rows. A copy within one row is lost with that row.
func (comp *Comparer) copiesToOtherRows() bool {
	for _, c := range comp.carriers {
		if len(c.inserted) > 0 {
			return true
		}
	}
	return false
}

func (c *carrier) hasKey(key []byte) bool {
	c.index()
	return c.keys[tablerow.PrimaryKeyText(key)]
}

func (c *carrier) hasValue(cell any) bool {
	c.index()
	return cell != nil && c.values[sqlvalue.CellText(cell)]
}

func (c *carrier) index() {
	if c.keys == nil {
		c.keys, c.values = map[string]bool{}, map[string]bool{}
	}
	for _, row := range slices.Concat(c.rows...) {
		if row.Merged != nil {
			c.keys[tablerow.PrimaryKeyText(row.Key)] = true
		}
		for i, cell := range row.Merged {
			if cell != nil && (row.Ours == nil || !sqlcontract.SameCell(row.Ours[i], cell)) {
				c.values[sqlvalue.CellText(cell)] = true
			}
		}
	}
	c.rows = nil
}
