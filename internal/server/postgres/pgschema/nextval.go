package pgschema

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/repo"
)

// Sequences has what one session knows about sequences.
type Sequences struct {
	host    Host
	current map[int64]int64 // currval, by OID
	last    int64           // the OID for lastval

	// Of the running statement:
	schemas []*Schema
	used    map[int64]*use // by OID
}

// use is a sequence that a statement moves.
type use struct {
	*Sequence
	keyCounter  repo.KeyCounter
	counter     *counter // of a sequence that is a table
	countsInRow bool     // that counter gives the values, and not keyCounter
	set         bool     // by setval
}

// NewSequences returns the state of a new session.
func NewSequences(h Host) *Sequences { return &Sequences{host: h, current: map[int64]int64{}} }

// Functions returns the overloads of nextval, currval, lastval or setval, or nil. They run inside another statement, so they do not use Run.
func (s *Sequences) Functions(name string) []*pgvalue.Func {
	define := func(call func(args []any) (int64, error), params ...*pgvalue.Type) *pgvalue.Func {
		return &pgvalue.Func{Name: name, Params: params, Result: pgvalue.Int8, Call: func(_ []pgvalue.Sized, args []any) (any, error) { return call(args) }}
	}
	switch name {
	case "nextval":
		return []*pgvalue.Func{define(func(args []any) (int64, error) { return s.nextval(args[0].(int64)) }, pgvalue.Regclass)}
	case "currval":
		return []*pgvalue.Func{define(func(args []any) (int64, error) { return s.currval(args[0].(int64)) }, pgvalue.Regclass)}
	case "lastval":
		return []*pgvalue.Func{define(func([]any) (int64, error) { return s.currval(s.last) })}
	case "setval":
		call := func(args []any) (int64, error) {
			return args[1].(int64), s.setval(args[0].(int64), position{args[1].(int64), len(args) < 3 || args[2].(bool)})
		}
		return []*pgvalue.Func{define(call, pgvalue.Regclass, pgvalue.Int8), define(call, pgvalue.Regclass, pgvalue.Int8, pgvalue.Bool)}
	}
	return nil
}

// Before precedes each statement with Effects, in its transaction.
func (s *Sequences) Before() (err error) {
	s.used = map[int64]*use{}
	s.schemas, err = s.host.Schemas()
	return err
}

// After follows such a statement, and writes what the functions have changed.
func (s *Sequences) After() (err error) {
	used := s.used
	s.used, s.schemas = nil, nil
	for _, oid := range slices.Sorted(maps.Keys(used)) {
		if u := used[oid]; u.countsInRow {
			var at position
			s.host.Counters().locked(func() { at = u.counter.at })
			err = store(s.host, u.Sequence, at, !u.set)
		} else if u.set || u.row != nil {
			err = u.keyCounter.Save()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (q *Sequence) oid() int64 { return int64(OID("relation", q.schema, q.Name)) }

func sequenceWithOID(schemas []*Schema, oid int64) (*Sequence, error) {
	for _, s := range schemas {
		if q := slicesx.Find(s.Sequences, func(q *Sequence) bool { return q.oid() == oid }); q != nil {
			return q, nil
		}
	}
	return nil, pgvalue.Errorf("42809", "the relation with OID %d is not a sequence", oid)
}

func (s *Sequences) use(oid int64) (*use, error) {
	if u := s.used[oid]; u != nil {
		return u, nil
	}
	q, err := sequenceWithOID(s.schemas, oid)
	if err != nil {
		return nil, err
	}
	schema := slicesx.Find(s.schemas, func(x *Schema) bool { return x.Name == q.schema })
	u, err := newUse(s.host, schema, q)
	if err != nil {
		return nil, err
	}
	s.used[oid] = u
	return u, nil
}

// newUse checks the right to move a sequence of a schema, and finds its counter.
func newUse(h Host, s *Schema, q *Sequence) (u *use, err error) {
	if err := mayMove(h, q); err != nil {
		return nil, err
	}
	u = &use{Sequence: q}
	if q.keys != nil {
		u.keyCounter, err = keyCounter(h, q)
		return u, err
	}
	u.counter, err = counterOf(h, q)
	if err != nil {
		return nil, err
	}
	return u, u.useRange(h, s)
}

func (s *Sequences) nextval(oid int64) (n int64, err error) {
	u, err := s.use(oid)
	if err != nil {
		return 0, err
	}
	if u.countsInRow {
		s.host.Counters().locked(func() {
			u.counter.at, err = u.after(u.counter.at)
			n = u.counter.at.last
		})
	} else {
		n, err = u.takeFromRange()
	}
	if err == nil {
		s.current[oid], s.last = n, oid
	}
	return n, err
}

func (s *Sequences) currval(oid int64) (int64, error) {
	if n, ok := s.current[oid]; ok {
		return n, nil
	}
	return 0, pgvalue.Errorf("55000", "the current value of the sequence is not yet defined in this session")
}

func (s *Sequences) setval(oid int64, to position) error {
	u, err := s.use(oid)
	if err != nil {
		return err
	} else if to.last < u.Min || to.last > u.Max {
		return pgvalue.Errorf("22003", "setval: value %d is out of bounds for sequence %q (%d..%d)", to.last, u.Name, u.Min, u.Max)
	} else if err := u.moveTo(s.host, to); err != nil {
		return err
	}
	if u.set = true; to.called {
		s.current[oid] = to.last
	}
	return nil
}

// moveTo moves a sequence for setval.
func (u *use) moveTo(h Host, to position) error {
	handled, err := u.moveToFreshRange(h, to)
	if err != nil || handled {
		return err
	}
	if u.row != nil && !u.countsInRow {
		staysInRange(h, u.Sequence)
		return nil
	}
	_, err = move(h, u.Sequence, to, false)
	return err
}

// Inserted notes the last key that an INSERT has generated, for currval.
func (s *Sequences) Inserted(table *pgsql.Relation, key int64) {
	schemas, _ := s.host.Schemas() // the statement has read them
	column := slicesx.Find(table.Columns, func(c pgsql.Column) bool { return c.Identity }).Name
	if schema := slicesx.Find(schemas, func(x *Schema) bool { return x.Name == table.Schema }); schema != nil {
		if q := schema.owned(table.Name, column); q != nil {
			s.last = q.oid()
			s.current[s.last] = key
		}
	}
}

// State returns the row of a sequence.
func (s *Sequences) State(_ string, q *Sequence) (last int64, called bool, err error) {
	r, revision, _ := s.host.Branch()
	return q.state(r, revision, func() (position, error) { return positionOf(s.host, q) })
}

// StateAt returns the row with which a copy of a revision continues the sequence.
func (q *Sequence) StateAt(r *repo.Repository, revision string) (last int64, called bool, err error) {
	return q.state(r, revision, func() (position, error) { return committedPosition(r, revision, q) })
}

// state adapts the position that read returns to the reader's rights and to the range of the branch.
func (q *Sequence) state(r *repo.Repository, revision string, read func() (position, error)) (last int64, called bool, err error) {
	at, err := read()
	if fault.Is(err, fault.Restricted) {
		at, err = visiblePosition(r, revision, q)
	} else if err == nil && q.row != nil {
		at, err = positionInRange(r, revision, q, at)
	}
	return at.last, at.called, err
}
