package rowset

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
)

// Runs sorts more changes than fit the memory. It keeps batches of them in a temporary file, each in key order, and merges them in the
// end. The zero value is empty. Discard it after use.
type Runs struct {
	spool *spool
	runs  [][]segment // the oldest first
}

// A segment has consecutive changes of a run.
type segment struct {
	extent
	first, last []byte // keys
}

// segmentSize is the length from which a segment takes no more changes. Net holds one segment of each run in memory.
const segmentSize = 64 << 10

// Len returns the number of batches.
func (r *Runs) Len() int { return len(r.runs) }

// Add writes a batch that is later than all others. Its keys must be different, and ascend.
func (r *Runs) Add(size int, changeAt func(i int) Change) (err error) {
	if r.spool == nil {
		if r.spool, err = newSpool(); err != nil {
			return err
		}
	}

	var run []segment
	var data []byte
	first := 0
	for i := range size {
		data = appendChange(data, changeAt(i))
		if len(data) < segmentSize && i+1 < size {
			continue
		}
		written, err := r.spool.append(data)
		if err != nil {
			return err
		}
		run = append(run, segment{written, bytes.Clone(changeAt(first).Key), bytes.Clone(changeAt(i).Key)})
		data, first = data[:0], i+1
	}
	r.runs = append(r.runs, run)
	return nil
}

// Find returns the latest change of a row.
func (r *Runs) Find(key []byte) (latest Change, found bool, err error) {
	for _, run := range slices.Backward(r.runs) {
		i, _ := slices.BinarySearchFunc(run, key, func(s segment, key []byte) int { return bytes.Compare(s.last, key) })
		if i == len(run) || bytes.Compare(run[i].first, key) > 0 {
			continue
		}
		for c := (runCursor{segments: run[i : i+1]}); !c.atEnd(); {
			if err := c.advance(); err != nil {
				return Change{}, false, err
			}
			if bytes.Equal(c.Key, key) {
				return c.Change, true, nil
			}
		}
	}
	return Change{}, false, nil
}

// ErrGap means that a change of a row does not begin with the value that the previous one has left.
var ErrGap = errors.New("a row was changed from another value than it had")

// Net calls fn for each row that differs in the end, in key order, with its first and its last value.
func (r *Runs) Net(fn func(Change) error) error {
	var cursors cursorQueue
	for age, run := range r.runs {
		if err := cursors.push(&runCursor{age: age, segments: run}); err != nil {
			return err
		}
	}

	for len(cursors) > 0 {
		row, err := cursors.pop()
		if err != nil {
			return err
		}
		for len(cursors) > 0 && bytes.Equal(cursors.next().Key, row.Key) {
			later, err := cursors.pop()
			if err != nil {
				return err
			}
			if !bytes.Equal(later.Old, row.New) {
				return ErrGap
			}
			row.New = later.New
		}

		if bytes.Equal(row.Old, row.New) {
			continue
		}
		if err := fn(row); err != nil {
			return err
		}
	}
	return nil
}

// Discard deletes the file, and leaves the runs empty.
func (r *Runs) Discard() {
	if r.spool != nil {
		_ = r.spool.file.Close() // nothing reads the file again
	}
	*r = Runs{}
}

// A runCursor reads a run.
type runCursor struct {
	Change             // the present one
	age      int       // the position of the run
	data     []byte    // the rest of the present segment
	segments []segment // the later ones
}

func (c *runCursor) atEnd() bool { return len(c.data) == 0 && len(c.segments) == 0 }

func (c *runCursor) advance() (err error) {
	if len(c.data) == 0 {
		if c.data, err = c.segments[0].read(); err != nil {
			return err
		}
		c.segments = c.segments[1:]
	}
	c.Change, c.data, err = readChange(c.data)
	return err
}

// A cursorQueue has cursors in descending order of their keys, and then of their ages. So the last one has the next change.
type cursorQueue []*runCursor

func (q cursorQueue) next() *runCursor { return q[len(q)-1] }

// push advances a cursor and adds it, unless it is at its end.
func (q *cursorQueue) push(c *runCursor) error {
	if c.atEnd() {
		return nil
	}
	if err := c.advance(); err != nil {
		return err
	}
	at, _ := slices.BinarySearchFunc(*q, c, func(a, b *runCursor) int { return cmp.Or(bytes.Compare(b.Key, a.Key), b.age-a.age) })
	*q = slices.Insert(*q, at, c)
	return nil
}

// pop takes the next change.
func (q *cursorQueue) pop() (Change, error) {
	c := q.next()
	*q = (*q)[:len(*q)-1]
	change := c.Change
	return change, q.push(c)
}
