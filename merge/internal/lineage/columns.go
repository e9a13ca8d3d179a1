package lineage

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The target can move a column with SQL: it adds full_name, runs UPDATE person SET full_name = name, and drops name. An edit of name on the
// source then belongs in full_name. This file reads the ad-hoc statements that only the target has, and follows the copies that they have
// made.

// Follow finds a column in the target's contract, which may be nil. If the target has dropped the column, it finds the only column into
// which the target had copied it. The table is nil if there is none.
func (s *Side) Follow(c *sqlcontract.Contract, from tablerow.StoredColumn) (table *sqlcontract.Table, column int, err error) {
	if c == nil {
		return nil, 0, nil
	}
	if table, column = tablerow.FindStored(c, from); table != nil {
		return table, column, nil
	}
	if err := s.readStatements(); err != nil {
		return nil, 0, err
	}
	if table, column = s.copies.follow(c, from); table != nil {
		return table, column, nil
	}
	table, column = importedCopies(c, from).follow(c, from)
	return table, column, nil
}

// importedCopies returns the copies that imports have made in the table of a column, because their files had renamed a header.
func importedCopies(c *sqlcontract.Contract, column tablerow.StoredColumn) columnLinks {
	links := columnLinks{}
	table := c.TableStoredAs(column.Table)
	if table == nil {
		return links
	}
	for new, old := range tablerow.ReplacedColumns(c, table) {
		from, to := column, column
		from.Column, to.Column = old, new
		links[from] = append(links[from], to)
	}
	return links
}

// columnLinks leads from a column to its copies, or from a copy to its origins.
type columnLinks map[tablerow.StoredColumn][]tablerow.StoredColumn

// follow goes along the links, as long as there is only one, until it reaches a column of a contract. The table is nil if it reaches none.
func (links columnLinks) follow(c *sqlcontract.Contract, from tablerow.StoredColumn) (table *sqlcontract.Table, column int) {
	for seen := map[tablerow.StoredColumn]bool{}; !seen[from]; from = links[from][0] {
		if table, column = tablerow.FindStored(c, from); table != nil {
			return table, column
		}
		seen[from] = true
		if len(links[from]) != 1 {
			break
		}
	}
	return nil, 0
}

// HasRun tells whether the target has run ad-hoc statements with this text.
func (s *Side) HasRun(sql string) (bool, error) {
	err := s.readStatements()
	return s.statements[sql], err
}

// readStatements sets s.statements and s.copies.
func (s *Side) readStatements() error {
	if s.statements != nil {
		return nil
	}
	statements := map[string]bool{}
	s.copies = columnLinks{}
	entries, err := history.NewEntries(s.Past.History, s.Past.Target, s.Source)
	if err != nil {
		return history.Lacking(err)
	}
	texts := map[string]*sqltype.Usage{}
	for _, entry := range entries {
		h, err := sqlcontract.DecodeHeader(entry.Transaction.Data)
		if err != nil {
			return err
		}
		if h.Kind != sqlcontract.KindCall || !sqlcontract.IsTyped(h.Action) {
			continue
		}
		if !statements[h.Action] {
			statements[h.Action], texts[h.Action] = true, sqltype.UsageOf(h.Action)
		}
		if err := s.addCopies(entry, texts[h.Action].Copies); err != nil {
			return err
		}
	}
	s.statements = statements
	return nil
}

// addCopies notes the columns that a transaction of the target has copied.
func (s *Side) addCopies(by history.Entry, copies []sqltype.Copy) error {
	if len(copies) == 0 {
		return nil
	}
	versions, _, err := s.Blocks.VersionsIn(by.Block, by.Position, by.Contract)
	if err != nil || len(versions) == 0 {
		return err
	}
	c := versions[0].Contract()
	for _, copied := range copies {
		from, hasFrom := tablerow.StoredName(c, copied.FromTable, copied.FromColumn)
		to, hasTo := tablerow.StoredName(c, copied.ToTable, copied.ToColumn)
		if hasFrom && hasTo && !slices.Contains(s.copies[from], to) {
			s.copies[from] = append(s.copies[from], to)
		}
	}
	return nil
}

// addMovedCells fills the cells of a row whose columns the target has copied from others and then dropped. earlier is the table that has
// these others, value is the row in it, and cells is that row in the columns of row.Table.
func (s *Side) addMovedCells(cells []any, row tablerow.Row, earlier *sqlcontract.Table, value []byte) error {
	old, err := tablerow.Decode(earlier, value)
	if old == nil {
		return err
	}
	here := &sqlcontract.Contract{Tables: []*sqlcontract.Table{row.Table}}
	for i, at := range earlier.Values {
		from := earlier.Columns[at]
		if tablerow.CellOf(row.Table, from) >= 0 {
			continue
		}
		table, column, err := s.Follow(here, tablerow.StoredColumn{Contract: row.Contract, Table: earlier.StoredAs(), Column: from.StoredAs()})
		if err != nil {
			return err
		}
		if place := slices.Index(tablerow.ValuesOf(table), column); place >= 0 {
			cells[place], _ = rowmigration.ConvertCell(old[i], from.Type, table.Columns[column].Type)
		}
	}
	return nil
}
