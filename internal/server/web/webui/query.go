package webui

import (
	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Table is a part of a table, or the result of a query.
type Table struct {
	Block   string   `json:"block"`           // whose state the rows are from
	Table   string   `json:"table,omitempty"` // contract.table
	Key     []string `json:"key,omitempty"`   // columns
	Columns []string `json:"columns"`
	Rows    [][]any  `json:"rows"` // a value for each column
	More    bool     `json:"more"` // there are rows after these

	download bool           // all rows go to csv
	csv      string         // in place of Rows, for the download of a query
	name     string         // of the table, without its contract
	units    aergosql.Units // of the contract
	headers  headers.Table

	hidden map[string]sqlcontract.Column // see hiddenColumns
}

// lines returns how many entries of a list to read. page is the number for an HTML page.
func (v *visit) lines(page int) int {
	if v.format == ".csv" {
		return csvLines
	}
	return page
}

// query reads one page of a query's rows into t. The URL parameter page selects it, from 1. A CSV download has all rows.
func (v *visit) query(t Table, sql string, args ...any) (Table, error) {
	id, err := v.Resolve(v.At())
	if err != nil {
		return t, err
	}
	t.download = v.format == ".csv"
	return v.queryAt(id, (v.Number()-1)*tableLines, t, sql, args...)
}

// queryAt is like query, for the state of a block. The page begins after skip rows.
func (v *visit) queryAt(id objectstore.Hash, skip int, t Table, sql string, args ...any) (Table, error) {
	defer activity.Query(v, sql)()
	rows, err := v.repo.Query(v, id.String(), sql, args...)
	if err != nil {
		return t, err
	}
	defer rows.Close()
	t.Block, t.Columns, t.Rows = jsonview.ID(id), rows.Columns(), [][]any{}
	if t.download {
		t.csv, err = v.queryCSV(t, rows)
		return t, err
	}
	for rows.Next() {
		if skip > 0 {
			skip--
			continue
		}
		if len(t.Rows) == tableLines {
			t.More = true
			break
		}
		cells, err := v.readCells(rows)
		if err != nil {
			return t, err
		}
		t.Rows = append(t.Rows, cells)
	}
	return t, rows.Err()
}

// readCells returns the current row of a query, and counts it towards the size of the page.
func (v *visit) readCells(rows *sqlcontract.Rows) ([]any, error) {
	cells := jsonview.Values(rows)
	if err := v.chargeBytes(cells); err != nil {
		return nil, err
	}
	for i, c := range cells {
		cells[i] = jsonview.Cell(c)
	}
	return cells, nil
}
