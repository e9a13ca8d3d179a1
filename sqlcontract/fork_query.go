package sqlcontract

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
)

// A queryFork is a fork of a contract's file that follows the queries of other states lazily. A table is brought to a state when a query
// names it, and a row is written when a query names a column in which it differs. If the other rows are too many to keep, the fork
// forgets them, and serves only the queries that do not name their columns.
type queryFork struct {
	db        *database // its state is not set
	tables    []*forkTable
	isAltered bool // the file had another version of the contract
}

// forkGoal says what a fork must show.
type forkGoal struct {
	ctx         context.Context
	forks       stateForks
	root        objectstore.Hash
	mentions    *query.Mentions
	atAnyCost   bool // otherwise, errFar is the result if a scan is cheaper
	sameVersion bool // the origin's file must have the queried version of the contract
}

// Limits of a queryFork.
const (
	// Writing a row takes about as long as scanning scannedPerWritten rows of the state map. Up to cheapRows are always written.
	scannedPerWritten = 3
	cheapRows         = 1000
	// maxUnwrittenBytes limits the rows that a fork keeps in memory for later queries.
	maxUnwrittenBytes = 16 << 20
)

// openQueryFork opens a new fork of a file with the version has of a contract, for queries of the version c.
func openQueryFork(has, c *Contract, path string) (_ *queryFork, err error) {
	options := sqlite.Options{WAL: true, NoPreupdate: true}
	db, err := openDatabase(has, path, options)
	if err != nil {
		return nil, err
	}
	f := &queryFork{db: db, isAltered: has.Code != c.Code}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.db.close())
		}
	}()

	root, err := db.readMeta()
	if err != nil {
		return nil, err
	}
	if f.isAltered {
		f.db = newDatabase(c, path)
		f.db.conn, f.db.readOnly = db.conn, true
		if err := f.db.hook(); err != nil {
			return nil, err
		}
	}
	for _, l := range f.db.tables {
		f.tables = append(f.tables, &forkTable{Layout: l, state: root})
	}

	if err := db.conn.WriteVerbatim(); err != nil {
		return nil, err
	}
	if err := db.conn.Exec("PRAGMA ignore_check_constraints = ON"); err != nil { // the rows have passed them in their block
		return nil, err
	}
	if f.isAltered {
		return f, f.alterFrom(has)
	}
	return f, nil
}

// hasForgotten reports whether a query may read a column whose changes the fork has omitted.
func (f *queryFork) hasForgotten(m *query.Mentions) bool {
	return slices.ContainsFunc(f.tables, func(t *forkTable) bool {
		return t.unknown != 0 && m.Has(t.Name) && t.unknown&t.wantedBy(m) != 0
	})
}

// reach makes the fork show what a goal asks for, none of which it may have forgotten. After an error, close the fork.
func (f *queryFork) reach(goal forkGoal) error {
	var behind []*forkTable
	for _, t := range f.tables {
		isNamed := f.db.writer != nil || goal.mentions.Has(t.Name) // the virtual tables of a plain database read others
		if isNamed && t.isBehind(goal) {
			behind = append(behind, t)
		}
	}
	if len(behind) == 0 {
		return nil
	}

	rows, err := goal.countRows(behind)
	if err != nil {
		return err
	}
	if err := f.findDifferences(behind, goal); err != nil {
		return err
	}
	if !goal.atAnyCost && f.rowsToWrite(behind, goal) > cheapRows+rows/scannedPerWritten {
		return errFar
	}
	return f.write(behind, goal)
}

// countRows estimates the rows of some tables, and notes them in each.
func (g forkGoal) countRows(tables []*forkTable) (sum int, err error) {
	for _, t := range tables {
		rows, err := g.forks.CountRows(g.root, t.Prefix)
		if err != nil {
			return 0, err
		}
		t.rows = int(rows)
		sum += t.rows
	}
	return sum, nil
}

// findDifferences brings the lists of unwritten rows to the goal's state. Tables that are at the same state share one search.
func (f *queryFork) findDifferences(tables []*forkTable, goal forkGoal) error {
	for _, first := range tables {
		if first.state == goal.root || first.state.IsZero() {
			continue
		}

		group := slices.DeleteFunc(slices.Clone(tables), func(t *forkTable) bool { return t.state != first.state })
		err := f.findFor(group, goal)
		if !errors.Is(err, errFar) || !goal.atAnyCost || f.db.writer != nil {
			if err != nil {
				return err
			}
			continue
		}

		for _, t := range group {
			if err := f.findFor([]*forkTable{t}, goal); errors.Is(err, errFar) {
				t.state, t.unwritten, t.unknown = objectstore.Hash{}, nil, 0
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// findFor is findDifferences for tables that are at the same state.
func (f *queryFork) findFor(group []*forkTable, goal forkGoal) error {
	diff := stateDiff{ctx: goal.ctx, engine: goal.forks.engine, from: group[0].state, to: goal.root, maxRows: math.MaxInt}
	for _, t := range group {
		diff.prefixes, diff.rows = append(diff.prefixes, t.Prefix), diff.rows+t.rows
	}
	if !goal.atAnyCost || f.db.writer == nil { // loading a table anew is cheaper than replacing most of it
		diff.maxRows = cheapRows + diff.rows/2
	}
	if !goal.atAnyCost && f.db.writer == nil {
		diff.omits = omitsUnwanted(group, goal.mentions)
	}
	changes, err := diff.find()
	if err != nil {
		return err
	}

	for _, t := range group {
		first, _ := slices.BinarySearchFunc(changes, t.Prefix, compareKey)
		end, _ := slices.BinarySearchFunc(changes, wire.KeyPrefixEnd(t.Prefix), compareKey)
		if err := t.follow(changes[first:end], f.db.writer != nil); err != nil {
			return err
		}
		t.state = goal.root
	}
	return nil
}

// omitsUnwanted returns a function that omits the changes of some tables which a query does not see.
func omitsUnwanted(tables []*forkTable, m *query.Mentions) func(RowChange) bool {
	wanted := make([]columnSet, len(tables))
	for i, t := range tables {
		wanted[i] = t.wantedBy(m)
	}
	return func(c RowChange) bool {
		i := slices.IndexFunc(tables, func(t *forkTable) bool { return bytes.HasPrefix(c.Key, t.Prefix) })
		return tables[i].omit(c, wanted[i])
	}
}

func (f *queryFork) rowsToWrite(tables []*forkTable, goal forkGoal) (rows int) {
	for _, t := range tables {
		if t.state.IsZero() {
			rows += t.rows
		}
		wanted := t.wantedBy(goal.mentions)
		for _, r := range t.unwritten {
			if r.differs&wanted != 0 {
				rows++
			}
		}
	}
	return rows
}

// write writes the rows that a goal needs, in one transaction.
func (f *queryFork) write(tables []*forkTable, goal forkGoal) error {
	mentions := goal.mentions
	if slicesx.Sum(f.tables, (*forkTable).unwrittenBytes) > maxUnwrittenBytes {
		mentions = nil
	}

	defer f.db.finalize()
	if err := f.db.conn.Exec("BEGIN"); err != nil {
		return err
	}
	for i, t := range f.tables {
		if !slices.Contains(tables, t) {
			continue
		}
		if err := f.writeTable(i, goal, mentions); err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	f.db.readers.Unpin()
	return f.db.conn.Exec("COMMIT")
}

// writeTable writes what some mentions need of table i.
func (f *queryFork) writeTable(i int, goal forkGoal, mentions *query.Mentions) error {
	t := f.tables[i]
	if f.db.writer != nil {
		rows := t.take(everyColumn)
		return f.db.writer.Change(f.db.contract.Plain().Tables[i], func(fn func(key, old, new []byte) error) error {
			for _, r := range rows {
				if err := fn(r.Key, r.Old, r.New); err != nil {
					return err
				}
			}
			return nil
		})
	}

	var err error
	if t.state.IsZero() {
		err = f.load(t, goal)
	} else {
		err = t.write(goal.ctx, f.db, t.wantedBy(mentions))
	}
	if err != nil {
		return err
	}

	for _, sql := range t.missingIndexes {
		if err := f.db.conn.Exec(sql); err != nil {
			return err
		}
	}
	t.missingIndexes = nil
	return nil
}

// load replaces all rows of a table by those of the goal's state.
func (f *queryFork) load(t *forkTable, goal forkGoal) error {
	if err := f.db.conn.Exec(t.clearSQL()); err != nil {
		return err
	}
	insert, err := f.db.own(t.InsertSQL())
	if err != nil {
		return err
	}

	t.state = goal.root
	return prolly.Load(goal.forks.engine.nodes, goal.root).Scan(t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, value []byte) error {
		if err := goal.ctx.Err(); err != nil {
			return err
		}
		return t.InsertRow(insert, key, value)
	})
}
