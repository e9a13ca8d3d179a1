package importer

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A rowQuery returns the first row of a query, or nil.
type rowQuery func(sql string, args ...any) ([]any, error)

func queryOn(ctx context.Context, r *repo.Repository, branch string) rowQuery {
	return func(sql string, args ...any) (row []any, err error) {
		rows, err := r.Query(ctx, branch, sql, args...)
		if err != nil {
			return nil, err
		}
		defer func() { err = cmp.Or(err, rows.Close()) }()
		if !rows.Next() {
			return nil, rows.Err()
		}
		return slices.Clone(rows.Values()), nil
	}
}

// storedEvidence settles the doubts about a file by the rows of its deployed table, so that an export comes back without questions.
type storedEvidence struct {
	query    rowQuery
	contract *sqlcontract.Contract
	table    *sqlcontract.Table
	units    aergosql.Units

	columns []*sqlcontract.Column // by field, from the first doubt on; nil for a new column
}

// evidence returns what a deployed table tells about its files, or nil if the options have no ledger.
func (s *sheetSource) evidence(kept *sqlcontract.Table) tablefile.Stored {
	if s.query == nil {
		return nil
	}
	return &storedEvidence{query: s.query, contract: s.Deployed, table: kept, units: aergosql.UnitsOf(s.Deployed.Source)}
}

func (e *storedEvidence) columnsOf(header []string) []*sqlcontract.Column {
	if e.columns == nil {
		stored := headers.Of(e.contract.Source, e.table.Name)
		names, _ := matchHeader(slicesx.Map(header, strings.TrimSpace), e.table, stored, e.contract.Dialect) // columnNames refuses an unclear one
		e.columns = slicesx.Map(names, func(name string) *sqlcontract.Column { return columnNamed(e.table, name) })
	}
	return e.columns
}

func (e *storedEvidence) from() string {
	return " FROM " + aergosql.Name(e.contract.Name) + "." + aergosql.Name(e.table.Name)
}

// HasRow implements tablefile.Stored. A total line may have a count in the place of the key, so a key that is only a number needs
// another equal text beside it.
func (e *storedEvidence) HasRow(header []string, fields []tablefile.Field) (bool, error) {
	columns := e.columnsOf(header)
	if len(fields) < len(columns) {
		return false, nil
	}
	var conditions []string
	var args []any
	hasWordInKey := false
	for _, name := range e.table.KeyNames() {
		i := slices.IndexFunc(columns, func(c *sqlcontract.Column) bool { return c != nil && c.Name == name })
		if i < 0 || fields[i].Kind == tablefile.Null {
			return false, nil
		}
		for _, text := range []string{fields[i].Text, jsonview.UnescapeFormula(fields[i].Text)} {
			value, err := convert(sqlvalue.Of(columns[i].Type), read(text))
			if err != nil { // no row has such a key
				return false, nil
			}
			args = append(args, value)
		}
		conditions = append(conditions, aergosql.Name(name)+" IN (?, ?)")
		hasWordInKey = hasWordInKey || !isNumber(fields[i].Text)
	}

	names := slicesx.Map(e.table.Columns, func(c sqlcontract.Column) string { return c.Name })
	row, err := e.query("SELECT "+aergosql.Names(names...)+e.from()+" WHERE "+strings.Join(conditions, " AND "), args...)
	if err != nil || row == nil {
		return false, err
	}
	equalCells := 0
	for i, c := range columns {
		if c != nil && !fields[i].Blank() && e.exported(c, row[slices.Index(names, c.Name)]) == fields[i].Text {
			equalCells++
		}
	}
	return hasWordInKey || equalCells > len(e.table.Key), nil
}

// exported returns the text that an export has for a stored value.
func (e *storedEvidence) exported(c *sqlcontract.Column, value any) string {
	return sqlvalue.CellText(sqlvalue.Scaled(value, e.units.Scale(e.table.Name, c.Name)))
}

// HasNumber implements tablefile.Stored.
func (e *storedEvidence) HasNumber(header []string, column int, text string) (bool, error) {
	c := e.columnsOf(header)[column]
	number, err := decimal.Parse(text)
	if c == nil || err != nil {
		return false, nil
	}
	if scale := e.units.Scale(e.table.Name, c.Name); scale > 0 {
		number = number.Mul(decimal.New(1, -scale))
	}
	value, err := convert(sqlvalue.Of(c.Type), read(number.String()))
	if err != nil { // the column cannot hold it
		return false, nil
	}

	row, err := e.query("SELECT "+aergosql.Name(c.Name)+e.from()+" WHERE "+aergosql.Name(c.Name)+" = ? LIMIT 1", value)
	return row != nil && e.exported(c, row[0]) == text, err
}

// HasPercentages implements tablefile.Stored.
func (e *storedEvidence) HasPercentages(header []string, column int) (bool, error) {
	c := e.columnsOf(header)[column]
	if c == nil || sqlvalue.Of(c.Type).Kind != sqlvalue.Text {
		return false, nil
	}
	row, err := e.query("SELECT 1" + e.from() + " WHERE substr(" + aergosql.Name(c.Name) + ", -1) = '%' LIMIT 1")
	return row != nil, err
}
