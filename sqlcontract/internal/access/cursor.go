package access

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// A cursor yields the visible rows that meet some terms, in the order of their keys. It scans the state map, or looks up a list of
// candidates. It checks the terms itself, so that a query cannot tell which of the two it does.
type cursor struct {
	*table
	filter *filter
	search
	cells []any // the memory of each row

	// The current row:
	key       []byte
	row       row
	visible   []bool // nil at the end
	generated []any  // nil until a generated column is read
}

// search is the progress of one call of Filter.
type search struct {
	terms      []statetable.Term
	to         []byte           // the end of the keys that the terms allow
	scan       *prolly.Cursor   // at the next row; nil if only candidates are left
	candidates [][]byte         // sorted
	single     [1][]byte        // the memory of candidates, if the terms fix the key
	hash       *statetable.Hash // counts the work of this search; may be nil

	yielded, skipped int
	askedIndex       bool
}

// Filter implements [sqlite.Cursor].
func (c *cursor) Filter(plan string, args []any) error {
	c.visible = nil
	if slices.Contains(args, nil) { // no comparison with NULL is true
		return nil
	}
	return c.noteFailure(c.start(c.AppendTerms(c.terms[:0], plan, args)))
}

// Next implements [sqlite.Cursor].
func (c *cursor) Next() error { return c.noteFailure(c.advance()) }

func (c *cursor) noteFailure(err error) error {
	if err != nil {
		c.module.failure = err
	}
	return err
}

// start goes to the first row that meets the terms.
func (c *cursor) start(terms []statetable.Term) error {
	if c.filter.hidesAll() {
		return nil
	}
	from, to, single := c.Range(c.withCaller(terms))
	c.search = search{terms: terms, to: to}
	if single {
		c.single[0] = from
		c.candidates = c.single[:]
		return c.advance()
	}
	keys, hash, hashed, err := c.module.hashes.LookUp(c.module.state, c.Layout, terms, c.scanVisible)
	c.hash = hash
	if hashed {
		c.candidates = statetable.Within(keys, from, to)
	} else if err == nil {
		err = c.startScan(from)
	}
	if err != nil {
		return err
	}
	return c.advance()
}

// withCaller adds the term column = @caller, if all visible rows have the reader's account in one column of the key.
func (c *cursor) withCaller(terms []statetable.Term) []statetable.Term {
	grants := c.filter.grants
	if c.filter.always != nil || !slices.Contains(c.Key, grants[0].column) ||
		slices.ContainsFunc(grants, func(g grant) bool { return g.test != byCaller || g.column != grants[0].column }) {
		return terms
	}
	own := statetable.Term{Column: grants[0].column, Op: sqlite.EQ, Value: string(c.module.query.Access.account)}
	return append([]statetable.Term{own}, terms...)
}

func (c *cursor) startScan(from []byte) error {
	scan := c.module.state.Map().Cursor()
	if ok, err := scan.Seek(from, c.to); !ok {
		return err
	}
	if c.module.scanning == nil {
		c.module.scanning = map[*cursor]bool{}
	}
	c.scan, c.module.scanning[c] = scan, true
	return nil
}

// advance goes to the next visible row that meets the terms.
func (c *cursor) advance() error {
	for c.scan != nil || len(c.candidates) > 0 {
		wanted, err := c.readNext()
		if wanted || err != nil {
			c.yielded++
			return err
		}
		if err := c.module.query.Context.Err(); err != nil {
			return err
		}
		c.skipped++
		c.hash.AddWork(1)
		if c.scan != nil && !c.askedIndex && c.skipped >= minSkipped+skippedPerRow*c.yielded {
			c.askedIndex = true
			if keys, ok := c.askIndex(); ok {
				c.candidates, c.scan = statetable.Within(keys, c.scan.Key(), c.to), nil
			}
		}
	}
	c.visible = nil
	return nil
}

// readNext makes the next row the current one, and reports whether the query gets it.
func (c *cursor) readNext() (wanted bool, err error) {
	value, exists, err := c.nextEntry()
	if errors.Is(err, prolly.ErrErased) && c.module.query.Access != nil { // the subquery of a rule must not read placeholders
		value = nil
	} else if !exists || err != nil {
		return false, err
	}
	if c.row, err = decodeRow(c.cells, c.Layout, c.key, value); err != nil {
		return false, err
	}
	c.generated = nil
	if c.visible, err = c.filter.visible(c.module.query, c.row); c.visible == nil {
		return false, err
	}
	if c.row.erased {
		c.module.state.NoteErased()
		if statetable.IsCopied(c.Table) { // as for other readers, a table with generated columns leaves the row out
			return false, nil
		}
	}
	return !slices.ContainsFunc(c.terms, func(t statetable.Term) bool { return !t.Holds(c.storedCell(t.Column)) }), nil
}

// nextEntry sets key to the next key of the scan or of the candidates, and returns its value.
func (c *cursor) nextEntry() (value []byte, exists bool, err error) {
	if c.scan == nil {
		c.key, c.candidates = c.candidates[0], c.candidates[1:]
		return c.module.state.Get(c.Contract, c.key)
	}
	c.key = bytes.Clone(c.scan.Key())
	value, err = c.scan.Value()
	if more, failure := c.scan.Next(); failure != nil {
		return nil, false, failure
	} else if !more {
		c.scan = nil
	}
	return value, true, err
}

// storedCell returns a cell as the reader sees it.
func (c *cursor) storedCell(i int) any {
	if !c.visible[i] {
		return nil
	}
	return c.row.cells[i]
}

// Column implements [sqlite.Cursor].
func (c *cursor) Column(result *sqlite.Result, i int) (err error) {
	if !c.Columns[i].Generated || !c.visible[i] {
		return result.Set(c.storedCell(i))
	}
	if c.generated == nil {
		if c.generated, err = c.module.pool.generate(c.contract, c.Layout, c.row); err != nil {
			return c.noteFailure(err)
		}
	}
	return result.Set(c.generated[i])
}

// EOF implements [sqlite.Cursor].
func (c *cursor) EOF() bool { return c.visible == nil }

// Rowid implements [sqlite.Cursor].
func (c *cursor) Rowid() (int64, error) { return 0, errNoRowid }

// Close implements [sqlite.Cursor]. The table keeps the cursor's memory, but nothing of the query.
func (c *cursor) Close() error {
	delete(c.module.scanning, c)
	clear(c.cells)
	clear(c.terms[:cap(c.terms)])
	*c = cursor{table: c.table, cells: c.cells, search: search{terms: c.terms[:0]}}
	c.table.idle = c
	return nil
}

// scanVisible is the [statetable.RowScan] of the rows and cells that the reader sees.
func (t *table) scanVisible(fn func(key []byte, cell func(column int) any) bool) error {
	all := t.newCursor()
	defer all.Close()
	err := all.start(nil)
	for err == nil && !all.EOF() && fn(all.key, all.storedCell) {
		err = all.advance()
	}
	return err
}
