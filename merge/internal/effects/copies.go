package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch runs UPDATE customer SET mobile = phone, and then drops the column phone. Meanwhile main has changed a phone number. The drop loses
// nothing, because the replay of the UPDATE has copied that number. This file remembers what such statements, called carriers, have copied. It
// answers two questions for later steps: has a value of the target been saved elsewhere (IsCarried), and which rows now hold such copies (CopiesIn)?

// copies has what the replays of statements may have copied from the target's rows.
type copies struct {
	carriers  map[CarrierName]*carrier
	copied    map[tablerow.StoredColumn]map[string]tablerow.Row // the result of CopiesIn, by table
	newCopies [][]tablerow.Row                                  // the rows that CopiesIn has not yet added to copied
}

// A carrier has what the replays of one statement may have copied from the target's rows to another place.
type carrier struct {
	rows         [][]tablerow.Row // Effect.Differing of each replay, until index moves them into keys and values
	keys, values map[string]bool  // the primary keys and the new cells of the rows that it has written
	inserted     map[string]bool  // the state keys of the rows that its last replay has inserted
}

// CarrierName names the replays of one statement.
type CarrierName struct {
	Contract string
	Text     *sqltype.Usage
}

// AddCarrier remembers the rows that the replay of a statement has written differently than on the source, if the statement copies values.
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

// IsCarried tells whether an earlier step has copied the i-th cell of a row, or with WholeRow the row. The answer is an estimate: the step
// reads the column, and has either written this very value, or written a row with the same primary key differently than on the source.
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

// CopiesIn returns the rows of a table into which carriers have written, by state key, in the form of copiedCells. It builds them only when
// it is asked, because most merges never ask.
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

// copiedCells marks the cells of a written row that may have come from the target. It returns a row whose Ours is the written one, and whose
// Base lacks those cells, so that tablerow.UnseenCells finds them. earlier is the result for the same row after an earlier carrier, or empty.
func copiedCells(written, earlier tablerow.Row) tablerow.Row {
	row := tablerow.Row{Key: written.Key, Contract: written.Contract, Table: written.Table, Ours: written.Merged}
	if written.Ours == nil || written.Merged == nil {
		row.Base = written.Theirs // nil if the source did not insert it
		return row
	}

	row.Base = slices.Clone(written.Merged)
	for i, cell := range written.Merged {
		differsFromSource := written.Base == nil || written.Theirs == nil || !sqlcontract.SameCell(written.Theirs[i], cell)
		if differsFromSource && !sqlcontract.SameCell(written.Ours[i], cell) {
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

func (c *carrier) hasKey(key []byte) bool {
	c.index()
	return c.keys[tablerow.PrimaryKeyText(key)]
}

func (c *carrier) hasValue(cell any) bool {
	c.index()
	return cell != nil && c.values[sqlvalue.CellText(cell)]
}

// index fills keys and values from the rows that were added since its last call.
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
