package keyrange

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	// maxFirst bounds the keys of the first writer, so that those of the others are easy to tell from them.
	maxFirst = 1_000_000_000_000
	// starts is the least number of starts among which other writers choose, and maxStep the greatest distance between two.
	starts  = 50_000
	maxStep = 1_000_000
	// tries is how many starts a writer tries before it reserves nothing.
	tries = 64

	// indexPrefix begins the keys of the store's index that hold cursors.
	indexPrefix = "sequence/"
)

// Writer is a branch of this replica, at the time at which an account signs a transaction for it.
type Writer struct {
	Branch   objectstore.Hash
	State    objectstore.Hash // of the branch's head
	Produces bool             // this replica makes the branch's blocks
	Epoch    uint64           // of the branch's producer
	// Validates says that this replica is one of the branch's BFT validators. Only a sequence that is a table needs it.
	Validates bool
	Main      objectstore.Hash // the branch main; zero if this replica lacks it
	Signer
}

// Signer identifies a transaction before it has an id.
type Signer struct {
	Account objectstore.Account
	Created int64 // ms since 1970
}

// Cursors has the cursors of a replica. It is safe for concurrent use.
type Cursors struct {
	ledger *ledger.Ledger
	random io.Reader

	mu      sync.Mutex // guards the maps and the cursors in them
	cursors map[string]*cursor
	unsaved map[string]*cursor // nil: the cursor is deleted
}

// cursor is the position of a writer in a sequence.
type cursor struct {
	position
	exactness
	spare int64    // in a table's sequence: how many keys before Other are not given out yet
	last  struct { // the last reservation, which Release can cancel
		by   Signer
		span sqlcontract.KeySpan
		next *int64 // First or Other
	}
}

// position is the stored part of a cursor.
type position struct {
	_       struct{} `cbor:",toarray"`
	Created bool     // the sequence was created on the cursor's branch
	// First and Other are the next key as the first writer and as another one. Invariant: only Release and Set lower First.
	First, Other int64
	// Passed is set if First is past the keys of all rows. It spares a scan of the table if the column does not lead its key.
	Passed bool
}

// New returns the cursors of a ledger.
func New(l *ledger.Ledger, random io.Reader) *Cursors {
	return &Cursors{ledger: l, random: random, cursors: map[string]*cursor{}, unsaved: map[string]*cursor{}}
}

func contractPrefix(branch objectstore.Hash, contract string) string {
	return indexPrefix + string(branch[:]) + contract + "."
}

func indexKey(branch objectstore.Hash, s sqlcontract.SequenceName) string {
	return contractPrefix(branch, s.Contract) + s.Table + "." + s.Column
}

// load returns a writer's cursor, which counts as changed from now on.
func (c *Cursors) load(w Writer, s sqlcontract.Sequence) (*cursor, error) {
	at, err := c.find(w, s)
	if err != nil {
		return nil, err
	}
	c.unsaved[indexKey(w.Branch, s.Name)] = at
	return at, nil
}

// find returns a writer's cursor.
func (c *Cursors) find(w Writer, s sqlcontract.Sequence) (*cursor, error) {
	key := indexKey(w.Branch, s.Name)
	at := c.cursors[key]
	if at == nil {
		at = &cursor{}
		data, err := c.ledger.Store().Index([]byte(key))
		if _, deleted := c.unsaved[key]; deleted || errors.Is(err, objectstore.ErrNotFound) {
			at.First = s.Start
			at.Created, err = c.createdOn(w, s)
		} else if err == nil {
			err = wire.Unmarshal(data, &at.position)
		}
		if err != nil {
			return nil, fmt.Errorf("finding the next key of %s: %w", s, err)
		}
	}
	c.cursors[key] = at
	return at, nil
}

// createdOn tells whether the deploy that created a sequence was signed for the writer's branch.
func (c *Cursors) createdOn(w Writer, s sqlcontract.Sequence) (created bool, err error) {
	l := c.ledger
	row, err := l.Engine().CreatedIn(w.State, s)
	if row == nil {
		return err == nil, err // a transaction that is not committed yet creates it
	}
	head, err := branch.Head(l.Store(), w.Branch)
	if err != nil {
		return false, err
	}
	err = l.History().Changed(l.Store().ScanIndex, head, row, false, func(b branch.Block) (bool, error) {
		groups, err := l.Changes(b)
		if err != nil {
			return false, err
		}
		txs, _, err := l.Bodies(b)
		for i, t := range txs {
			if t.Header.Kind == sqlcontract.KindDeploy && slices.ContainsFunc(groups[i], func(r sqlcontract.RowChange) bool { return bytes.Equal(r.Key, row) }) {
				created = t.Header.Ledger == l.ID() && bytes.Equal(t.Header.Branch, w.Branch[:])
			}
		}
		return false, err
	})
	if fault.Is(err, branch.ShallowCode) {
		return false, nil
	}
	return created, err
}

// parts divides the keys of a sequence, see the package comment. step is the distance between the starts of the other writers. If
// the sequence starts too high to have a middle part, the first writer counts up to Max.
func parts(s sqlcontract.Sequence) (first, unreserved, step int64) {
	unreserved = s.Unreserved()
	first = s.Start + min((unreserved-s.Start)/3*2, maxFirst)
	for step = 1; step < maxStep && (unreserved-first)/(10*step) >= starts; {
		step *= 10
	}
	if unreserved-first < 1000 {
		return s.Max + 1, s.Max + 1, step
	}
	if hasTable(s) { // no transaction generates its keys from a seed
		unreserved = s.Max
	}
	return first - first%step + step, unreserved, step
}

// place moves a cursor to the next free keys, and returns its field that holds the first of them. It returns nil if it finds none.
func (c *Cursors) place(at *cursor, w Writer, need sqlcontract.KeyNeed) (*int64, error) {
	s := need.Sequence
	first, unreserved, step := parts(s)
	if at.isExact(w) && w.Produces {
		if at.First+need.Count-1 > s.Max {
			return nil, exhausted(s)
		}
		return &at.First, nil
	} else if at.isMoved(w, s) {
		if placed, err := c.placeMoved(at, w, need); err != nil || placed {
			return &at.First, err
		}
	} else if at.Created && w.Produces {
		if at.First = max(at.First, s.Start); need.From != 0 && need.From <= first {
			at.First = max(at.First, need.From)
		}
		if s.Leads() || !at.Passed && (need.Count > 0 || !need.Explicit) {
			highest, found, err := c.ledger.Engine().HighestKey(w.State, s, at.First, first)
			if err != nil {
				return nil, err
			}
			if at.Passed = true; found {
				at.First = highest + 1
			}
		}
		if at.First+need.Count <= first {
			return &at.First, nil
		}
		if first > s.Max {
			return nil, exhausted(s)
		}
	}
	if need.From > first {
		at.Other = max(at.Other, need.From)
	}
	floor, err := c.movedMain(w, s)
	if err != nil {
		return nil, err
	}
	for range tries {
		if need.Count == 0 || first > s.Max {
			break
		}
		if at.Other > max(first, floor) && at.Other+need.Count <= unreserved {
			if free, err := c.isFree(w, s, at.Other, at.Other+max(need.Count, step)); free || err != nil {
				return &at.Other, err
			}
		}
		if at.Other, err = c.newStart(w, s, floor); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// newStart chooses where a writer that is not the first one begins to count. floor is the result of movedMain.
func (c *Cursors) newStart(w Writer, s sqlcontract.Sequence, floor int64) (int64, error) {
	if floor != 0 {
		return c.startAbove(w, s, floor)
	}
	first, unreserved, step := parts(s)
	n, err := c.draw(w)
	if err != nil {
		return 0, err
	}
	count := uint64((unreserved - first) / step)
	index := n % count
	// In a narrow sequence the highest starts stay free, so that main can move past any range.
	if usable := count - count/8; step < maxStep && index >= usable {
		index = n / count % usable
	}
	return first + int64(index)*step + 1, nil
}

func exhausted(s sqlcontract.Sequence) error {
	return fault.New(fault.KeysExhausted, "", "column %s has too few keys left: its highest key is %d", s, s.Max)
}

// isFree tells whether no row is known to have a key from from up to to.
func (c *Cursors) isFree(w Writer, s sqlcontract.Sequence, from, to int64) (bool, error) {
	if !s.Leads() {
		return true, nil
	}
	_, found, err := c.ledger.Engine().HighestKey(w.State, s, from, to)
	if fault.Is(err, branch.ShallowCode) { // this replica lacks the rows
		return true, nil
	}
	return !found, err
}

// draw returns a random number. It differs between writers even if their programs have seeded their sources alike.
func (c *Cursors) draw(w Writer) (uint64, error) {
	var noise [16]byte
	if _, err := io.ReadFull(c.random, noise[:]); err != nil {
		return 0, fmt.Errorf("reading randomness: %w", err)
	}
	h := sha256.Sum256(slices.Concat(noise[:], w.Branch[:], []byte(w.Account)))
	return binary.BigEndian.Uint64(h[:]), nil
}

// Next returns the key that Reserve would give first, and reserves nothing.
func (c *Cursors) Next(w Writer, s sqlcontract.Sequence) (int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	at, err := c.load(w, s)
	if err != nil {
		return 0, err
	}
	next, err := c.place(at, w, sqlcontract.KeyNeed{Sequence: s, Count: 1})
	switch {
	case fault.Is(err, fault.KeysExhausted):
		return s.Max + 1, nil // the trial fails as the transaction would
	case next == nil:
		return s.Unreserved(), err
	}
	return *next, err
}

// Reserve takes keys from a writer's cursor. The span is empty if the need has no count, or if the writer finds no free keys. The
// transaction then takes its keys from its seed.
func (c *Cursors) Reserve(w Writer, need sqlcontract.KeyNeed) (sqlcontract.KeySpan, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	span := sqlcontract.KeySpan{Contract: need.Contract, Table: need.Table, Column: need.Column}
	if hasTable(need.Sequence) {
		key, err := c.takeFromTable(w, need.Sequence)
		if key != 0 {
			span.First, span.Count = key, 1
		}
		return span, err
	}
	at, err := c.load(w, need.Sequence)
	if err != nil {
		return span, err
	}
	if at.isExact(w) && need.From != 0 && need.From <= at.First { // it passes no key, so the statement fails
		span.First, span.Count = need.From-1, 1
		return span, nil
	}
	next, err := c.place(at, w, need)
	if at.Passed = at.Passed && !need.Explicit; next == nil || err != nil || need.Count == 0 {
		return span, err
	}
	span.First, span.Count = *next, need.Count
	*next += need.Count
	if at.last.next = nil; need.Leads() && !at.isExact(w) { // otherwise a key may be taken although the cursor cannot see that, and must not come again
		at.last.by, at.last.span, at.last.next = w.Signer, span, next
	}
	return span, nil
}

// Release frees the keys of a transaction that can never run, so that it leaves no gap. It does nothing unless they are the last
// keys that were reserved.
func (c *Cursors) Release(branch objectstore.Hash, by Signer, spans []sqlcontract.KeySpan) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, span := range spans {
		key := indexKey(branch, span.Sequence())
		if at := c.cursors[key]; at != nil && at.last.next != nil && at.last.by == by && at.last.span == span && *at.last.next == span.First+span.Count {
			*at.last.next, at.last.next, c.unsaved[key] = span.First, nil, at
		}
	}
}

// Deployed forgets a branch's cursors in the sequences that a new version of a contract lacks. So a table that is dropped and created
// again starts anew.
func (c *Cursors) Deployed(branch objectstore.Hash, contract *sqlcontract.Contract) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	prefix := contractPrefix(branch, contract.Name)
	check := func(key string) {
		name, ok := strings.CutPrefix(key, prefix)
		table, column, _ := strings.Cut(name, ".")
		if !ok {
			return
		}
		lacks := !sqlcontract.SequenceName{Contract: contract.Name, Table: table, Column: column}.In(contract)
		if at := c.cursors[key]; at != nil && at.undeployed { // a later deploy of the same transaction may bring it
			at.undeployed = lacks
		} else if lacks {
			delete(c.cursors, key)
			c.unsaved[key] = nil
		}
	}
	for key := range c.cursors {
		check(key)
	}
	return c.ledger.Store().ScanIndex([]byte(prefix), func(key, _ []byte) error {
		check(string(key))
		return nil
	})
}

// Unsaved tells whether Save has something to write.
func (c *Cursors) Unsaved() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.unsaved) > 0
}

// Save adds the changed cursors to a batch.
func (c *Cursors) Save(b objectstore.Batch) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, at := range c.unsaved {
		var data []byte
		var err error
		if at != nil {
			data, err = wire.Marshal(at.position)
		}
		if err == nil {
			err = b.SetIndex([]byte(key), data)
		}
		if err != nil {
			return err
		}
	}
	clear(c.unsaved)
	return nil
}

// Copied makes every cursor choose a new start when it is not the first writer's, because the folder is a copy of one that may
// still use the old start.
func (c *Cursors) Copied(b objectstore.Batch) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, at := range c.cursors {
		at.Other, at.spare, at.last.next = 0, 0, nil
	}
	return c.ledger.Store().ScanIndex([]byte(indexPrefix), func(key, value []byte) error {
		var p position
		if err := wire.Unmarshal(value, &p); err != nil {
			return err
		}
		p.Other = 0
		data, err := wire.Marshal(p)
		if err != nil {
			return err
		}
		return b.SetIndex(bytes.Clone(key), data)
	})
}
