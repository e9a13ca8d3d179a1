package statetable

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

type virtualTable struct {
	*Layout
	reader *Reader
	name   string // in SQLite
	system bool   // an Index may lack its rows
}

// The plan for the key has a letter for each of the first arguments of Filter. 'e' fixes the next key column. After
// these, one lower and one upper bound on the following column are possible.
const (
	planEqual = 'e'
	planFrom  = 'g' // >=
	planAfter = 'G' // >
	planTo    = 'l' // <=
	planUpTo  = 'L' // <
)

// isBinary reports whether a plan can use a constraint to compare stored values.
func isBinary(k *sqlite.Constraint) bool {
	return k.Usable && (k.Collation == "" || k.Collation == "BINARY")
}

// planKey plans a search by the leading columns of the key.
func (l *Layout) planKey(info *sqlite.IndexInfo) {
	find := func(column int, ops ...sqlite.Operator) *sqlite.Constraint {
		for i := range info.Constraints {
			k := &info.Constraints[i]
			if isBinary(k) && k.Column == column && slices.Contains(ops, k.Op) {
				return k
			}
		}
		return nil
	}
	equal, used := 0, 0
	use := func(k *sqlite.Constraint, plan byte) {
		used++
		k.ArgIndex = used
		info.IdxStr += string(plan)
	}
	for ; equal < len(l.Key); equal++ {
		k := find(l.Key[equal], sqlite.EQ)
		if k == nil {
			break
		}
		use(k, planEqual)
	}
	cost := 1e6
	for range equal {
		cost /= 100
	}
	if equal < len(l.Key) {
		if k := find(l.Key[equal], sqlite.GE, sqlite.GT); k != nil {
			use(k, map[sqlite.Operator]byte{sqlite.GE: planFrom, sqlite.GT: planAfter}[k.Op])
			cost /= 4
		}
		if k := find(l.Key[equal], sqlite.LE, sqlite.LT); k != nil {
			use(k, map[sqlite.Operator]byte{sqlite.LE: planTo, sqlite.LT: planUpTo}[k.Op])
			cost /= 4
		}
	} else {
		info.Unique = true
		cost = 1
	}
	info.EstimatedCost, info.EstimatedRows = max(cost, 1), int64(max(cost, 1))
	info.OrderByConsumed = l.inOrder(info.OrderBy, equal)
}

// inOrder tells whether the rows come in the requested order if the first equal key columns are fixed.
func (l *Layout) inOrder(order []sqlite.Order, equal int) bool {
	at := 0
	for _, o := range order {
		for at < equal && l.Key[at] != o.Column {
			at++
		}
		if o.Desc || at == len(l.Key) || l.Key[at] != o.Column {
			return false
		}
		if l.Types != nil && (l.Types[o.Column].Kind == sqlvalue.Interval || l.Types[o.Column].Kind == sqlvalue.JSONB) { // keys sort them as texts
			return false
		}
		at++
	}
	return len(order) > 0
}

func (t *virtualTable) Open() (sqlite.Cursor, error) { return &cursor{t: t}, nil }

type cursor struct {
	t     *virtualTable
	c     *prolly.Cursor // nil if an Index has given the only row
	ok    bool
	cells []any // decoded cells of the current row, or nil

	hash       *Hash    // counts the work of a scan; may be nil
	isHashed   bool     // the search visits only the candidates
	candidates [][]byte // their keys, after the current one
}

// Filter implements sqlite.Cursor. SQLite checks every condition again. So Filter may ignore a
// bound whose value has another type than the column; the scan is only longer.
func (c *cursor) Filter(plan string, args []any) error {
	*c = cursor{t: c.t}
	if slices.Contains(args, nil) { // no comparison with NULL is true
		return nil
	}

	keyPlan, rest, _ := strings.Cut(plan, planSeparator)
	from, to, single := c.t.keyRange(keyPlan, args)
	for _, changed := range c.t.reader.Changes {
		if single && bytes.Equal(changed.Key, from) {
			return c.only(from, changed.New)
		}
		if !single && bytes.Compare(from, changed.Key) <= 0 && bytes.Compare(changed.Key, to) < 0 {
			return errChangedRows
		}
	}
	if x := c.t.reader.Indexed; x != nil && single && !c.t.system {
		if value, known := x.lookUp(from); known {
			return c.only(from, value)
		}
	}
	if single {
		to = wire.KeyPrefixEnd(from)
	}
	c.c = c.t.reader.state.Cursor()

	equalities, _, _ := strings.Cut(rest, planSeparator)
	if equalities != "" {
		terms := c.t.AppendTerms(nil, equalities, args[len(keyPlan):])
		keys, hash, isHashed, err := c.t.reader.hashes.LookUp(c.t.reader, c.t.Layout, terms, c.t.scan)
		if err != nil {
			return err
		} else if isHashed {
			c.isHashed, c.candidates = true, Within(keys, from, to)
			return c.Next()
		}
		c.hash = hash
	}
	return c.arrive(c.c.Seek(from, to))
}

// scan is the [RowScan] of the table.
func (t *virtualTable) scan(fn func(key []byte, cell func(column int) any) bool) error {
	c := cursor{t: t}
	err := c.Filter("", nil)
	for ; err == nil && c.ok; err = c.Next() {
		if err := c.decode(); err != nil {
			return err
		}
		if !fn(bytes.Clone(c.c.Key()), func(i int) any { return c.cells[i] }) {
			break
		}
	}
	return err
}

// keyRange returns the keys that a plan selects. single says that it fixes the whole key; then to is nil.
func (l *Layout) keyRange(plan string, args []any) (from, to []byte, single bool) {
	head := l.Prefix // prefix, then the fixed columns
	from = head
	fixed := 0
	for i, op := range []byte(plan) {
		if !ir.HasType(args[i], l.Columns[l.Key[fixed]].Type) {
			break
		}
		bound, err := wire.AppendKey(slices.Clip(head), args[i])
		if err != nil {
			break // longer than any key
		}
		switch op {
		case planEqual:
			head, from, fixed = bound, bound, fixed+1
		case planFrom:
			from = bound
		case planAfter:
			from = wire.KeyPrefixEnd(bound)
		case planTo:
			to = wire.KeyPrefixEnd(bound)
		case planUpTo:
			to = bound
		}
	}
	if single = fixed == len(l.Key); to == nil && !single {
		to = wire.KeyPrefixEnd(head)
	}
	return from, to, single
}

// only gives the cursor one row, or none if value is nil.
func (c *cursor) only(key, value []byte) (err error) {
	if c.ok = value != nil; c.ok {
		c.cells, err = c.t.Cells(key, value)
	}
	return err
}

var (
	errTooManyRows = errors.New("the query reads too many rows of the state map")
	errChangedRows = errors.New("the query scans rows that the state map lacks")
)

func (c *cursor) arrive(ok bool, err error) error {
	c.ok, c.cells = ok, nil
	r := c.t.reader
	if r.visited++; r.MaxRows > 0 && r.visited > r.MaxRows {
		return errTooManyRows
	}
	return err
}

func (c *cursor) Next() error {
	switch {
	case c.c == nil, c.isHashed && len(c.candidates) == 0:
		return c.arrive(false, nil)
	case c.isHashed:
		key := c.candidates[0]
		c.candidates = c.candidates[1:]
		return c.arrive(c.c.Seek(key, nil))
	}
	c.hash.AddWork(1)
	return c.arrive(c.c.Next())
}

func (c *cursor) EOF() bool { return !c.ok }

func (c *cursor) Column(r *sqlite.Result, i int) error {
	if err := c.decode(); err != nil {
		return err
	}
	return r.Set(c.cells[i])
}

// decode sets the cells of the current row, unless it has them.
func (c *cursor) decode() error {
	if c.cells != nil {
		return nil
	}

	value, err := c.c.Value()
	if errors.Is(err, prolly.ErrErased) {
		*c.t.reader.sawErased = true
		value, err = c.t.ErasedValue()
	}
	if err != nil {
		return err
	}
	c.cells, err = c.t.Cells(c.c.Key(), value)
	return err
}

// Rowid implements sqlite.Cursor. The tables have no rowid.
func (c *cursor) Rowid() (int64, error) { return 0, fmt.Errorf("table %s has no rowid", c.t.Name) }

func (c *cursor) Close() error { return nil }
