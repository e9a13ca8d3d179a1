package rowset

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
)

// Log has the changes of an open transaction in the order of their time. It is a value: With leaves it as it is, so a copy is a savepoint. Logs that
// come from one another share memory, and only one goroutine may extend them. The zero value is empty.
type Log struct {
	last *chunk
	end  int // in last.data
}

type chunk struct {
	before Log
	data   []byte
}

// chunkSize is the length from which a chunk takes no more changes.
const chunkSize = 256 << 10

// With returns the log with one more change.
func (l Log) With(c Change) Log {
	if l.last == nil || l.end < len(l.last.data) || l.end >= chunkSize {
		l.last = &chunk{before: l}
	}
	l.last.data = appendChange(l.last.data, c)
	return Log{l.last, len(l.last.data)}
}

// Since returns the changes that the log has after an earlier one. ok is false if it does not come from that log.
func (l Log) Since(earlier Log) (changes iter.Seq[Change], ok bool) {
	var parts [][]byte
	for ; l.last != earlier.last && l.last != nil; l = l.last.before {
		parts = append(parts, l.last.data[:l.end])
	}
	if l.last != earlier.last || l.end < earlier.end {
		return nil, false
	} else if l.last != nil {
		parts = append(parts, l.last.data[earlier.end:l.end])
	}
	return func(yield func(Change) bool) {
		for _, data := range slices.Backward(parts) {
			for len(data) > 0 {
				var c Change
				if c, data, _ = readChange(data); !yield(c) { // With has written it
					return
				}
			}
		}
	}, true
}

// Net joins changes that are in the order of their time to one for each row that differs in the end. It reuses the slice.
func Net(rows []Change) []Change {
	slices.SortStableFunc(rows, func(a, b Change) int { return bytes.Compare(a.Key, b.Key) })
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
