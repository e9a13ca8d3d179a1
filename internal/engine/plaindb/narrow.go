package plaindb

import (
	"bytes"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlitepage"
)

// A row on a page with a known digest is as the state of the fingerprint has it. So a row of the file can differ from the old version only
// if it is on another page, or if that state differs from the old version there. These rows are looked up one by one.
//
// A deleted row is on no page. But the numbers of rows in the file and in the version say how many are gone, and they are looked for
// between the known pages. Unless exactly that many turn up, the whole table is compared.

const (
	// lookupCost is about how many rows a scan compares in the time of one lookup.
	lookupCost = 3
	// maxSuspects bounds the keys that are kept in memory for a table.
	maxSuspects = 1 << 20
)

// narrowAll finds the changed rows of those tables for which the pages show them.
func (c *Comparison) narrowAll() error {
	s := c.survey
	s.current, s.changed, s.sizes = map[*Table]fingerprint{}, map[*Table][][]byte{}, map[*Table]int{}
	for _, t := range c.New.Tables {
		if t.Name == sequenceTable {
			continue
		}
		err := c.narrow(t)
		if isInDoubt(err) {
			err = c.spendOnWhole(t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// A narrowing is the search for the changed rows of one table.
type narrowing struct {
	*Comparison
	table *Table
	known fingerprint

	oldRows  int             // the number that the old version has
	suspects map[string]bool // state keys that are still to be looked up; true if the file must have the row
	seen     map[string]bool // those that were looked up
	differ   [][]byte        // those of them whose rows differ
	growth   int             // the inserted rows among them, minus the deleted ones
}

func (c *Comparison) narrow(t *Table) (err error) {
	s := c.survey
	n := &narrowing{Comparison: c, table: t, known: s.known[t.Name], suspects: map[string]bool{}, seen: map[string]bool{}}
	if n.oldRows, err = c.Old.countRows(t); err != nil {
		return err
	}

	var pages tablePages
	isUntouched := s.stamp != "" && n.known.Stamp == s.stamp && n.known.describes(t, s.pages.Usable)
	if isUntouched {
		s.current[t] = n.known
	} else {
		if pages, err = s.pagesOf(t); err != nil {
			return err
		}
		s.current[t], s.sizes[t] = pages.fingerprint(t, s.pages.Usable), costOf(pages.rows())
	}

	if err := n.checkFingerprint(pages); err != nil {
		return err
	}
	if err := n.suspectStoredChanges(); err != nil {
		return err
	}
	if isUntouched {
		err = n.lookUpSuspects()
	} else {
		err = n.search(pages)
	}
	if err != nil {
		return err
	}

	s.changed[t] = t.inOrderOfScan(n.differ)
	return nil
}

func (v Version) countRows(t *Table) (int, error) {
	count, err := v.Rows.CountRange(t.Prefix, wire.KeyPrefixEnd(t.Prefix))
	return int(count), err
}

// checkFingerprint fails with errInDoubt unless the rows on the known pages mean what they meant.
func (n *narrowing) checkFingerprint(pages tablePages) error {
	t, was, s := n.table, n.Old.Table(n.table.Name), n.survey
	switch {
	case was == nil || !t.Layout.Extends(was.Layout):
		return errInDoubt
	case n.known.describes(t, s.pages.Usable):
		return nil
	case !n.known.describes(was, s.pages.Usable) || !t.Widens(was):
		return errInDoubt
	}

	knownPages := placesOf(slices.Concat(n.known.Leaves, n.known.Interior))
	return s.checkWidth(was, slices.DeleteFunc(pages.rows(), func(page sqlitepage.Page) bool {
		_, isKnown := knownPages[page.Digest]
		return !isKnown
	}))
}

// limit returns the number of lookups from which a scan of the table is cheaper.
func (n *narrowing) limit() int { return min(n.oldRows/lookupCost, maxSuspects) }

func (n *narrowing) suspect(key []byte, isInFile bool) error {
	if !n.seen[string(key)] {
		n.suspects[string(key)] = n.suspects[string(key)] || isInFile
	}
	if len(n.suspects)+len(n.seen) > n.limit() {
		return errInDoubt
	}
	return nil
}

// suspectStoredChanges adds the rows in which the state of the fingerprint differs from the old version.
func (n *narrowing) suspectStoredChanges() error {
	if bytes.Equal(n.known.State, stateOf(n.Old)) {
		return nil
	}
	prefix := n.table.Prefix
	rows, err := n.survey.Load([32]byte(n.known.State))
	if err == nil {
		err = prolly.Diff(rows, n.Old.Rows, prefix, wire.KeyPrefixEnd(prefix), func(key, _, _ []byte) error { return n.suspect(key, false) })
	}
	if err != nil { // the ledger need not have that state, and the comparison of all rows meets any other cause again
		return fmt.Errorf("%w: %w", errInDoubt, err)
	}
	return nil
}

// search looks up the rows on the unknown pages, and then the deleted ones.
func (n *narrowing) search(pages tablePages) error {
	unusedPages := placesOf(slices.Concat(n.known.Leaves, n.known.Interior))
	var unknown []sqlitepage.Page
	for _, page := range pages.rows() {
		if _, isKnown := unusedPages[page.Digest]; !isKnown {
			unknown = append(unknown, page)
		}
		delete(unusedPages, page.Digest)
	}
	if err := n.suspectRowsOn(unknown); err != nil {
		return err
	}
	if err := n.lookUpSuspects(); err != nil {
		return err
	}

	growth := entriesOn(pages.rows()) - n.oldRows
	if n.growth == growth {
		return nil
	}
	leaves, knownLeaves := pages.Leaves, n.known.Leaves
	if n.table.HasRowidValue() {
		leaves, knownLeaves = pages.keyLeaves, n.known.KeyLeaves
	}
	if err := n.suspectGaps(leaves, knownLeaves); err != nil {
		return err
	}
	if err := n.lookUpSuspects(); err != nil {
		return err
	}
	if n.growth != growth {
		return errInDoubt
	}
	return nil
}

// suspectRowsOn adds the rows on some pages of the table.
func (n *narrowing) suspectRowsOn(pages []sqlitepage.Page) error {
	entries := entriesOn(pages)
	if entries > n.limit() {
		return errInDoubt
	}
	if err := n.spend(costOf(pages)); err != nil {
		return err
	}

	found := map[string]bool{}
	for _, page := range pages {
		keys, err := n.keysOfRowsOn(page)
		if err != nil {
			return err
		}
		for _, key := range keys {
			found[string(key)] = true
			if err := n.suspect(key, true); err != nil {
				return err
			}
		}
	}
	if len(found) != entries {
		return errInDoubt
	}
	return nil
}

func (n *narrowing) keysOfRowsOn(page sqlitepage.Page) (keys [][]byte, err error) {
	t := n.table
	if !t.KeyIsRowid() && !t.HasRowidValue() {
		return n.keysOfEntriesOn(page)
	}

	rowid := t.Key[0]
	if t.HasRowidValue() {
		rowid = t.Values[0]
	}
	r := rowReader{Table: t}
	sql := "SELECT " + t.list(t.Key, "", ",") + t.from() + " NOT INDEXED WHERE " + quote(t.Columns[rowid].Name) + " BETWEEN ?1 AND ?2"
	err = n.conn.Each(sql, func(row *sqlite.Stmt) error {
		if r.readKey(row.Column) != nil {
			return errInDoubt
		}
		keys = append(keys, bytes.Clone(r.key))
		return nil
	}, page.FirstRowid, page.LastRowid)
	return keys, err
}

// keysOfEntriesOn returns the state keys on a page of the b-tree of a primary key that is not the rowid.
func (n *narrowing) keysOfEntriesOn(page sqlitepage.Page) (keys [][]byte, err error) {
	entries, err := n.survey.pages.Keys(page, len(n.table.Key))
	if err != nil {
		return nil, err
	}

	r := rowReader{Table: n.table}
	for _, values := range entries {
		if r.readRecordKey(func(i int) any { return values[i] }) != nil {
			return nil, errInDoubt
		}
		keys = append(keys, bytes.Clone(r.key))
	}
	return keys, nil
}

// readRecordKey is readKey for the values of a record, which has a whole REAL as an integer.
func (r *rowReader) readRecordKey(value func(int) any) error {
	return r.readKey(func(i int) any {
		v := value(i)
		if n, is := v.(int64); is && r.Columns[r.Key[i]].Type == affinity.Real {
			return float64(n)
		}
		return v
	})
}

// suspectGaps adds the stored rows between those known leaves that were no neighbours, or are none now.
func (n *narrowing) suspectGaps(leaves []sqlitepage.Page, knownDigests []byte) error {
	places := placesOf(knownDigests)
	var previous *sqlitepage.Page // the last known leaf
	expected, isAdjacent := 0, true
	for i := range leaves {
		place, isKnown := places[leaves[i].Digest]
		if !isKnown {
			isAdjacent = false
			continue
		}
		if !isAdjacent || place != expected {
			if err := n.suspectBetween(previous, &leaves[i]); err != nil {
				return err
			}
		}
		previous, expected, isAdjacent = &leaves[i], place+1, true
	}

	if isAdjacent && expected == len(places) {
		return nil
	}
	return n.suspectBetween(previous, nil)
}

// suspectBetween adds the stored rows between two leaves. nil stands for an end of the table.
func (n *narrowing) suspectBetween(before, after *sqlitepage.Page) (err error) {
	from, to := n.table.Prefix, wire.KeyPrefixEnd(n.table.Prefix)
	if before != nil {
		if _, from, err = n.boundsOf(*before); err != nil {
			return err
		}
	}
	if after != nil {
		if to, _, err = n.boundsOf(*after); err != nil {
			return err
		}
	}
	if bytes.Compare(from, to) > 0 { // SQLite sorts these keys differently
		return errInDoubt
	}

	rows := n.Old.Rows.Cursor()
	ok, err := rows.Seek(from, to)
	for ; ok; ok, err = rows.Next() {
		if err := n.suspect(rows.Key(), false); err != nil {
			return err
		}
		if err := n.spend(1); err != nil {
			return err
		}
	}
	return err
}

// boundsOf returns the first and the last state key on a leaf of the b-tree of the key.
func (n *narrowing) boundsOf(leaf sqlitepage.Page) (first, last []byte, err error) {
	if t := n.table; t.KeyIsRowid() {
		return wire.AppendKeyInt(t.Prefix, leaf.FirstRowid), wire.AppendKeyInt(t.Prefix, leaf.LastRowid), nil
	}
	keys, err := n.keysOfEntriesOn(leaf)
	if err != nil {
		return nil, nil, err
	}
	return keys[0], keys[len(keys)-1], nil
}

// lookUpSuspects compares the suspected rows in the file and in the old version.
func (n *narrowing) lookUpSuspects() error {
	if len(n.suspects) == 0 {
		return nil
	}
	isOrdinary, err := n.table.hasOrdinaryKey(n.conn)
	if err != nil {
		return err
	}
	if !isOrdinary {
		return errInDoubt
	}
	if err := n.spend(len(n.suspects)); err != nil {
		return err
	}

	err = n.eachRowOf(n.table, inOrder(n.suspects), n.noteRow)
	if fault.Is(err, fault.UnsupportedDatabase) || fault.Is(err, fault.UnstorableValue) { // a key or a row that does not fit
		return errInDoubt
	}
	clear(n.suspects)
	return err
}

func inOrder(keys map[string]bool) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, key := range slices.Sorted(maps.Keys(keys)) {
			if !yield([]byte(key)) {
				return
			}
		}
	}
}

// noteRow takes the value that the file has for a suspected key, or nil.
func (n *narrowing) noteRow(key, value []byte) error {
	stored, isStored, err := n.Old.Rows.Hash(key)
	if err != nil {
		return err
	}
	isInFile := value != nil
	n.seen[string(key)] = true

	switch {
	case !isInFile && n.suspects[string(key)]:
		return errInDoubt
	case !isInFile && !isStored:
		return nil
	case !isInFile:
		n.growth--
	case !isStored:
		n.growth++
	case stored == prolly.HashValue(value):
		return nil
	}
	n.differ = append(n.differ, key)
	return nil
}

// inOrderOfScan sorts state keys as compareAll gives them.
func (t *Table) inOrderOfScan(keys [][]byte) [][]byte {
	slices.SortFunc(keys, bytes.Compare)
	if t.KeyIsRowid() {
		return keys
	}

	var alike, apart [][]byte
	for _, key := range keys {
		if keySortsAlike(key) {
			alike = append(alike, key)
		} else {
			apart = append(apart, key)
		}
	}
	return append(alike, apart...)
}
