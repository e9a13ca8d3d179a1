package lineage

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Side is what the target of a merge has done that the source has not seen. It reads the history only when it is asked.
type Side struct {
	Past   *history.Past
	Blocks *history.Blocks
	facts  *facts.Reader
	Source objectstore.Hash
	// Oldest is the first block of the source that brings an edit, or zero. Its author may have seen less of the target than Source has.
	Oldest objectstore.Hash
	isPick bool

	statements  map[string]bool                         // the texts of its ad-hoc statements; nil until they are read
	copies      columnLinks                             // the columns into which it has copied a column
	origins     columnLinks                             // cache of originsOnSource
	moves       *sideMoves                              // nil until they are read
	seenMoves   map[[2]objectstore.Hash]bool            // by a transaction and a block, whether that block has its change
	other       *Side                                   // cache of otherSide
	probes      int                                     // the number of rows about which mayHaveMoved has asked the index
	bases       map[objectstore.Hash][2]*prolly.Map     // the last result of states
	writes      map[objectstore.Hash]map[string][]Write // cache of WritesIn
	originals   map[objectstore.Hash]map[string][]Write // cache of WritesOfOriginals
	notReused   map[string]objectstore.Hash             // by state key, the last block for which IsReused was false
	hasUnseen   map[seenColumn]bool                     // cache of HasUnseenValues, and of HasEditedTable for an empty column
	otherCopies map[copiedTable]tablerow.Counts         // cache of LastCopies
	declined    *bool                                   // the result of HasDeclined; nil until it is known
	Settled     SettledRows                             // nil until it is read
	restated    map[objectstore.Hash]bool               // cache of restatedOnSource

	formerValues map[referredColumns]formerValues // cache of formerValuesOf
}

// NewSide returns the work of the target of past that the block source lacks. isPick tells that a cherry-pick takes from that block.
func NewSide(past *history.Past, blocks *history.Blocks, facts *facts.Reader, source objectstore.Hash, isPick bool) *Side {
	return &Side{
		Past: past, Blocks: blocks, facts: facts, Source: source, isPick: isPick,
		seenMoves: map[[2]objectstore.Hash]bool{},
		notReused: map[string]objectstore.Hash{}, formerValues: map[referredColumns]formerValues{}, hasUnseen: map[seenColumn]bool{},
	}
}

// Follow finds a column in the target's contract, which may be nil. If the target has dropped the column, it finds the only column into
// which the target had copied it. The table is nil if there is none.
func (w *Side) Follow(c *sqlcontract.Contract, from tablerow.StoredColumn) (table *sqlcontract.Table, column int, err error) {
	if c == nil {
		return nil, 0, nil
	}
	if table, column = tablerow.FindStored(c, from); table != nil {
		return table, column, nil
	}
	if err := w.readStatements(); err != nil {
		return nil, 0, err
	}
	table, column = w.copies.follow(c, from)
	return table, column, nil
}

// columnLinks leads from a column to its copies, or from a copy to its origins.
type columnLinks map[tablerow.StoredColumn][]tablerow.StoredColumn

// follow goes along the links, as long as there is only one, until it reaches a column of a contract. The table is nil if it reaches none.
func (links columnLinks) follow(c *sqlcontract.Contract, from tablerow.StoredColumn) (table *sqlcontract.Table, column int) {
	for seen := map[tablerow.StoredColumn]bool{}; !seen[from]; from = links[from][0] {
		if table, column = tablerow.FindStored(c, from); table != nil {
			return table, column
		}
		if seen[from] = true; len(links[from]) != 1 {
			break
		}
	}
	return nil, 0
}

// HasRun tells whether the target has run ad-hoc statements with this text.
func (w *Side) HasRun(sql string) (bool, error) {
	err := w.readStatements()
	return w.statements[sql], err
}

func (w *Side) readStatements() error {
	if w.statements != nil {
		return nil
	}
	w.statements, w.copies = map[string]bool{}, columnLinks{}
	own, err := history.NewEntries(w.Past.History, w.Past.Target, w.Source)
	if err != nil {
		return history.Lacking(err)
	}
	texts := map[string]*sqltype.Usage{}
	for _, c := range own {
		h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
		if err != nil {
			return err
		}
		if h.Kind != sqlcontract.KindCall || !sqlcontract.IsTyped(h.Action) {
			continue
		}
		if !w.statements[h.Action] {
			w.statements[h.Action], texts[h.Action] = true, sqltype.UsageOf(h.Action)
		}
		if err := w.addCopies(c, texts[h.Action].Copies); err != nil {
			return err
		}
	}
	return nil
}

// addCopies notes the columns that a transaction of the target has copied.
func (w *Side) addCopies(by history.Entry, copies []sqltype.Copy) error {
	if len(copies) == 0 {
		return nil
	}
	versions, _, err := w.Blocks.VersionsIn(by.Block, by.Position, by.Contract)
	if err != nil || len(versions) == 0 {
		return err
	}
	c := versions[0].Contract()
	for _, x := range copies {
		from, known := tablerow.StoredName(c, x.FromTable, x.FromColumn)
		to, placed := tablerow.StoredName(c, x.ToTable, x.ToColumn)
		if known && placed && !slices.Contains(w.copies[from], to) {
			w.copies[from] = append(w.copies[from], to)
		}
	}
	return nil
}

// States returns the last state of the target that the author of a block has seen, and the state of the target's head.
func (w *Side) States(block objectstore.Hash) (seen, head *prolly.Map, err error) {
	if known, ok := w.bases[block]; ok {
		return known[0], known[1], nil
	}
	target, err := w.Past.History.Read(w.Past.Target)
	if err != nil {
		return nil, nil, err
	}
	bases, err := w.Past.History.MergeBases(block, target.ID)
	if err != nil {
		return nil, nil, history.Lacking(err)
	}
	base := target
	if len(bases) > 0 {
		if base, err = w.Past.History.Read(bases[0]); err != nil {
			return nil, nil, err
		}
	}
	nodes := prolly.Shared(w.Past.Engine)
	seen, head = prolly.Load(nodes, base.State), prolly.Load(nodes, target.State)
	w.bases = map[objectstore.Hash][2]*prolly.Map{block: {seen, head}}
	return seen, head, nil
}

// SeenRow returns a row as the target had it when the author of a block last saw the target, in the columns of row.Table, or nil.
func (w *Side) SeenRow(block objectstore.Hash, row tablerow.Row) ([]any, error) {
	seen, _, err := w.States(block)
	if err != nil {
		return nil, err
	}
	cells, err := w.RowIn(seen, row)
	return cells, tablerow.IgnoreUnreadable(err)
}

// placeIn returns the table and the state key that a row has in a state. If a rebuild lies between the two, that is the table with the same
// name and key. The table is nil if there is none.
func (w *Side) placeIn(state objectstore.Hash, row tablerow.Row) (table *sqlcontract.Table, key []byte, err error) {
	c, err := w.Past.Engine.ContractAt(state, row.Contract)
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
	key, err = tablerow.KeyIn(row.Contract, row.Table, table, row.Key)
	return table, key, err
}

// KeyAtHead returns the state key that a row has at the head of the target. It differs from row.Key if the source has rebuilt the table.
func (w *Side) KeyAtHead(row tablerow.Row) ([]byte, error) {
	target, err := w.Past.History.Read(w.Past.Target)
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
func (w *Side) addMovedCells(cells []any, row tablerow.Row, earlier *sqlcontract.Table, value []byte) error {
	old, err := tablerow.Decode(earlier, value)
	if old == nil {
		return err
	}
	here := &sqlcontract.Contract{Tables: []*sqlcontract.Table{row.Table}}
	for i, at := range earlier.Values {
		from := earlier.Columns[at]
		if tablerow.CellOf(row.Table, from) >= 0 {
			continue
		}
		table, column, err := w.Follow(here, tablerow.StoredColumn{Contract: row.Contract, Table: earlier.StoredAs(), Column: from.StoredAs()})
		if err != nil {
			return err
		}
		if place := slices.Index(tablerow.ValuesOf(table), column); place >= 0 {
			cells[place], _ = rowmigration.ConvertCell(old[i], from.Type, table.Columns[column].Type)
		}
	}
	return nil
}

// TableAtHead returns a table as the head of the target has it, or nil.
func (w *Side) TableAtHead(contract, table string) (*sqlcontract.Table, error) {
	target, err := w.Past.History.Read(w.Past.Target)
	if err != nil {
		return nil, err
	}
	return w.Past.TableIn(target.State, contract, table)
}

// TableOnSource returns the table of a row as the head of the source has it, or nil.
func (w *Side) TableOnSource(row tablerow.Row) (*sqlcontract.Table, error) {
	source, err := w.Past.History.Read(w.Source)
	if err != nil {
		return nil, err
	}
	return w.Past.TableIn(source.State, row.Contract, row.Table.StoredAs())
}

// EachUnseenRow calls fn for each row of a table that the target has inserted, changed or deleted since the author of a block has seen it.
// In the row, Base is that earlier version in the columns of the head, and Ours the present one.
func (w *Side) EachUnseenRow(block objectstore.Hash, contract, table string, fn func(tablerow.Row) error) error {
	here, err := w.TableAtHead(contract, table)
	if here == nil {
		return err
	}
	seen, head, err := w.States(block)
	if err != nil {
		return err
	}
	before, err := w.Past.TableIn(seen.Root(), contract, table)
	if err != nil {
		return err
	}
	prefix, err := tablerow.Prefix(contract, here)
	if err != nil {
		return err
	}

	return prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		row := tablerow.Row{Key: bytes.Clone(key), Contract: contract, Table: here}
		var err error
		if row.Ours, err = tablerow.Decode(here, new); err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if before != nil {
			if row.Base, err = tablerow.CellsIn(here, before, old); tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
		}
		return fn(row)
	})
}

// Against returns a reader of what a head has done that another block lacks, in the same ledger.
func (w *Side) Against(head, other objectstore.Hash) *Side {
	return NewSide(w.Past.SeenFrom(head), w.Blocks, w.facts, other, false)
}
