package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// tablesPage lists the tables of all contracts.
func tablesPage(v *visit) (page, error) {
	all, err := v.contracts()
	return page{name: "tables", Title: "Tables", Data: all, list: all}, err
}

// TableSummary describes a table in a list.
type TableSummary struct {
	Contract string   `json:"contract"`
	Name     string   `json:"name"`
	Rows     int64    `json:"rows"`
	Columns  []string `json:"columns"`
}

// TableSummaries lists the tables of all contracts, with their numbers of rows.
func (v *visit) TableSummaries() ([]TableSummary, error) {
	e, err := v.explorer()
	if err != nil {
		return nil, err
	}
	tables, err := e.tables()
	if err != nil {
		return nil, err
	}
	list := []TableSummary{}
	for _, s := range tables {
		rows, err := e.Count(s)
		if err != nil {
			return nil, err
		}
		columns := slicesx.Map(s.Table.Columns, func(c sqlcontract.Column) string { return c.Name })
		list = append(list, TableSummary{Contract: s.Contract.Name, Name: s.Table.Name, Rows: rows, Columns: columns})
	}
	return list, nil
}

// TableLabel returns what pages call the table CONTRACT.TABLE. It leaves out the contract if no other one has a table of that name.
// A table that the viewed revision lacks keeps its contract, unless both have one name. So no two tables get the same label.
func (v *visit) TableLabel(name string) string {
	if v.contractsByTable == nil {
		v.contractsByTable = map[string][]string{}
		all, _ := v.contracts() // the page reports this error itself, and a full name is never wrong
		for _, c := range all {
			if c.Name == "aergofs" {
				continue
			}
			for _, t := range c.ABI.Tables {
				v.contractsByTable[t.Name] = append(v.contractsByTable[t.Name], c.Name)
			}
		}
	}

	contract, table, _ := strings.Cut(name, ".")
	holders := v.contractsByTable[table]
	isOnlyOne := slices.Equal(holders, []string{contract})
	repeatsItself := len(holders) == 0 && contract == table
	if isOnlyOne || repeatsItself {
		return table
	}
	return name
}

// RowCount returns a number of rows in words.
func (v *visit) RowCount(n int64) string {
	if n == 1 {
		return "1 row"
	}
	return thousands(n) + " rows"
}
