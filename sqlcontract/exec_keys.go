package sqlcontract

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// draws has what a run has generated so far.
type draws struct {
	Reservation
	sequences []*drawing
	byName    map[site]*drawing // by the present names
	sites     map[site]*uuidSite
}

// site is a place in a contract at which keys are generated.
type site struct{ contract, name string }

// uuidSite counts the UUIDs of a site.
type uuidSite struct {
	storedAs string
	count    int64
}

// drawing is the position of a run in a sequence.
type drawing struct {
	Sequence
	spans   []KeySpan // the keys that are left; a span shrinks from its beginning
	used    []KeySpan
	beyond  int64   // the number of keys taken from the seed
	counts  bool    // a trial, or the deploy that creates the sequence, counts up from next and skips keys that are taken
	next    int64   // see counts; otherwise the next key from the seed
	lacking KeyNeed // what a trial has counted
}

// generating returns the run's draws, and begins them at its first key.
func (r *run) generating() (_ *draws, err error) {
	if r.draws != nil {
		return r.draws, nil
	}
	r.draws = &draws{byName: map[site]*drawing{}, sites: map[site]*uuidSite{}}
	if r.header == nil { // nothing repeats a call without a transaction
		_, err = rand.Read(r.draws.Seed[:])
		return r.draws, err
	}
	if r.s.keyTrial != nil {
		r.s.keyTrial.draws = r.draws
	}
	r.draws.Reservation, err = r.header.Reservation()
	return r.draws, err
}

// newUUID generates the next UUID of a site in the running contract: a column with this default, or a place in an action.
func (r *run) newUUID(name string) (string, error) {
	all, err := r.generating()
	if err != nil {
		return "", err
	}
	c := r.contract.contract
	at := all.sites[site{c.Name, name}]
	if at == nil {
		at = &uuidSite{storedAs: name}
		if t, i := columnNamed(c, name); i >= 0 {
			at.storedAs = t.StoredAs() + "." + t.Columns[i].StoredAs()
		}
		all.sites[site{c.Name, name}] = at
	}
	h, err := keyHash("uuid", all.Seed[:], string(r.account), c.Name, at.storedAs, at.count)
	at.count++
	return formatUUID([16]byte(h[:16])), err
}

// formatUUID returns the UUID of version 4 that has these random bits.
func formatUUID(b [16]byte) string {
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// columnNamed finds the column "table.column". Its position is -1 if there is none.
func columnNamed(c *Contract, name string) (*Table, int) {
	table, column, _ := strings.Cut(name, ".")
	if t := c.Table(table); t != nil {
		return t, ir.ColumnIndex(t, column)
	}
	return nil, -1
}

// nextKey generates the next key of an identity column of the running contract.
func (r *run) nextKey(table, column string) (int64, error) {
	d, err := r.drawingOf(table + "." + column)
	if err != nil {
		return 0, err
	}
	for {
		key, reserved, err := r.advance(d)
		if err != nil {
			return 0, err
		}
		if key < d.Start || key > d.Max {
			d.use(key, reserved) // after a trial, the signer refuses the call
			return 0, fail(fault.KeysExhausted, d.String())
		}
		switch taken, err := r.taken(d, key); {
		case err != nil:
			return 0, err
		case !taken:
			d.use(key, reserved)
			return key, nil
		case reserved || !d.counts:
			return 0, keyCollision(d, key)
		}
		d.lacking.From = key + 1
	}
}

func keyCollision(d *drawing, key int64) error {
	return fail(fault.KeyCollision, fmt.Sprintf("%s = %d", d, key))
}

// drawingOf returns the run's position in the sequence of a column of the running contract.
func (r *run) drawingOf(name string) (*drawing, error) {
	all, err := r.generating()
	if err != nil {
		return nil, err
	}
	c := r.contract.contract
	if d := all.byName[site{c.Name, name}]; d != nil {
		return d, nil
	}
	d, ok := &drawing{}, false
	if t, i := columnNamed(c, name); i >= 0 {
		d.Sequence, ok = sequenceOf(c, t, i)
	}
	if !ok {
		return nil, fmt.Errorf("generating a key: contract %s has no identity column %s", c.Name, name)
	}
	d.lacking.Sequence = d.Sequence
	for _, span := range all.Spans {
		if span.Sequence() == d.SequenceName {
			d.spans = append(d.spans, span)
		}
	}
	if d.counts, err = r.creates(d.Sequence); d.counts {
		d.next = d.Start
	}
	all.byName[site{c.Name, name}], all.sequences = d, append(all.sequences, d)
	return d, err
}

// deploying tells whether the transaction deploys the running contract.
func (r *run) deploying() bool {
	return r.header != nil && r.header.Kind == KindDeploy && r.header.Contract == r.contract.contract.Name
}

// creates tells whether the transaction is the deploy that creates a sequence.
func (r *run) creates(s Sequence) (bool, error) {
	if !r.deploying() || r.contract.version == 1 {
		return r.deploying(), nil
	}
	old, err := r.s.tree.engine.deployed(r.s.get, s.Contract, int(r.contract.version-1))
	return err == nil && !s.In(old), err
}

// advance takes the next key of a sequence: from the spans, or else by counting, or else from the seed.
func (r *run) advance(d *drawing) (key int64, reserved bool, err error) {
	if len(d.spans) > 0 {
		span := &d.spans[0]
		key = span.First
		if span.First, span.Count = key+1, span.Count-1; span.Count == 0 {
			d.spans = d.spans[1:]
		}
		return key, true, nil
	}
	if !d.counts && d.beyond == 0 && r.s != nil && r.s.keyTrial != nil {
		if d.next, err = r.s.keyTrial.next(d.Sequence); err != nil {
			return 0, false, err
		}
		d.counts = d.next != 0
	}
	if d.counts {
		d.next++
		return d.next - 1, false, nil
	}
	low := d.Unreserved()
	size := d.Max - low + 1
	if d.beyond >= size {
		return 0, false, fail(fault.KeysExhausted, d.String())
	}
	if d.beyond == 0 {
		h, err := keyHash("key", r.draws.Seed[:], string(r.account), d.Contract, d.Table, d.Column)
		if err != nil {
			return 0, false, err
		}
		d.next = int64(binary.BigEndian.Uint64(h[:]) % uint64(size))
	}
	d.beyond++
	return low + (d.next+d.beyond-1)%size, false, nil
}

// use records a key that a row gets.
func (d *drawing) use(key int64, reserved bool) {
	if !reserved {
		d.lacking.Count++
	}
	if n := len(d.used); n > 0 && d.used[n-1].First+d.used[n-1].Count == key {
		d.used[n-1].Count++
	} else {
		d.used = append(d.used, KeySpan{First: key, Count: 1})
	}
}

// isWholeKey tells whether the column is its table's primary key.
func (d *drawing) isWholeKey() bool { return d.Leads() && len(d.table.Key) == 1 }

// taken tells whether a row has a key already. It can tell only for a column that is its table's primary key, and not in a
// MIGRATION, whose rows are not in the state yet.
func (r *run) taken(d *drawing, key int64) (bool, error) {
	if !d.isWholeKey() || r.s == nil || r.deploying() && r.contract.version > 1 {
		return false, nil
	}
	_, ok, err := r.s.get(d.stateKey(key))
	if errors.Is(err, prolly.ErrErased) {
		return true, nil
	}
	return ok, err
}

// checkKeys fails if the transaction has replaced or updated a row that already had one of the generated keys. It covers the columns
// that taken cannot look up; there a plain INSERT fails by the table's own constraints.
func (r *run) checkKeys() error {
	if r.draws == nil || r.deploying() && r.contract.version > 1 {
		return nil
	}
	for _, d := range r.draws.sequences {
		if d.isWholeKey() {
			continue
		}
		slices.SortFunc(d.used, func(a, b KeySpan) int { return cmp.Compare(a.First, b.First) })
		prefix := d.prefix()
		for _, row := range r.s.capture.rows {
			if row.Old == nil || !bytes.HasPrefix(row.Key, prefix) {
				continue
			}
			key, ok, err := d.keyIn(row.Key, func() ([]byte, error) { return row.Old, nil })
			if err != nil {
				return err
			}
			i := sort.Search(len(d.used), func(i int) bool { return d.used[i].First > key }) - 1
			if ok && i >= 0 && key < d.used[i].First+d.used[i].Count {
				return keyCollision(d, key)
			}
		}
	}
	return nil
}

// insertedKey is the value of an identity column in the last row that a statement has inserted.
type insertedKey struct {
	key   int64
	known bool
}

// insertTarget is the first identity column of the table into which a statement inserts.
type insertTarget struct {
	known    bool
	sequence *Sequence // nil if there is none
}

// lastInserted finds the insertedKey of a statement that has just run. from is the number of rows that were captured before it.
func (r *run) lastInserted(st *statement, from int) (last insertedKey, err error) {
	c := r.contract.contract
	if c.Dialect < 2 || st.q.ReadOnly {
		return last, nil
	}
	if !st.target.known {
		st.target.known = true
		t := analysis.InsertTarget(c, st.q.SQL)
		for i := 0; t != nil && i < len(t.Columns) && st.target.sequence == nil; i++ {
			if s, ok := sequenceOf(c, t, i); ok {
				st.target.sequence = &s
			}
		}
	}
	if s := st.target.sequence; s != nil {
		prefix := s.prefix()
		for _, row := range slices.Backward(r.s.capture.rows[from:]) {
			if row.Old == nil && row.New != nil && bytes.HasPrefix(row.Key, prefix) {
				last.key, last.known, err = s.keyIn(row.Key, func() ([]byte, error) { return row.New, nil })
				break
			}
		}
	}
	return last, err
}

// LastInsertID returns the value of the identity column in the last row that the last ad-hoc statement of the transaction has
// inserted, without the rows of triggers. Like RowsAffected, it is not part of the stored receipt. ok is false if there is no such row.
func (r Receipt) LastInsertID() (key int64, ok bool) {
	return r.affected.last.key, r.affected.last.known
}
