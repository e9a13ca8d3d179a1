package webui

import (
	"cmp"
	"crypto"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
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

	csv   string         // in place of Rows, for the download of a query
	name  string         // of the table, without its contract
	units aergosql.Units // of the contract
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
	columns := "*"
	if p := is.Plain(); p != nil && p.Table(t.Name).Columns[t.Key[0]].Hidden { // the link to a row needs its key
		columns = aergosql.Names(t.KeyNames()...) + ", *"
	}
	sql, args := "SELECT "+columns+" FROM "+aergosql.Name(is.Name)+"."+aergosql.Name(t.Name), []any(nil)
	units := aergosql.UnitsOf(is.Source)
	column := func(name string) (*sqlcontract.Column, error) {
		if c := columnOf(t, name); c != nil {
			return c, nil
		}
		return nil, fault.New(fault.NoSuchEntry, "Choose one of its columns.", "table %s has no column %s", t.Name, name)
	}
	if by := v.r.FormValue("column"); by != "" {
		c, err := column(by)
		if err != nil {
			return page{}, err
		}
		scale := units.Scale(t.Name, c.Name)
		if v.format == ".json" {
			scale = 0
		}
		condition, value, err := filter(c, scale, v.r.FormValue("sign"), v.r.FormValue("value"))
		if err != nil {
			return page{}, err
		}
		sql, args = sql+" WHERE "+condition, []any{value}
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
	rows, err := v.query(Table{Table: name, Key: t.KeyNames(), name: t.Name, units: units}, sql, args...)
	return page{name: "table", Title: name, Data: rows, list: rows}, err
}

// filter returns the condition that compares a column with a text, and the value for its parameter.
func filter(c *sqlcontract.Column, scale int, sign, text string) (condition string, value any, err error) {
	i := slices.IndexFunc(filterOperators, func(s struct{ Name, Operator string }) bool { return s.Name == sign })
	if i < 0 {
		return "", nil, fault.New(fault.InvalidArgument, "Choose a comparison from the list in the filter.", "%q is not a comparison that a filter can use", sign)
	}
	name, operator := aergosql.Name(c.Name), filterOperators[i].Operator
	switch n, notInteger := strconv.ParseInt(text, 10, 64); {
	case operator == "LIKE":
		if scale > 0 {
			unit := "1" + strings.Repeat("0", scale)
			name = fmt.Sprintf("printf('%%s%%d.%%0%dd', iif(%[2]s < 0, '-', ''), abs(%[2]s / %[3]s), abs(%[2]s %% %[3]s))", scale, name, unit)
			name = "iif(" + aergosql.Name(c.Name) + " IS NULL, NULL, " + name + ")"
		} else if kind := sqlvalue.Of(c.Type).Kind; kind > sqlvalue.Blob {
			name = "CAST(" + name + " AS TEXT)"
		}
		return name + ` LIKE ?1 ESCAPE '\'`, "%" + strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(text) + "%", nil
	case text == "": // an empty field means that there is no value
	case scale > 0:
		value, err = storedAmount(c.Name, text, scale)
	case notInteger == nil && c.Type == "INTEGER":
		value = n
	default: // the query converts it to the type of the column
		value = text
	}
	return name + " " + operator + " ?1", value, err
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

// query reads one page of a query's rows into t. The URL parameter page selects it, from 1. A CSV download has all rows.
func (v *visit) query(t Table, sql string, args ...any) (Table, error) {
	id, err := v.Resolve(v.At())
	if err != nil {
		return t, err
	}
	defer activity.Query(v, sql)()
	rows, err := v.repo.Query(v, id.String(), sql, args...)
	if err != nil {
		return t, err
	}
	defer rows.Close()
	t.Block, t.Columns, t.Rows = jsonview.ID(id), rows.Columns(), [][]any{}
	if v.format == ".csv" {
		t.csv, err = v.queryCSV(t, rows)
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
		cells := jsonview.Values(rows)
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
			return fault.ErrEnough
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
	if err = cmp.Or(fault.Enough(err), v.checkComplete(l.More)); err == nil && v.r.FormValue("code") != "" {
		l.Code, err = v.code(prove)
	}
	return page{name: "row", Title: fmt.Sprint(l.Table, " ", l.Key), Data: l, list: l.Changes, proof: prove}, err
}
