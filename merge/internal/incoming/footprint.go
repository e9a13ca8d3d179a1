package incoming

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If a step does not arrive on the target, later steps that rely on it can do harm. The branch inserts customer 7 and then an order for
// that customer: if the first step is excluded, the order must not arrive silently. A Footprint collects what the missing steps did on the
// source, and its methods name the missing step on which a later change depends. There are three kinds of dependence: on an inserted row,
// on a written column, and on a copy of values that the later change destroys.

// Footprint is what the steps that are missing on the target did on the source.
type Footprint struct {
	Rows       map[string]bool                  // the state keys of all rows that they changed
	Changed    map[string]*Step                 // those of them that they updated
	Updates    map[string][]tablerow.CellChange // the changed cells of the updated rows, in the order of the steps; the caller fills it
	Inserted   map[string]*Step                 // by state key
	HandedOver map[string]*Step                 // the state keys that they took from one row and gave to another; the caller fills it
	keys       map[any][]insertedKey            // the primary keys of the inserted rows that have one column, by their value
	Written    map[ColumnName]*Step             // the columns in which they changed cells
	Readers    map[string]Reader                // the steps that copied values, by their SQL or their table; Add notes only row changes
}

// A ColumnName has names of the source, in small letters.
type ColumnName struct{ Contract, Table, Column string }

// ColumnNameOf returns the name of the i-th value column of a change.
func ColumnNameOf(c tablerow.Change, i int) ColumnName {
	return ColumnName{c.Contract, aergosql.Fold(c.Table.Name), aergosql.Fold(c.Table.Columns[c.Table.Values[i]].Name)}
}

// An insertedKey is the primary key of a row that a missing step has inserted.
type insertedKey struct {
	by        *Step
	table     string
	generated bool // it is too large or too random to be in a later row by chance
}

// NewFootprint returns the footprint of no step.
func NewFootprint() Footprint {
	return Footprint{
		Rows: map[string]bool{}, Changed: map[string]*Step{}, Inserted: map[string]*Step{}, keys: map[any][]insertedKey{},
		Written: map[ColumnName]*Step{}, Readers: map[string]Reader{}, Updates: map[string][]tablerow.CellChange{}, HandedOver: map[string]*Step{},
	}
}

// Add adds the change of a row by a step.
func (f *Footprint) Add(step *Step, c tablerow.Change) {
	table := aergosql.Fold(c.Table.Name)
	f.Rows[string(c.Key)] = true
	if c.Old != nil && c.New != nil {
		f.Changed[string(c.Key)] = step
	}
	for i := range c.Table.Values {
		if c.Sets(i) {
			f.Written[ColumnNameOf(c, i)] = step
		}
	}
	if step.Class == SignedRows && c.Old != nil {
		f.Readers[c.Contract+"."+table] = Reader{By: step, Table: table}
	}
	if c.Old == nil {
		f.addInsertion(step, c, table)
	}
}

// addInsertion notes a new row, and its key if another row could store that in a single cell.
func (f *Footprint) addInsertion(step *Step, c tablerow.Change, table string) {
	f.Inserted[string(c.Key)] = step
	if len(c.Primary) != 1 {
		return
	}
	key := insertedKey{by: step, table: table}
	switch value := c.Primary[0].(type) {
	case int64:
		key.generated = value >= largeNumber
	case string:
		key.generated = len(value) >= longKey
	default:
		return
	}
	f.keys[c.Primary[0]] = append(f.keys[c.Primary[0]], key)
}

// InserterOf returns a missing step that has inserted a row which one of some changes updates or deletes, or nil.
func (f *Footprint) InserterOf(changes []sqlcontract.RowChange) *Step {
	for _, c := range changes {
		if by := f.Inserted[string(c.Key)]; by != nil && len(c.Old) > 0 {
			return by
		}
	}
	return nil
}

// InsertOfKeyIn returns a missing step that has inserted a row whose key a change stores in one of its cells, or nil. This finds references
// without a foreign key. A short key such as 7 may be there by chance, so it counts only in a column that is named after its table, such as
// board_id.
func (f *Footprint) InsertOfKeyIn(c tablerow.Change) *Step {
	if c.New == nil || len(f.keys) == 0 {
		return nil
	}
	cells := slices.Concat(c.New, c.Primary)
	for i, at := range slices.Concat(c.Table.Values, c.Table.Key) {
		isKey := i >= len(c.New)
		_, isBlob := cells[i].([]byte) // a slice cannot be the key of a map
		isUnchanged := isKey && c.Old != nil || !isKey && !c.Sets(i)
		if isBlob || isUnchanged {
			continue
		}
		for _, key := range f.keys[cells[i]] {
			isOwnKey := isKey && key.table == aergosql.Fold(c.Table.Name)
			if !isOwnKey && (key.generated || namesTable(c.Table.Columns[at].Name, key.table)) {
				return key.by
			}
		}
	}
	return nil
}

// A number or a text of at least this size is taken for a generated key: it comes from the range of a branch, or is a UUID.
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

// WriterOf returns the first missing step that has written a column which some statements read, or nil.
func (f *Footprint) WriterOf(contract string, text *sqltype.Usage) *Step {
	var first *Step
	for name, by := range f.Written {
		reads := name.Contract == contract && text.Mentions(name.Table) && text.Reads(name.Column)
		if reads && (first == nil || by.Index < first.Index) {
			first = by
		}
	}
	return first
}

// A Drop is a table or a column whose values a step destroys, by a deploy, a deletion or an update.
type Drop struct {
	Contract string
	Table    *sqlcontract.Table  // as it was before
	Column   *sqlcontract.Column // nil for the whole table
}

func (d Drop) String() string {
	if d.Column == nil {
		return "the table " + d.Contract + "." + d.Table.Name
	}
	return "the column " + d.Contract + "." + d.Table.Name + "." + d.Column.Name
}

// DestroyedBy returns what a change destroys: the table from which it deletes a row, or the columns that it sets to NULL. migration has the
// statements if a migration has made the change, and is nil otherwise. The columns that it overwrites then count too. Changing a row that a
// missing step has inserted destroys nothing, because that row is the copy and not the original.
func (f *Footprint) DestroyedBy(c tablerow.Change, migration *sqltype.Usage) []Drop {
	if isInsertedByMissingStep := f.Inserted[string(c.Key)] != nil; c.Old == nil || isInsertedByMissingStep {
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

// A Reader is a missing step that has read values in order to write others.
type Reader struct {
	By    *Step
	Text  *sqltype.Usage // nil for signed row changes, which may have been computed from any column of Table
	Table string
}

// ReaderOf returns the first missing step that would have copied the values of a drop, or nil. Without that copy, the drop loses them.
func (f *Footprint) ReaderOf(d Drop) *Step {
	var first *Step
	for _, r := range f.Readers {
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

// NeedsOf returns the needs that some transactions name in their headers. These are the dependences that a clone has found with a Footprint
// when it signed them.
func NeedsOf(list []sqlcontract.Transaction) (all []sqlcontract.Once, err error) {
	for _, t := range list {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		needs, err := h.Needs()
		if err != nil {
			return nil, err
		}
		all = append(all, needs...)
	}
	return all, nil
}
