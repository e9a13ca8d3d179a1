package tablepair

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch writes a row with the columns (name, phone), and main now has (name, email, mobile), where mobile is the renamed phone. A Pair
// has that mapping, and this file applies it to single rows. matcher.go builds it.

// A Pair reads the rows of a table of the source in the columns that the table has on the target. It follows renames, and the
// columns and tables that the target has moved by copying them.
type Pair struct {
	Contract    string
	Version     *sqlcontract.Contract // on the source
	programs    facts.Programs
	There, Here *sqlcontract.Table // Here is nil if the target has no place for the rows

	// HasOtherKey tells that the head of the target has the table with another primary key. If Here is not nil,
	// this merge has changed that key.
	HasOtherKey bool

	Source []int // for each of Here.Values, the index into There.Values, or -1 if the source lacks the column
	Lost   []int // the indexes into There.Values that have no place here

	Redirected []sqlcontract.Column // the foreign key columns that refer to other columns here than on the source

	Migration   *rowmigration.Migration // that has converted the values here; nil if there is none
	Converted   convertedRows           // of the last step that ConvertRows has got
	IsCopied    bool                    // a migration has copied the rows one by one, with their values
	IsRewritten bool                    // a migration that single rows cannot follow may have changed the values here
}

// Name returns the name of the table for people.
func (p *Pair) Name() string { return p.Contract + "." + p.There.Name }

// Column returns the i-th value column on the target.
func (p *Pair) Column(i int) sqlcontract.Column { return p.Here.Columns[p.Here.Values[i]] }

// NameOnSource returns the name that the i-th value column has on the source, or "".
func (p *Pair) NameOnSource(i int) string {
	if p.Source[i] < 0 {
		return ""
	}
	return p.There.Columns[p.There.Values[p.Source[i]]].Name
}

// UnfitCell is the ErrUnreadable of a value that the type of its column on the target cannot hold.
type UnfitCell struct {
	column, declared string
	OnSource         string // the type there
	value            any
}

func (c UnfitCell) Error() string {
	return fmt.Sprintf("the value %.40q of column %s does not fit the type %s", sqlvalue.CellText(c.value), c.column, c.declared)
}

func (UnfitCell) Unwrap() error { return tablerow.ErrUnreadable }

// Placed returns the cells of a row of the source in the columns of the target. converted is the row after the pair's migration, if there is one. A
// column that only the target has gets its default: that for an insertion if isNew, and otherwise that of the rows which are older than the column.
func (p *Pair) Placed(cells []any, converted rowmigration.Row, isNew bool) ([]any, error) {
	if cells == nil {
		return nil, nil
	}
	if p.Migration != nil && converted == nil {
		return nil, tablerow.ErrUnreadable
	}

	row := make([]any, len(p.Source))
	for i, from := range p.Source {
		column := p.Column(i)
		switch {
		case p.IsConverted(i):
			row[i] = converted[column.StoredAs()]
		case from < 0 && isNew:
			row[i] = column.Default
		case from < 0:
			row[i] = column.StoredDefault()
		default:
			onSource := p.There.Columns[p.There.Values[from]].Type
			cell, ok := rowmigration.ConvertCell(cells[from], onSource, column.Type)
			if !ok {
				return nil, UnfitCell{column.Name, column.Type, onSource, cells[from]}
			}
			row[i] = cell
		}
	}
	return row, nil
}

// LostChanges returns the names of the columns that a change of the source sets and the target lacks.
func (p *Pair) LostChanges(old, new []any) []string {
	var names []string
	for _, i := range p.Lost {
		column := p.There.Columns[p.There.Values[i]]
		before := column.Default
		if old != nil {
			before = old[i]
		}
		isSet := new != nil && (new[i] != nil || old != nil) // the target may have a copy of a value that an update clears
		if isSet && !sqlcontract.SameCell(before, new[i]) {
			names = append(names, p.lostName(column))
		}
	}
	return names
}

// lostName names a column that the target lacks. The target may have given its name to a new or a renamed one.
func (p *Pair) lostName(column sqlcontract.Column) string {
	name := p.Name() + "." + column.Name
	if slices.ContainsFunc(p.Here.Columns, func(c sqlcontract.Column) bool { return strings.EqualFold(c.Name, column.Name) }) {
		return name + " (another column has that name here; if the source has added its column, rename the other one to keep both)"
	}
	return name
}

// KeyHere returns the state key that a row of the source has on the target.
func (p *Pair) KeyHere(key []byte) ([]byte, error) {
	return tablerow.KeyIn(p.Contract, p.There, p.Here, key)
}
