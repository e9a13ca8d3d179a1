package rowset

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
)

// Log has the changes of an open transaction in the order of their time. It is a value: With leaves it as it is, so a copy is a savepoint. Logs that
// come from one another share memory, and only one goroutine may extend or read them. The zero value is empty.
type Log struct {
	last *chunk
	end  int // in the data of last
}

type chunk struct {
	before Log
	start  int    // the length of before, in bytes
	data   []byte // nil once it is stored

	// Invariant: if a chunk is stored, all chunks before it are.
	stored extent
}

const (
	// chunkSize is the length from which a chunk takes no more changes.
	chunkSize = 256 << 10
	// logMemory is the length in bytes from which a log moves to a temporary file.
	logMemory = 32 << 20
	// shortLog is the length in bytes up to which reading a whole log costs about as much as a few statements.
	shortLog = 16 << 10
)

// Size returns the length of the log in bytes.
func (l Log) Size() int {
	if l.last == nil {
		return 0
	}
	return l.last.start + l.end
}

// IsShort reports whether the log is so short that each statement of its transaction may read all of it.
func (l Log) IsShort() bool { return l.Size() <= shortLog }

// With returns the log with one more change.
func (l Log) With(c Change) Log {
	isOpen := l.last != nil && l.end == len(l.last.data) && l.end < chunkSize
	if !isOpen {
		l.last = l.nextChunk()
	}
	l.last.data = appendChange(l.last.data, c)
	return Log{l.last, len(l.last.data)}
}

// nextChunk returns an empty chunk that continues the log.
func (l Log) nextChunk() *chunk {
	next := &chunk{before: l}
	if l.last == nil {
		return next
	}

	next.start = l.last.start + l.end
	if l.end >= chunkSize {
		next.data = make([]byte, 0, chunkSize+chunkSize/32) // the last change exceeds chunkSize
	}
	return next
}

// Spill moves all but the end of a long log to a temporary file. It costs nothing if there is nothing to move.
func (l Log) Spill() error {
	if l.last == nil || l.last.start < logMemory || l.last.before.last.data == nil {
		return nil
	}
	return l.last.before.store()
}

// store moves all chunks to a temporary file.
func (l Log) store() (err error) {
	var inMemory []*chunk
	c := l.last
	for ; c != nil && c.data != nil; c = c.before.last {
		inMemory = append(inMemory, c)
	}

	var to *spool
	if c != nil {
		to = c.stored.spool
	} else if to, err = newSpool(); err != nil {
		return err
	}

	for _, c := range slices.Backward(inMemory) {
		if c.stored, err = to.append(c.data); err != nil {
			return err
		}
		c.data = nil
	}
	return nil
}

// ReadSince returns the changes that the log has after an earlier one. ok is false if it does not come from that log. The sequence ends
// after an error.
func (l Log) ReadSince(earlier Log) (changes iter.Seq2[Change, error], ok bool) {
	var parts []span
	for ; l.last != earlier.last && l.last != nil; l = l.last.before {
		parts = append(parts, span{l.last, 0, l.end})
	}
	if l.last != earlier.last || l.end < earlier.end {
		return nil, false
	} else if l.last != nil {
		parts = append(parts, span{l.last, earlier.end, l.end})
	}
	return func(yield func(Change, error) bool) {
		for _, part := range slices.Backward(parts) {
			if !part.each(yield) {
				return
			}
		}
	}, true
}

// NetSince returns the [Net] changes that the log has after an earlier one, from which it must come.
func (l Log) NetSince(earlier Log) ([]Change, error) {
	var rows []Change
	changes, _ := l.ReadSince(earlier)
	for c, err := range changes {
		if err != nil {
			return nil, err
		}
		rows = append(rows, c)
	}
	return Net(rows), nil
}

// A span is a part of a chunk's data.
type span struct {
	chunk    *chunk
	from, to int
}

// each yields the changes, and reports whether the sequence goes on.
func (s span) each(yield func(Change, error) bool) (more bool) {
	data, err := s.read()
	if err != nil {
		yield(Change{}, err)
		return false
	}
	for len(data) > 0 {
		var c Change
		c, data, err = readChange(data)
		if !yield(c, err) || err != nil {
			return false
		}
	}
	return true
}

func (s span) read() ([]byte, error) {
	if s.chunk.data != nil {
		return s.chunk.data[s.from:s.to], nil
	}
	stored := s.chunk.stored
	return extent{stored.spool, stored.at + int64(s.from), s.to - s.from}.read()
}

// Net joins changes that are in the order of their time to one for each row that differs in the end. It reuses the slice.
func Net(rows []Change) []Change {
	if !slices.IsSortedFunc(rows, inKeyOrder) {
		slices.SortStableFunc(rows, inKeyOrder)
	}
	net := rows[:0]
	for _, c := range rows {
		if n := len(net) - 1; n >= 0 && bytes.Equal(net[n].Key, c.Key) {
			net[n].New = c.New
		} else {
			net = append(net, c)
		}
	}
	return slices.DeleteFunc(net, func(c Change) bool { return bytes.Equal(c.Old, c.New) })
}

func inKeyOrder(a, b Change) int { return bytes.Compare(a.Key, b.Key) }

// Parts collects changes in the order of their time, and passes their net effect to Emit in parts of at most PartSize.
type Parts struct {
	Emit  func([]Change) error
	Whole bool // the changes may fit one part, so parts get the largest size; smaller ones need less memory

	rows []Change
	size int
}

// Add adds a change. The caller must not modify its bytes afterwards.
func (p *Parts) Add(c Change) error {
	if c.Size() > PartSize && c.Old != nil && c.New != nil { // the two values of a huge row
		return cmp.Or(p.Add(Change{Key: c.Key, Old: c.Old}), p.Add(Change{Key: c.Key, New: c.New}))
	}
	limit := PartSize / 4
	if p.Whole {
		limit = PartSize
	}
	if p.size+c.Size() > limit { // rows that have changed several times may make room
		p.rows = Net(p.rows)
		if p.size = sizeOf(p.rows); p.size+c.Size() > limit/2 {
			if err := p.Flush(); err != nil {
				return err
			}
		}
	}
	p.rows, p.size = append(p.rows, c), p.size+c.Size()
	return nil
}

// Flush emits the last part, unless it changes nothing.
func (p *Parts) Flush() error {
	rows := Net(p.rows)
	if p.rows, p.size = nil, 0; len(rows) == 0 {
		return nil
	}
	return p.Emit(rows)
}

func sizeOf(rows []Change) (size int) {
	for _, c := range rows {
		size += c.Size()
	}
	return size
}
