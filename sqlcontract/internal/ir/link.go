package ir

import (
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// AnyLink is the link of a parameter that takes rows of every linked ledger.
const AnyLink = "*"

// RowOf says which rows a parameter ROW OF or NO ROW OF takes. The argument is a BLOB that proves the row or its absence; see
// package ledger/proof.
type RowOf struct {
	Link, Contract, Table string
	Absent                bool // NO ROW OF

	reads []string // see ColumnsRead
}

// String gives the type as in the source.
func (o *RowOf) String() string {
	s := "ROW OF " + o.Link + "." + o.Contract + "." + o.Table
	if o.Absent {
		s = "NO " + s
	}
	return s
}

// Declared gives the type of the parameter as in the source.
func (p Param) Declared() string {
	if p.Of != nil {
		return p.Of.String()
	}
	return p.Type
}

// A Pin lets the rows of one table of another ledger count.
type Pin struct {
	Contract string `json:"contract"`
	Table    string `json:"table"`
	// Version pins the code. The hash of the source would not: its owner could deploy a version that writes rows in the owner's favour, and
	// then the old source again.
	Version  int64  `json:"version"`
	Code     string `json:"code"`     // hex, for people who compare it with a source
	Columns  string `json:"columns"`  // "id TEXT,amount INTEGER": the key, then the stored columns
	Keys     int64  `json:"keys"`     // number of columns in the key
	Defaults string `json:"defaults"` // hex of a row with the defaults of the other columns
	Counts   string `json:"counts"`   // the column that ADay sums up; "": ADay counts rows
	ADay     *int64 `json:"a_day"`    // what each contract of this ledger may take on one day (UTC); nil: no limit
}

// Pins gives a Pin for each APPEND ONLY table of the contract, if it is active as this version. Rows of other tables do not
// count in other ledgers, because they could be reverted after a proof. Nor do the rows of a table that is stored under another
// name or has a dropped column, because a Pin cannot describe them.
func (c *Contract) Pins(version int) (list []Pin, err error) {
	for _, t := range c.Tables {
		if !t.AppendOnly || t.StoredAs() != aergosql.Fold(t.Name) || len(t.storage.Dropped) > 0 {
			continue
		}
		defaults, err := wire.AppendRow(nil, slicesx.Map(t.Values, func(i int) any { return t.Columns[i].StoredDefault() }))
		if err != nil {
			return nil, err
		}
		columns := slicesx.Map(slices.Concat(t.Key, t.Values), func(i int) string { return aergosql.Fold(t.Columns[i].Name) + " " + t.Columns[i].Type })
		list = append(list, Pin{Contract: c.Name, Table: t.StoredAs(), Version: int64(version), Code: c.Code.String(),
			Columns: strings.Join(columns, ","), Keys: int64(len(t.Key)), Defaults: hex.EncodeToString(defaults)})
	}
	return list, nil
}

// pinnedColumn matches one of Pin.Columns. The comma of DECIMAL(12,2) does not end it.
var pinnedColumn = regexp.MustCompile(`(?:\(\d+,\d+\)|[^,])+`)

// Layout gives the pinned table: its key columns, then its other columns. Columns have no defaults.
func (p Pin) Layout() *Table {
	t := &Table{Name: p.Table, AppendOnly: true}
	for _, column := range pinnedColumn.FindAllString(p.Columns, -1) {
		if i := len(t.Columns); int64(i) < p.Keys {
			t.Key = append(t.Key, i)
		} else {
			t.Values = append(t.Values, i)
		}
		name, typ, _ := strings.Cut(column, " ")
		t.Columns = append(t.Columns, Column{Name: name, Type: typ, NotNull: t.Values == nil})
	}
	return t
}
