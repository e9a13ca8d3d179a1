package webui

import (
	"cmp"
	"crypto"
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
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

	csv string // in place of Rows, for the download of a query
}

// tablesPage lists the tables of all contracts.
func tablesPage(v *visit) (page, error) {
	all, err := v.contracts()
	return page{name: "tables", Title: "Tables", Data: all, list: all}, err
}

// filterOperators are the comparisons of the filter of a table, in the order of its list.
var filterOperators = []struct{ Name, Operator string }{{"is", "IS"}, {"is not", "IS NOT"}, {"at most", "<="}, {"at least", ">="}, {"less than", "<"}, {"more than", ">"}, {"contains", "LIKE"}}

// tablePage shows the rows of a table, some or all, in an order that the visitor chooses.
func tablePage(v *visit) (page, error) {
	is, t, err := v.table()
	if err != nil {
		return page{}, err
	}
	name := is.Name + "." + t.Name
	sql, args := "SELECT * FROM "+aergosql.Name(is.Name)+"."+aergosql.Name(t.Name), []any(nil)
	column := func(name string) (sqlcontract.Column, error) {
		for _, c := range t.Columns {
			if c.Name == name {
				return c, nil
			}
		}
		return sqlcontract.Column{}, fault.New(fault.NoSuchEntry, "Choose one of its columns.", "table %s has no column %s", t.Name, name)
	}
	if by := v.r.FormValue("column"); by != "" {
		c, err := column(by)
		if err != nil {
			return page{}, err
		}
		value, operator := any(v.r.FormValue("value")), ""
		for _, s := range filterOperators {
			if s.Name == v.r.FormValue("sign") {
				operator = s.Operator
			}
		}
		switch n, err := strconv.ParseInt(v.r.FormValue("value"), 10, 64); {
		case operator == "":
			return page{}, fault.New(fault.InvalidArgument, "Choose a comparison from the list in the filter.", "%q is not a comparison that a filter can use", v.r.FormValue("sign"))
		case operator == "LIKE":
			value = "%" + strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(v.r.FormValue("value")) + "%"
		case value == "": // an empty field means that there is no value
			value = nil
		case err == nil && c.Type == "INTEGER":
			value = n
		}
		sql, args = sql+" WHERE "+aergosql.Name(by)+" "+operator+" ?1", []any{value}
		if operator == "LIKE" {
			sql += ` ESCAPE '\'`
		}
	}
	if sort := v.r.FormValue("sort"); sort != "" {
		by, down := strings.CutPrefix(sort, "-")
		if _, err := column(by); err != nil {
			return page{}, err
		}
		sql += " ORDER BY " + aergosql.Name(by)
		if down {
			sql += " DESC"
		}
	}
	if v.format != ".csv" {
		sql += fmt.Sprint(" LIMIT ", v.Number()*tableLines+1) // then SQLite need not sort the others
	}
	rows, err := v.query(sql, args...)
	rows.Table, rows.Key = name, t.KeyNames()
	return page{name: "table", Title: name, Data: rows, list: rows}, err
}

// table finds the table that the path names.
func (v *visit) table() (*sqlcontract.Contract, *sqlcontract.Table, error) {
	is, _, err := v.Contract(v.At(), v.r.PathValue("contract"))
	if err != nil {
		return nil, nil, err
	}
	t := is.Table(v.r.PathValue("table"))
	if t == nil {
		return nil, nil, ledger.NoTable(is, v.r.PathValue("table"))
	}
	return is, t, nil
}

// lines returns how many entries of a list to read. page is the number for an HTML page.
func (v *visit) lines(page int) int {
	if v.format == ".csv" {
		return csvLines
	}
	return page
}

// query reads one page of a query's rows. The URL parameter page selects it, from 1. A CSV download has all rows.
func (v *visit) query(sql string, args ...any) (t Table, err error) {
	id, err := v.Resolve(v.At())
	if err != nil {
		return t, err
	}
	rows, err := v.repo.Query(v, id.String(), sql, args...)
	if err != nil {
		return t, err
	}
	defer rows.Close()
	t = Table{Block: jsonview.ID(id), Columns: rows.Columns(), Rows: [][]any{}}
	if v.format == ".csv" {
		t.csv, err = v.queryCSV(rows)
		return t, err
	}
	for skip := (v.Number() - 1) * tableLines; rows.Next(); {
		if skip > 0 {
			skip--
			continue
		}
		if len(t.Rows) == tableLines {
			t.More = true
			break
		}
		cells := rows.Values()
		if err := v.chargeBytes(cells); err != nil {
			return t, err
		}
		for i, c := range cells {
			cells[i] = jsonview.Cell(c)
		}
		t.Rows = append(t.Rows, cells)
	}
	return t, rows.Err()
}

// sqlPage answers a query.
func sqlPage(v *visit) (page, error) {
	p := page{name: "sql", Title: "SQL"}
	q := v.r.FormValue("q")
	if strings.TrimSpace(q) == "" {
		p.Data = Table{Rows: [][]any{}}
		return p, nil
	}
	rows, err := v.query(q)
	p.Data, p.list = rows, rows
	return p, err
}

// Life is the history of a row.
type Life struct {
	Table   string               `json:"table"`
	Key     []any                `json:"key"`
	Changes []jsonview.RowChange `json:"changes"`        // the newest first
	More    bool                 `json:"more"`           // there are older ones
	Code    *Code                `json:"code,omitempty"` // if the visitor wants one
}

// rowPage shows the history of a row, and its proof as a printable QR code.
func rowPage(v *visit) (page, error) {
	is, t, err := v.table()
	if err != nil {
		return page{}, err
	}
	key, err := t.ParseKey(v.r.URL.Query()["key"], true)
	if err != nil {
		return page{}, err
	}
	l := Life{Table: is.Name + "." + t.Name, Key: slicesx.Map(key, jsonview.Cell), Changes: []jsonview.RowChange{}}
	err = history.RowLog(v, v.Ledger, v.At(), l.Table, key, func(e history.RowEntry) error {
		if l.More = len(l.Changes) == v.lines(historyLines); l.More {
			return errEnough
		}
		if err := v.chargeBytes(e.Change.Old, e.Change.New); err != nil {
			return err
		}
		l.Changes = append(l.Changes, jsonview.RowChange{
			Cause: jsonview.Cause{Block: jsonview.ID(e.Block), Number: e.Number, Time: jsonview.Time(e.Time), Call: jsonview.CallOf(e.Call)},
			Row:   jsonview.Row(e.Change),
		})
		return nil
	})
	prove := func(by crypto.Signer) ([]byte, error) { return v.repo.ProveRow(v, by, v.At(), is.Name, t.Name, key) }
	if err = cmp.Or(enough(err), v.checkComplete(l.More)); err == nil && v.r.FormValue("code") != "" {
		l.Code, err = v.code(prove)
	}
	return page{name: "row", Title: fmt.Sprint(l.Table, " ", l.Key), Data: l, list: l.Changes, proof: prove}, err
}
