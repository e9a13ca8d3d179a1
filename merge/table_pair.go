package merge

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A tablePair reads the rows of a table of the source in the columns that the table has on the target. It follows renames, and the
// columns and tables that the target has moved by copying them.
type tablePair struct {
	contract    string
	version     *sqlcontract.Contract // on the source
	there, here *sqlcontract.Table    // here is nil if the target has no place for the rows

	// hasOtherKey tells that the head of the target has the table with another primary key. If here is not nil,
	// this merge has changed that key.
	hasOtherKey bool

	source []int // for each of here.Values, the index into there.Values, or -1
	lost   []int // the indexes into there.Values that have no place here

	redirected []sqlcontract.Column // whose values refer to other columns here

	migration   *rowmigration.Migration // that has converted the values here; nil if there is none
	converted   convertedRows
	isCopied    bool // a migration has copied the rows one by one, with their values
	isRewritten bool // a migration that single rows cannot follow may have changed the values here
}

// pairOf returns the pair for a state key of the source, or nil if the row is no data.
func (j *judge) pairOf(s *sqlcontract.Session, e *step, key []byte) (*tablePair, error) {
	if !isData(key) {
		return nil, nil
	}
	name, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	return j.pairOfTable(s, e, name, table)
}

// pairOfTable returns the pair for the stored name of a table, or nil if neither side has it.
func (j *judge) pairOfTable(s *sqlcontract.Session, e *step, name, table string) (*tablePair, error) {
	theirs, err := j.contractOnSource(e, name)
	if err != nil {
		return nil, err
	}
	ours, err := contractIn(s, name)
	if err != nil {
		return nil, err
	}

	var there, here *sqlcontract.Table
	if ours != nil {
		here = ours.TableStoredAs(table)
	}
	if theirs != nil {
		there = theirs.TableStoredAs(table)
	}
	if there == nil && here == nil {
		return nil, nil
	}
	if pair := j.pairs[[2]*sqlcontract.Table{there, here}]; pair != nil {
		return pair, nil
	}

	pair, err := j.newPair(name, ours, there, here)
	if err != nil {
		return nil, err
	}
	pair.version = cmp.Or(theirs, ours)
	if there != nil && here != nil {
		pair.redirected = sqlcontract.RedirectedColumns(theirs, ours, there)
	}
	if err := j.addMigration(pair, e); err != nil {
		return nil, err
	}
	j.pairs[[2]*sqlcontract.Table{there, here}] = pair
	return pair, nil
}

// newPair matches the columns of two versions of a table, of which one may be nil. ours is the contract on the target.
func (j *judge) newPair(contract string, ours *sqlcontract.Contract, there, here *sqlcontract.Table) (*tablePair, error) {
	if there == nil {
		there = here
	}
	p := &tablePair{contract: contract, there: there, here: here}
	if here != nil {
		p.source = slices.Repeat([]int{-1}, len(here.Values))
	}
	namesake := namesakeOf(ours, there)
	for i, at := range slices.Concat(there.Key, there.Values) {
		table, column, err := j.target.follow(ours, storedColumn{contract, there.StoredAs(), there.Columns[at].StoredAs()})
		if err != nil {
			return nil, err
		}
		if table == nil && namesake != nil {
			name, _ := storedName(ours, namesake.Name, aergosql.Fold(there.Columns[at].Name))
			table, column = findStored(ours, name)
		}
		if p.here == nil && table != nil { // the target has rebuilt the table
			p.here, p.source = table, slices.Repeat([]int{-1}, len(table.Values))
		}

		isPlaced := table != nil && table == p.here
		if i < len(there.Key) {
			if !isPlaced || !sameKeyColumn(there, table, i, column) {
				return &tablePair{contract: contract, there: there, hasOtherKey: p.here != nil || namesake != nil}, nil
			}
		} else if place := slices.Index(valuesOf(table), column); isPlaced && place >= 0 {
			p.source[place] = i - len(there.Key)
		} else {
			p.lost = append(p.lost, i-len(there.Key))
		}
	}
	return p, j.noteChangedKey(p)
}

// noteChangedKey sets hasOtherKey if an earlier step has changed the primary key of the pair's table.
func (j *judge) noteChangedKey(p *tablePair) error {
	if p.here == nil {
		return nil
	}
	atHead, err := j.target.tableAtHead(p.contract, p.here.StoredAs())
	if err != nil || atHead == nil {
		return err
	}
	p.hasOtherKey = !slices.Equal(atHead.StoredNames(atHead.Key), p.here.StoredNames(p.here.Key))
	return nil
}

// namesakeOf returns the table that has taken the place of a table of the source on the target, or nil. It has the same name, but another
// stored name, as when a rebuild was left out.
func namesakeOf(ours *sqlcontract.Contract, there *sqlcontract.Table) *sqlcontract.Table {
	if ours == nil || ours.TableStoredAs(there.StoredAs()) != nil {
		return nil
	}
	return ours.Table(there.Name)
}

func valuesOf(t *sqlcontract.Table) []int {
	if t == nil {
		return nil
	}
	return t.Values
}

// sameKeyColumn tells whether a column is the i-th of the key here, as it is there, with the same type.
func sameKeyColumn(there, here *sqlcontract.Table, i, column int) bool {
	return len(here.Key) == len(there.Key) && here.Key[i] == column && here.Columns[column].Type == there.Columns[there.Key[i]].Type
}

// name returns the name of the table for people.
func (p *tablePair) name() string { return p.contract + "." + p.there.Name }

// column returns the i-th value column on the target.
func (p *tablePair) column(i int) sqlcontract.Column { return p.here.Columns[p.here.Values[i]] }

// nameOnSource returns the name that the i-th value column has on the source, or "".
func (p *tablePair) nameOnSource(i int) string {
	if p.source[i] < 0 {
		return ""
	}
	return p.there.Columns[p.there.Values[p.source[i]]].Name
}

// keyHere returns the state key that a row of the source has on the target.
func (p *tablePair) keyHere(key []byte) ([]byte, error) {
	if p.here.StoredAs() == p.there.StoredAs() {
		return key, nil
	}
	from, err := tablePrefix(p.contract, p.there)
	if err != nil {
		return nil, err
	}
	to, err := tablePrefix(p.contract, p.here)
	if err != nil {
		return nil, err
	}
	return append(to, key[len(from):]...), nil
}

func tablePrefix(contract string, t *sqlcontract.Table) ([]byte, error) {
	return wire.AppendKey(nil, contract, strings.ToLower(t.StoredAs()))
}

// errUnreadable tells that a row cannot be compared, because it is erased or does not fit the other layout.
var errUnreadable = errors.New("the row cannot be read")

// unfitCell is the errUnreadable of a value that the type of its column on the target cannot hold.
type unfitCell struct {
	column, declared string
	onSource         string // the type there
	value            any
}

func (c unfitCell) Error() string {
	return fmt.Sprintf("the value %.40q of column %s does not fit the type %s", sqlvalue.CellText(c.value), c.column, c.declared)
}

func (unfitCell) Unwrap() error { return errUnreadable }

// decodeCells returns the value cells of a row, or nil if the row does not exist.
func decodeCells(t *sqlcontract.Table, value []byte) ([]any, error) {
	if len(value) == 0 {
		return nil, nil
	}
	cells, err := t.DecodeRow(value)
	if err != nil {
		return nil, asUnreadable(err)
	}
	return cells, nil
}

// asUnreadable turns the error about an erased value or another layout into errUnreadable.
func asUnreadable(err error) error {
	if errors.Is(err, wire.ErrErased) || errors.Is(err, sqlcontract.ErrColumns) {
		return errUnreadable
	}
	return err
}

// placed returns the cells of a row of the source in the columns of the target. A column that only the target has gets its default.
func (p *tablePair) placed(cells []any, converted rowmigration.Row, isNew bool) ([]any, error) {
	if cells == nil {
		return nil, nil
	}
	if p.migration != nil && converted == nil {
		return nil, errUnreadable
	}

	row := make([]any, len(p.source))
	for i, from := range p.source {
		column := p.column(i)
		switch {
		case p.isConverted(i):
			row[i] = converted[column.StoredAs()]
		case from < 0 && isNew:
			row[i] = column.Default
		case from < 0:
			row[i] = column.StoredDefault()
		default:
			onSource := p.there.Columns[p.there.Values[from]].Type
			cell, ok := rowmigration.ConvertCell(cells[from], onSource, column.Type)
			if !ok {
				return nil, unfitCell{column.Name, column.Type, onSource, cells[from]}
			}
			row[i] = cell
		}
	}
	return row, nil
}

// lostChanges returns the names of the columns that a change of the source sets and the target lacks.
func (p *tablePair) lostChanges(old, new []any) []string {
	var names []string
	for _, i := range p.lost {
		column := p.there.Columns[p.there.Values[i]]
		before := column.Default
		if old != nil {
			before = old[i]
		}
		isSet := new != nil && (new[i] != nil || old != nil) // the target may have a copy of a value that an update clears
		if isSet && !equalCell(before, new[i]) {
			names = append(names, p.lostName(column))
		}
	}
	return names
}

// lostName names a column that the target lacks. The target may have given its name to a new or a renamed one.
func (p *tablePair) lostName(column sqlcontract.Column) string {
	name := p.name() + "." + column.Name
	if slices.ContainsFunc(p.here.Columns, func(c sqlcontract.Column) bool { return strings.EqualFold(c.Name, column.Name) }) {
		return name + " (another column has that name here; if the source has added its column, rename the other one to keep both)"
	}
	return name
}
