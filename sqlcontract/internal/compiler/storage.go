package compiler

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// This file has the clauses that say how the rows of earlier versions are stored: STORED AS, STORED DEFAULT and DROPPED COLUMN.

// storedName parses the name after STORED AS or DROPPED COLUMN. was is the name that an earlier clause has given, or "".
func (p *parser) storedName(was string) (string, error) {
	at := p.off()
	name, err := p.name("the stored table or column")
	switch {
	case err != nil:
		return "", err
	case was != "":
		return "", p.Fail(fault.InvalidSchema, at, "keep the first", "STORED AS is given twice")
	case strings.HasPrefix(name, ir.SystemPrefix):
		return "", p.Fail(fault.InvalidSchema, at, "choose another name", "names that begin with aergo_ belong to the system")
	}
	return name, nil
}

// droppedSQL returns the column that keeps the place of a dropped one in SQLite's records. It is generated, so no INSERT fills it.
func droppedSQL(t *ir.Table, field int) string {
	return fmt.Sprintf(`"%sdropped %s %d" ANY AS (NULL) STORED`, ir.SystemPrefix, t.StoredAs(), field)
}

// storedDefaultSQL records the STORED DEFAULT of a column, and returns the DEFAULT for SQLite. SQLite reads that for a field that a
// record lacks, so it never changes; the binder writes the column's present DEFAULT into each INSERT.
func (c *compiler) storedDefaultSQL(col *ir.Column, written, sql string, at int) (string, error) {
	stored := ir.Column{Name: col.Name, Type: col.Type, Generated: col.Generated}
	clause, err := c.defaultSQL(&stored, written, sql, at)
	if err == nil && (ir.FillingOf(&stored).Computed != "" || ir.FillingOf(col).Identity != nil) {
		err = c.Fail(fault.InvalidSchema, at, "", "a STORED DEFAULT is a constant, of a column that generates no keys")
	}
	ir.ColumnStorage(col).Default = stored.Default
	return clause, err
}

// defaultLiteral returns a constant for a DEFAULT in SQLite.
func defaultLiteral(cell any) string {
	if f, is := cell.(float64); is && ir.PlainDefault(cell) {
		return fmt.Sprintf("%.1f", f)
	}
	return sqltype.Literal(cell)
}

// placeDropped finds the slots of a table's dropped columns, after its key is known, and checks that no two columns are stored alike.
func (c *compiler) placeDropped(o *object, t *ir.Table) error {
	dropped, seen := ir.TableStorage(t).Dropped, map[string]bool{}
	column, slot := 0, 0
	for _, d := range o.definitions {
		name := d.dropped
		switch {
		case name != "":
			dropped[0].Slot, dropped = slot, dropped[1:]
			slot++
		case d.column == nil:
			continue
		default:
			if name = t.Columns[column].StoredAs(); slices.Contains(t.Values, column) {
				slot++
			}
			if err := c.checkStoredDefault(o, t, &t.Columns[column]); err != nil {
				return err
			}
			column++
		}
		if seen[name] {
			return c.Fail(fault.InvalidSchema, c.Offset(d.at), "give the newer one a name of its own, with STORED AS "+name+"_2", "two columns of %s are stored as %s", t.Name, name)
		}
		seen[name] = true
	}
	return nil
}

// checkStoredDefault refuses a changed DEFAULT where SQLite itself would use the old one.
func (c *compiler) checkStoredDefault(o *object, t *ir.Table, col *ir.Column) error {
	if !ir.ColumnStorage(col).HasDefault {
		return nil
	}
	refers := slices.ContainsFunc(ir.ForeignKeys(t), func(k ir.ForeignKey) bool { return slices.Contains(k.From, aergosql.Fold(col.Name)) })
	for i := o.from; i < o.to; i++ {
		if refers && c.Has(i, "SET", "DEFAULT") || col.NotNull && c.Has(i, "NULL", "ON", "CONFLICT", "REPLACE") {
			return c.Fail(fault.InvalidSchema, c.Offset(i), "remove this clause, or change the DEFAULT in a deploy whose MIGRATION copies the rows",
				"the DEFAULT of %s.%s has changed, but this clause would use the old one", t.Name, col.Name)
		}
	}
	return nil
}

// checkStoredTables refuses two tables whose rows would have the same keys. The engine finds the tables of fees by their names.
func (c *compiler) checkStoredTables() error {
	seen := map[string]bool{}
	for _, t := range c.contract.Tables {
		name := t.StoredAs()
		if seen[name] {
			return c.Fail(fault.InvalidSchema, c.LineStart(t.Line), "give the newer one a name of its own, with STORED AS "+name+"_2 after its columns", "two tables are stored as %s", name)
		}
		if seen[name] = true; ir.IsFeeTable(aergosql.Fold(t.Name)) && (name != t.Name || t.DroppedSlots() != nil) {
			return c.Fail(fault.InvalidSchema, c.LineStart(t.Line), "", "the table %s belongs to the engine, so it cannot be renamed or lose a column", t.Name)
		}
	}
	return nil
}
