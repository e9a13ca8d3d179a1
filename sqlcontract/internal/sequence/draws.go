package sequence

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Need is what a call does with a sequence.
type Need struct {
	Sequence
	Count    int64 // the number of keys that it generates
	From     int64 // if it is not zero, a trial has found the key before it taken
	Explicit bool  // it may store keys of its own choice in the column
}

// Host is the execution for which Draws generates keys.
type Host interface {
	// CountFrom returns the key from which the execution counts up when its spans are used, skipping keys that are taken. If it is
	// 0, the keys come from the seed instead.
	CountFrom(Sequence) (int64, error)
	// HasRow tells whether a row has this state key.
	HasRow(stateKey []byte) (bool, error)
}

// Error is a failure of the transaction, with the code and the text for its receipt.
type Error struct{ Code, Text string }

func (e *Error) Error() string { return e.Code + " " + e.Text }

// Draws has what one run of a transaction has generated so far.
type Draws struct {
	Overflows bool // the reservation has no room for the keys of Continue

	reserve   func(Need) (Span, error) // see Continue
	reserved  Reservation
	account   objectstore.Account
	sequences []*drawing
	byName    map[site]*drawing // by the present names
	sites     map[site]*uuidSite
}

// NewDraws begins a run of a transaction that an account has signed.
func NewDraws(reserved Reservation, account objectstore.Account) *Draws {
	return &Draws{reserved: reserved, account: account, byName: map[site]*drawing{}, sites: map[site]*uuidSite{}}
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
	spans   []Span // the keys that are left; a span shrinks from its beginning
	used    []Span
	beyond  int64 // the number of keys taken from the seed
	counts  bool  // see Host.CountFrom
	next    int64 // the next key if it counts, and otherwise the position of the first key from the seed
	lacking Need  // the keys beyond the spans
}

// UUID generates the next UUID of a site in a contract: a column with this default, or a place in an action.
func (all *Draws) UUID(c *ir.Contract, name string) (string, error) {
	at := all.sites[site{c.Name, name}]
	if at == nil {
		at = &uuidSite{storedAs: name}
		if t, i := columnNamed(c, name); i >= 0 {
			at.storedAs = t.StoredAs() + "." + t.Columns[i].StoredAs()
		}
		all.sites[site{c.Name, name}] = at
	}
	h, err := hash("uuid", all.reserved.Seed[:], string(all.account), c.Name, at.storedAs, at.count)
	at.count++
	return FormatUUID([16]byte(h[:16])), err
}

// FormatUUID returns the UUID of version 4 that has these random bits.
func FormatUUID(b [16]byte) string {
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// columnNamed finds the column "table.column". Its position is -1 if there is none.
func columnNamed(c *ir.Contract, name string) (*ir.Table, int) {
	table, column, _ := strings.Cut(name, ".")
	if t := c.Table(table); t != nil {
		return t, ir.ColumnIndex(t, column)
	}
	return nil, -1
}

// Key generates the next key of an identity column of a contract.
func (all *Draws) Key(host Host, c *ir.Contract, table, column string) (int64, error) {
	d, err := all.drawingOf(c, table+"."+column)
	if err != nil {
		return 0, err
	}
	for {
		if all.reserve != nil && d.beyond == 0 {
			if key, ok, err := all.reserveKey(host, d); ok || err != nil {
				return key, err
			}
		}
		key, reserved, err := all.advance(host, d)
		if err != nil {
			return 0, err
		}
		if key < d.Start || key > d.Max {
			d.use(key, reserved) // after a trial, the signer refuses the call
			return 0, &Error{fault.KeysExhausted, d.String()}
		}
		switch taken, err := d.taken(host, key); {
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
	return &Error{fault.KeyCollision, fmt.Sprintf("%s = %d", d, key)}
}

// drawingOf returns the position in the sequence of the column "table.column".
func (all *Draws) drawingOf(c *ir.Contract, name string) (*drawing, error) {
	if d := all.byName[site{c.Name, name}]; d != nil {
		return d, nil
	}
	d, ok := &drawing{}, false
	if t, i := columnNamed(c, name); i >= 0 {
		d.Sequence, ok = Of(c, t, i)
	}
	if !ok {
		return nil, fmt.Errorf("generating a key: contract %s has no identity column %s", c.Name, name)
	}
	d.lacking.Sequence = d.Sequence
	for _, span := range all.reserved.Spans {
		if span.Sequence() == d.Name {
			d.spans = append(d.spans, span)
		}
	}
	all.byName[site{c.Name, name}], all.sequences = d, append(all.sequences, d)
	return d, nil
}

// advance takes the next key of a sequence: from the spans, or else by counting, or else from the seed.
func (all *Draws) advance(host Host, d *drawing) (key int64, reserved bool, err error) {
	if len(d.spans) > 0 {
		span := &d.spans[0]
		key = span.First
		if span.First, span.Count = key+1, span.Count-1; span.Count == 0 {
			d.spans = d.spans[1:]
		}
		return key, true, nil
	}
	if !d.counts && d.beyond == 0 {
		if d.next, err = host.CountFrom(d.Sequence); err != nil {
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
		return 0, false, &Error{fault.KeysExhausted, d.String()}
	}
	if d.beyond == 0 {
		h, err := hash("key", all.reserved.Seed[:], string(all.account), d.Contract, d.Table, d.Column)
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
		d.used = append(d.used, Span{First: key, Count: 1})
	}
}

// isWholeKey tells whether the column is its table's primary key.
func (d *drawing) isWholeKey() bool { return d.Leads() && len(d.table.Key) == 1 }

// taken tells whether a row has a key already. It can tell only for a column that is its table's primary key.
func (d *drawing) taken(host Host, key int64) (bool, error) {
	if !d.isWholeKey() {
		return false, nil
	}
	return host.HasRow(d.stateKey(key))
}

// CheckOverwritten fails if the run has replaced or updated a row that already had one of the generated keys. It covers the columns
// that Key cannot look up; there a plain INSERT fails by the table's own constraints. rows has the state key and the old value of
// each written row that existed before.
func (all *Draws) CheckOverwritten(rows iter.Seq2[[]byte, []byte]) error {
	for _, d := range all.sequences {
		if d.isWholeKey() {
			continue
		}
		slices.SortFunc(d.used, func(a, b Span) int { return cmp.Compare(a.First, b.First) })
		prefix := d.prefix()
		for stateKey, old := range rows {
			if !bytes.HasPrefix(stateKey, prefix) {
				continue
			}
			key, ok, err := d.keyIn(stateKey, func() ([]byte, error) { return old, nil })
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

// Lacking returns the keys that the run has generated beyond its spans.
func (all *Draws) Lacking() (list []Need) {
	for _, d := range all.sequences {
		if d.lacking.Count > 0 {
			list = append(list, d.lacking)
		}
	}
	return list
}

// Continue returns the draws for the next statement of an open transaction, which reserves each key when it needs it. all stays as it is.
func (all *Draws) Continue(reserve func(Need) (Span, error)) *Draws {
	next := NewDraws(all.reserved, all.account)
	next.reserve, next.Overflows = reserve, all.Overflows
	for name, d := range all.byName {
		next.byName[name] = &drawing{Sequence: d.Sequence, beyond: d.beyond, next: d.next}
		next.sequences = append(next.sequences, next.byName[name])
	}
	for name, at := range all.sites {
		next.sites[name] = new(*at)
	}
	return next
}

// Clone returns draws that go on like these, and share no position with them.
func (all *Draws) Clone() *Draws {
	clone := NewDraws(all.reserved, all.account)
	clone.reserve, clone.Overflows = all.reserve, all.Overflows
	copies := make(map[*drawing]*drawing, len(all.sequences))
	for _, d := range all.sequences {
		c := *d
		c.spans, c.used = slices.Clone(d.spans), slices.Clone(d.used)
		copies[d] = &c
		clone.sequences = append(clone.sequences, &c)
	}
	for name, d := range all.byName {
		clone.byName[name] = copies[d]
	}
	for name, at := range all.sites {
		clone.sites[name] = new(*at)
	}
	return clone
}

// reserveKey reserves the next free key. ok is false if it has to come from the seed.
func (all *Draws) reserveKey(host Host, d *drawing) (key int64, ok bool, err error) {
	for need := (Need{Sequence: d.Sequence, Count: 1}); ; {
		span, err := all.reserve(need)
		if fault.Is(err, fault.KeysExhausted) {
			err = &Error{fault.KeysExhausted, d.String()}
		}
		if err != nil || span.Count == 0 {
			return 0, false, err
		}
		if taken, err := d.taken(host, span.First); err != nil || !taken {
			with, fits := all.reserved.With(span)
			all.reserved, all.Overflows = with, all.Overflows || !fits
			d.use(span.First, true)
			return span.First, true, err
		} else if need.From == span.First+1 { // the signer insists on this key
			return 0, false, keyCollision(d, span.First)
		}
		need.From = span.First + 1
	}
}

// Reservation returns the reservation with which a replay generates the same keys, unless Overflows is set.
func (all *Draws) Reservation() Reservation { return all.reserved }
