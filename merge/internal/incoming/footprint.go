package incoming

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Footprint is what the steps that are missing on the target did on the source.
type Footprint struct {
	Rows       map[string]bool                  // the state keys of all rows that they changed
	Changed    map[string]*Step                 // those of them that they updated
	Updates    map[string][]tablerow.CellChange // the cells of these rows, in the order of the steps
	Inserted   map[string]*Step                 // by state key
	HandedOver map[string]*Step                 // the state keys that they took from one row and gave to another
	keys       map[any][]missedKey              // the primary keys of the inserted rows that have one column, by their value
	Written    map[ColumnName]*Step             // the columns in which they changed cells
	Readers    map[string]Reader                // the steps that copied values, by their text or their table
}

// A ColumnName has names of the source, in small letters.
type ColumnName struct{ Contract, Table, Column string }

// ColumnNameOf returns the name of the i-th value column of a change.
func ColumnNameOf(c tablerow.Change, i int) ColumnName {
	return ColumnName{c.Contract, aergosql.Fold(c.Table.Name), aergosql.Fold(c.Table.Columns[c.Table.Values[i]].Name)}
}

type missedKey struct {
	by        *Step
	table     string
	generated bool // it is too large or too random to be in a later row by chance
}

// A Reader is a missing step that has read values in order to write others.
type Reader struct {
	By    *Step
	Text  *sqltype.Usage // nil for signed row changes, which may have been computed from any column of table
	Table string
}

// NewFootprint returns the footprint of no step.
func NewFootprint() Footprint {
	return Footprint{
		Rows: map[string]bool{}, Changed: map[string]*Step{}, Inserted: map[string]*Step{}, keys: map[any][]missedKey{},
		Written: map[ColumnName]*Step{}, Readers: map[string]Reader{}, Updates: map[string][]tablerow.CellChange{}, HandedOver: map[string]*Step{},
	}
}

// Keys from these sizes on come from the range of a branch, or are UUIDs.
const (
	largeNumber = 1 << 20
	longKey     = 16
)

// namesTable tells whether a column is called like a reference to a table: board_id for board, boards or app_board.
func namesTable(column, table string) bool {
	stem, isID := strings.CutSuffix(aergosql.Fold(column), "id")
	stem = strings.TrimSuffix(stem, "_")
	return isID && stem != "" && (strings.HasSuffix(table, stem) || strings.HasSuffix(table, stem+"s"))
}

// A Drop is a table or a column that a deploy removes.
type Drop struct {
	Contract string
	Table    *sqlcontract.Table  // as it was before
	Column   *sqlcontract.Column // nil for the whole table
}

// Add adds the change of a row by a step.
func (m *Footprint) Add(e *Step, c tablerow.Change) {
	table := aergosql.Fold(c.Table.Name)
	m.Rows[string(c.Key)] = true
	if c.Old != nil && c.New != nil {
		m.Changed[string(c.Key)] = e
	}
	for i := range c.Table.Values {
		if c.Sets(i) {
			m.Written[ColumnNameOf(c, i)] = e
		}
	}
	if e.Class == SignedRows && c.Old != nil {
		m.Readers[c.Contract+"."+table] = Reader{By: e, Table: table}
	}
	if c.Old != nil {
		return
	}

	m.Inserted[string(c.Key)] = e
	if len(c.Primary) != 1 {
		return
	}
	key := missedKey{by: e, table: table}
	switch value := c.Primary[0].(type) {
	case int64:
		key.generated = value >= largeNumber
	case string:
		key.generated = len(value) >= longKey
	default:
		return
	}
	m.keys[c.Primary[0]] = append(m.keys[c.Primary[0]], key)
}

// InserterOf returns a missing step that has inserted one of the rows of some changes, or nil.
func (m *Footprint) InserterOf(changes []sqlcontract.RowChange) *Step {
	for _, c := range changes {
		if by := m.Inserted[string(c.Key)]; by != nil && len(c.Old) > 0 {
			return by
		}
	}
	return nil
}

// ReaderOf returns a missing step that was to copy what a drop removes, or nil.
func (m *Footprint) ReaderOf(d Drop) *Step {
	var first *Step
	for _, r := range m.Readers {
		if r.Copies(d) && (first == nil || r.By.Index < first.Index) {
			first = r.By
		}
	}
	return first
}

// Copies tells whether the reader may have copied what a drop removes.
func (r Reader) Copies(d Drop) bool {
	switch {
	case r.By.Contract() != d.Contract:
		return false
	case r.Text == nil:
		return r.Table == aergosql.Fold(d.Table.Name) && d.Column != nil
	case d.Column == nil:
		return r.Text.Reads(d.Table.Name)
	}
	return r.Text.Mentions(d.Table.Name) && r.Text.Reads(d.Column.Name) && !r.Text.Computes(d.Column.Name)
}

// DestroyedBy returns the table from which a change deletes a row, or the columns that it clears. If a statement of a migration has made the
// change, the columns that it overwrites count too. Otherwise migration is nil.
func (m *Footprint) DestroyedBy(c tablerow.Change, migration *sqltype.Usage) []Drop {
	if isTheCopy := m.Inserted[string(c.Key)] != nil; c.Old == nil || isTheCopy {
		return nil
	}
	if c.New == nil {
		return []Drop{{Contract: c.Contract, Table: c.Table}}
	}
	var drops []Drop
	for i, at := range c.Table.Values {
		isCleared := c.New[i] == nil || migration != nil && migration.Assigns(c.Table.Columns[at].Name)
		if c.Sets(i) && isCleared {
			drops = append(drops, Drop{c.Contract, c.Table, &c.Table.Columns[at]})
		}
	}
	return drops
}

// InsertOfKeyIn returns a missing step whose new key a change stores, or nil. A key that may be there by chance counts only in a column that is
// named after its table, such as board_id.
func (m *Footprint) InsertOfKeyIn(c tablerow.Change) *Step {
	if c.New == nil || len(m.keys) == 0 {
		return nil
	}
	cells := slices.Concat(c.New, c.Primary)
	for i, at := range slices.Concat(c.Table.Values, c.Table.Key) {
		isKey := i >= len(c.New)
		if _, isBlob := cells[i].([]byte); isBlob || isKey && c.Old != nil || !isKey && !c.Sets(i) {
			continue
		}
		for _, key := range m.keys[cells[i]] {
			isOwnKey := isKey && key.table == aergosql.Fold(c.Table.Name)
			if !isOwnKey && (key.generated || namesTable(c.Table.Columns[at].Name, key.table)) {
				return key.by
			}
		}
	}
	return nil
}

// WriterOf returns a missing step that has written a column from which statements compute, or nil.
func (m *Footprint) WriterOf(contract string, text *sqltype.Usage) *Step {
	var first *Step
	for name, by := range m.Written {
		reads := name.Contract == contract && text.Mentions(name.Table) && text.Reads(name.Column)
		if reads && (first == nil || by.Index < first.Index) {
			first = by
		}
	}
	return first
}

func (d Drop) String() string {
	if d.Column == nil {
		return "the table " + d.Contract + "." + d.Table.Name
	}
	return "the column " + d.Contract + "." + d.Table.Name + "." + d.Column.Name
}
