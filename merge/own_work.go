package merge

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// ownWork is what the target has done that the source has not seen. It reads the history only when it is asked.
type ownWork struct {
	past   *Past
	guard  *Guard
	source objectstore.Hash
	isPick bool

	statements  map[string]bool                            // the texts of its ad-hoc statements; nil until they are read
	copies      columnLinks                                // the columns into which it has copied a column
	origins     columnLinks                                // cache of originsOnSource
	severalRows []Candidate                                // its transactions that have changed more than one row
	moves       *movedRows                                 // nil until they are read
	probes      int                                        // the number of rows about which mayHaveMoved has asked the index
	bases       map[objectstore.Hash][2]*prolly.Map        // the last result of states
	writes      map[objectstore.Hash]map[string][]rowWrite // cache of writesIn
	originals   map[objectstore.Hash]map[string][]rowWrite // cache of writesOfOriginals
	notReused   map[string]objectstore.Hash                // by state key, the last block for which isReused was false
	hasUnseen   map[seenColumn]bool                        // cache of hasUnseenValues, and of hasEditedTable for an empty column
	otherCopies map[copiedTable]rowCounts                  // cache of lastCopies
	declined    *bool                                      // the result of hasDeclined; nil until it is known
	settled     settledRows                                // nil until it is read
	restated    map[objectstore.Hash]bool                  // cache of restatedOnSource

	formerValues map[referredColumns]formerValues // cache of formerValuesOf
}

func newOwnWork(past *Past, guard *Guard, source objectstore.Hash, isPick bool) *ownWork {
	return &ownWork{
		past: past, guard: guard, source: source, isPick: isPick,
		notReused: map[string]objectstore.Hash{}, formerValues: map[referredColumns]formerValues{}, hasUnseen: map[seenColumn]bool{},
	}
}

// storedColumn identifies a column by the names that no rename changes.
type storedColumn struct{ contract, table, column string }

// follow finds a column in the target's contract, which may be nil. If the target has dropped the column, it finds the only column into
// which the target had copied it. The table is nil if there is none.
func (w *ownWork) follow(c *sqlcontract.Contract, from storedColumn) (table *sqlcontract.Table, column int, err error) {
	if c == nil {
		return nil, 0, nil
	}
	if table, column = findStored(c, from); table != nil {
		return table, column, nil
	}
	if err := w.readStatements(); err != nil {
		return nil, 0, err
	}
	table, column = w.copies.follow(c, from)
	return table, column, nil
}

// columnLinks leads from a column to its copies, or from a copy to its origins.
type columnLinks map[storedColumn][]storedColumn

// follow goes along the links, as long as there is only one, until it reaches a column of a contract. The table is nil if it reaches none.
func (links columnLinks) follow(c *sqlcontract.Contract, from storedColumn) (table *sqlcontract.Table, column int) {
	for seen := map[storedColumn]bool{}; !seen[from]; from = links[from][0] {
		if table, column = findStored(c, from); table != nil {
			return table, column
		}
		if seen[from] = true; len(links[from]) != 1 {
			break
		}
	}
	return nil, 0
}

func findStored(c *sqlcontract.Contract, name storedColumn) (*sqlcontract.Table, int) {
	t := c.TableStoredAs(name.table)
	if t == nil {
		return nil, 0
	}
	at := slices.IndexFunc(t.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == name.column })
	if at < 0 {
		return nil, 0
	}
	return t, at
}

// hasRun tells whether the target has run ad-hoc statements with this text.
func (w *ownWork) hasRun(sql string) (bool, error) {
	err := w.readStatements()
	return w.statements[sql], err
}

func (w *ownWork) readStatements() error {
	if w.statements != nil {
		return nil
	}
	w.statements, w.copies = map[string]bool{}, columnLinks{}
	own, err := Candidates(w.past.History, w.past.Target, w.source)
	if err != nil {
		return lacking(err)
	}
	texts := map[string]*statement.Text{}
	for _, c := range own {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		if c.changed > 1 {
			w.severalRows = append(w.severalRows, c)
		}
		if h.Kind != sqlcontract.KindCall || !sqlcontract.IsTyped(h.Action) {
			continue
		}
		if !w.statements[h.Action] {
			w.statements[h.Action], texts[h.Action] = true, statement.Parse(h.Action)
		}
		if err := w.addCopies(c, texts[h.Action].Copies); err != nil {
			return err
		}
	}
	return nil
}

// addCopies notes the columns that a transaction of the target has copied.
func (w *ownWork) addCopies(by Candidate, copies []statement.Copy) error {
	if len(copies) == 0 {
		return nil
	}
	versions, _, err := w.guard.versionsIn(by.Block, by.Position, by.contract)
	if err != nil || len(versions) == 0 {
		return err
	}
	c := versions[0].Contract()
	for _, x := range copies {
		from, known := storedName(c, x.FromTable, x.FromColumn)
		to, placed := storedName(c, x.ToTable, x.ToColumn)
		if known && placed && !slices.Contains(w.copies[from], to) {
			w.copies[from] = append(w.copies[from], to)
		}
	}
	return nil
}

func storedName(c *sqlcontract.Contract, table, column string) (name storedColumn, ok bool) {
	t := c.Table(table)
	if t == nil {
		return name, false
	}
	for _, x := range t.Columns {
		if aergosql.Fold(x.Name) == column {
			return storedColumn{c.Name, t.StoredAs(), x.StoredAs()}, true
		}
	}
	return name, false
}

// states returns the last state of the target that the author of a block has seen, and the state of the target's head.
func (w *ownWork) states(block objectstore.Hash) (seen, head *prolly.Map, err error) {
	if known, ok := w.bases[block]; ok {
		return known[0], known[1], nil
	}
	target, err := w.past.History.Read(w.past.Target)
	if err != nil {
		return nil, nil, err
	}
	bases, err := w.past.History.MergeBases(block, target.ID)
	if err != nil {
		return nil, nil, lacking(err)
	}
	base := target
	if len(bases) > 0 {
		if base, err = w.past.History.Read(bases[0]); err != nil {
			return nil, nil, err
		}
	}
	nodes := prolly.Shared(w.past.Engine)
	seen, head = prolly.Load(nodes, base.State), prolly.Load(nodes, target.State)
	w.bases = map[objectstore.Hash][2]*prolly.Map{block: {seen, head}}
	return seen, head, nil
}

// seenRow returns a row as the target had it when the author of a block last saw the target, in the columns of row.Table, or nil.
func (w *ownWork) seenRow(block objectstore.Hash, row Row) ([]any, error) {
	seen, _, err := w.states(block)
	if err != nil {
		return nil, err
	}
	cells, err := w.rowIn(seen, row)
	return cells, ignoreUnreadable(err)
}

// placeIn returns the table and the state key that a row has in a state. If a rebuild lies between the two, that is the table with the same
// name and key. The table is nil if there is none.
func (w *ownWork) placeIn(state objectstore.Hash, row Row) (table *sqlcontract.Table, key []byte, err error) {
	c, err := w.past.Engine.ContractAt(state, row.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if table = c.TableStoredAs(row.Table.StoredAs()); table != nil {
		return table, row.Key, nil
	}

	table = c.Table(row.Table.Name)
	if table == nil || !slices.Equal(table.KeyNames(), row.Table.KeyNames()) {
		return nil, nil, nil
	}
	pair := tablePair{contract: row.Contract, there: row.Table, here: table}
	key, err = pair.keyHere(row.Key)
	return table, key, err
}

// keyAtHead returns the state key that a row has at the head of the target. It differs from row.Key if the source has rebuilt the table.
func (w *ownWork) keyAtHead(row Row) ([]byte, error) {
	target, err := w.past.History.Read(w.past.Target)
	if err != nil {
		return nil, err
	}
	table, key, err := w.placeIn(target.State, row)
	if table == nil {
		return row.Key, err
	}
	return key, err
}

// addMovedCells fills the cells of a row whose columns the target has copied from others and then dropped. earlier is the table that has
// these others, value is the row in it, and cells is that row in the columns of row.Table.
func (w *ownWork) addMovedCells(cells []any, row Row, earlier *sqlcontract.Table, value []byte) error {
	old, err := decodeCells(earlier, value)
	if old == nil {
		return err
	}
	here := &sqlcontract.Contract{Tables: []*sqlcontract.Table{row.Table}}
	for i, at := range earlier.Values {
		from := earlier.Columns[at]
		if cellOf(row.Table, from) >= 0 {
			continue
		}
		table, column, err := w.follow(here, storedColumn{row.Contract, earlier.StoredAs(), from.StoredAs()})
		if err != nil {
			return err
		}
		if place := slices.Index(valuesOf(table), column); place >= 0 {
			cells[place], _ = rowmigration.ConvertCell(old[i], from.Type, table.Columns[column].Type)
		}
	}
	return nil
}

// tableAtHead returns a table as the head of the target has it, or nil.
func (w *ownWork) tableAtHead(contract, table string) (*sqlcontract.Table, error) {
	target, err := w.past.History.Read(w.past.Target)
	if err != nil {
		return nil, err
	}
	return w.past.tableIn(target.State, contract, table)
}

// tableOnSource returns the table of a row as the head of the source has it, or nil.
func (w *ownWork) tableOnSource(row Row) (*sqlcontract.Table, error) {
	source, err := w.past.History.Read(w.source)
	if err != nil {
		return nil, err
	}
	return w.past.tableIn(source.State, row.Contract, row.Table.StoredAs())
}

// eachUnseenRow calls fn for each row of a table that the target has inserted, changed or deleted since the author of a block has seen it.
// In the row, Base is that earlier version in the columns of the head, and Ours the present one.
func (w *ownWork) eachUnseenRow(block objectstore.Hash, contract, table string, fn func(Row) error) error {
	here, err := w.tableAtHead(contract, table)
	if here == nil {
		return err
	}
	seen, head, err := w.states(block)
	if err != nil {
		return err
	}
	before, err := w.past.tableIn(seen.Root(), contract, table)
	if err != nil {
		return err
	}
	prefix, err := tablePrefix(contract, here)
	if err != nil {
		return err
	}

	return prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		row := Row{Key: bytes.Clone(key), Contract: contract, Table: here}
		var err error
		if row.Ours, err = decodeCells(here, new); err != nil {
			return ignoreUnreadable(err)
		}
		if before != nil {
			if row.Base, err = cellsIn(here, before, old); ignoreUnreadable(err) != nil {
				return err
			}
		}
		return fn(row)
	})
}

// cellsIn decodes a row of an earlier version of a table, and returns it in the columns of a later one.
func cellsIn(later, earlier *sqlcontract.Table, value []byte) ([]any, error) {
	return arrangeCells(later, earlier, matchCells(later, earlier), value)
}

// matchCells returns the index into earlier.Values for each of later.Values, or -1. Across a rebuild, the names decide.
func matchCells(later, earlier *sqlcontract.Table) []int {
	matches := make([]int, len(later.Values))
	for i, at := range later.Values {
		matches[i] = cellOf(earlier, later.Columns[at])
		if isRebuilt := later.StoredAs() != earlier.StoredAs(); isRebuilt {
			matches[i] = slices.Index(earlier.Names(earlier.Values), later.Columns[at].Name)
		}
	}
	return matches
}

// arrangeCells is cellsIn for given matches.
func arrangeCells(later, earlier *sqlcontract.Table, matches []int, value []byte) ([]any, error) {
	cells, err := decodeCells(earlier, value)
	if cells == nil {
		return nil, err
	}
	row := make([]any, len(later.Values))
	for i, at := range later.Values {
		column := later.Columns[at]
		row[i] = column.StoredDefault()
		if from := matches[i]; from >= 0 {
			row[i], _ = rowmigration.ConvertCell(cells[from], earlier.Columns[earlier.Values[from]].Type, column.Type)
		}
	}
	return row, nil
}

func ignoreUnreadable(err error) error {
	if errors.Is(err, errUnreadable) {
		return nil
	}
	return err
}
