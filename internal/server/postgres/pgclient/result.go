package pgclient

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// The formats of a value.
const (
	Text int16 = iota
	Binary
)

// Result is the outcome of a statement: a tag, and rows if it has columns.
type Result struct {
	Columns []Column
	Next    func() ([]any, error) // gives nil at the end; a row may have more values than columns
	Close   func()
	Tag     string   // SELECT, for instance
	Count   bool     // the tag ends with the number of rows
	Copy    *CopyOut // set for COPY TO STDOUT

	cancel context.CancelCauseFunc // interrupts Next, see Client.Use
	opened context.Context         // of the statement that opened it
}

// CopyOut is the format of COPY TO STDOUT.
type CopyOut struct {
	Format          int16
	Header, Trailer []byte
	Row             func(values []any) ([]byte, error)
}

// Column is a column of a result.
type Column struct {
	Name     string
	Type     uint32
	Size     int16
	Modifier int32
	Encode   func(v any, format int16) ([]byte, error) // writes a value other than NULL

	// Table is the OID of the table or view whose column it shows unchanged, and Number that column's attnum. Otherwise both are 0.
	Table  uint32
	Number uint16
}

func (c Column) equal(other Column) bool {
	return c.Name == other.Name && c.Type == other.Type && c.Modifier == other.Modifier
}

// TextColumns returns columns whose values are strings.
func TextColumns(names ...string) []Column {
	return slicesx.Map(names, func(name string) Column {
		return Column{Name: name, Type: pgvalue.Text.OID, Size: -1, Modifier: -1, Encode: func(v any, _ int16) ([]byte, error) { return []byte(v.(string)), nil }}
	})
}

// Encode appends the values of a row to cells, with nil for NULL. formats are those of a Bind.
func (a *Result) Encode(cells [][]byte, row []any, formats ...int16) ([][]byte, error) {
	for i, c := range a.Columns {
		if row[i] == nil {
			cells = append(cells, nil)
			continue
		}
		cell, err := c.Encode(row[i], FormatOf(formats, i))
		if err != nil {
			return nil, err
		} else if cell == nil {
			cell = []byte{}
		}
		cells = append(cells, cell)
	}
	return cells, nil
}

// FormatOf returns the format of value i. A single format holds for all values.
func FormatOf(formats []int16, i int) int16 {
	switch {
	case len(formats) == 1:
		return formats[0]
	case i < len(formats):
		return formats[i]
	}
	return Text
}

// Tag returns a result without rows.
func Tag(tag string) *Result { return Rows(tag, nil, nil) }

// Rows returns a result with these rows.
func Rows(tag string, columns []Column, rows [][]any) *Result {
	return &Result{Tag: tag, Columns: columns, Close: func() {}, Next: func() (row []any, err error) {
		if len(rows) > 0 {
			row, rows = rows[0], rows[1:]
		}
		return row, nil
	}}
}

// ColumnsOf closes a result, and returns its columns.
func ColumnsOf(a *Result, err error) ([]Column, error) {
	if err != nil {
		return nil, err
	}
	a.Close()
	return a.Columns, nil
}

// TagOf returns the tag of a verb without the number of rows.
func TagOf(verb string) string {
	if verb == "INSERT" {
		return "INSERT 0"
	}
	return verb
}

// ResultOf returns the result of a SELECT, INSERT, UPDATE, DELETE or CALL on the ledger.
func (c *Client) ResultOf(verb string, columns []Column, res sqlsession.Result) (*Result, error) {
	if c.Committed = c.Committed || res.Submitted; res.Withheld {
		c.Warn("01000", "the action has run, but returns no rows in a transaction or a batch")
	}
	tag := TagOf(verb)
	if r := res.Rows; r != nil {
		next := func() ([]any, error) {
			if !r.Next() {
				return nil, r.Err()
			}
			return r.Values(), nil
		}
		return &Result{Tag: tag, Count: verb != "CALL", Columns: columns, Next: next, Close: func() { _ = r.Close() }}, nil
	}
	if verb == "CALL" {
		return Tag(tag), nil
	}
	n, err := res.RowsAffected()
	return Tag(fmt.Sprint(tag, " ", n)), err
}
