package tablerow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// UniqueColumns has the columns of each UNIQUE constraint and index of a table in a contract.
type UniqueColumns [][]string

// UniqueColumnsOf reads them from the schema. It leaves out an index with an expression or a condition.
func UniqueColumnsOf(c *sqlcontract.Contract, t *sqlcontract.Table) UniqueColumns {
	var all UniqueColumns
	for _, object := range c.Schema {
		if !strings.EqualFold(object.Table, t.Name) {
			continue
		}
		source := sqltext.NewEditor("", object.SQL).Source
		switch {
		case object.Type == "table":
			all = append(all, uniqueConstraintsIn(source)...)
		case source.Has(0, "CREATE", "UNIQUE") && !hasCondition(source):
			all = append(all, columnsIn(source, 0, len(source.Tokens)))
		}
	}
	return slices.DeleteFunc(all, func(columns []string) bool { return len(columns) == 0 })
}

func uniqueConstraintsIn(createTable *aergosql.Source) (all UniqueColumns) {
	for _, d := range sqltext.Definitions(createTable, 0, len(createTable.Tokens)) {
		for _, clause := range sqltext.Clauses(createTable, d) {
			switch {
			case clause.Kind != sqltext.Unique:
			case d.Constraint:
				all = append(all, columnsIn(createTable, clause.Body, clause.To))
			default:
				all = append(all, []string{aergosql.NameOf(createTable.Val(d.From))})
			}
		}
	}
	return all
}

func hasCondition(createIndex *aergosql.Source) bool {
	for i := range createIndex.Tokens {
		if createIndex.Has(i, "WHERE") {
			return true
		}
	}
	return false
}

// columnsIn returns the columns in the first parentheses between two tokens, or nil if these have an expression.
func columnsIn(source *aergosql.Source, from, to int) (columns []string) {
	for _, term := range sqltext.Definitions(source, from, to) {
		isColumn := term.To == term.From+1 || slices.Contains([]string{"ASC", "DESC", "COLLATE"}, source.Upper(term.From+1))
		if !isColumn {
			return nil
		}
		columns = append(columns, aergosql.NameOf(source.Val(term.From)))
	}
	return columns
}

// ValuesOf returns one text for each constraint, which two rows have in common only if that refuses one of them. cells is a version of the
// row. A NULL never collides.
func (u UniqueColumns) ValuesOf(row Row, cells []any) (texts []string) {
	for i, columns := range u {
		values := row.CellsOf(cells, columns)
		if values != nil && !slices.Contains(values, nil) {
			texts = append(texts, fmt.Sprint(i, " ", KeyText(values)))
		}
	}
	return texts
}
