package sqlcontract

import (
	"bytes"
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/progress"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/changeset"
)

// A statement of a workspace makes no block, so its changes need not be in memory all at once. Whenever the capture has spillSize bytes of
// them, it moves them to a sorted run in a temporary file. In the end the runs are merged into the transaction's log, which then has the
// same changes in the same order as if they had stayed in memory.

const (
	// spillSize is the size of a run in bytes, see changeSize. A transaction that is larger is signed in parts.
	spillSize = rowset.PartSize
	// bulkRuns is the number of runs from which a statement is bulk work.
	bulkRuns = 3
	// progressRows is the number of changes between two reports of progress.
	progressRows = 4096
)

// spill describes what a capture has moved to a temporary file. The zero value means that all changes stay in memory.
type spill struct {
	runs        *rowset.Runs
	statement   *Query // nil if nothing more may be spilled
	rows, bytes int    // that the runs have
}

// find returns the latest spilled change of a row. A lookup in the file is slow, so a statement that reads rows in this way spills no more
// of them. Most of these statements begin to read with their first row.
func (s *spill) find(key []byte) (latest rowset.Change, found bool, err error) {
	if s.runs == nil {
		return latest, false, nil
	}
	s.statement = nil
	return s.runs.Find(key)
}

// allowSpill lets the capture spill the changes of an ad-hoc statement that is about to run, if it is all that a workspace's step does.
func (r *run) allowSpill(q *Query) {
	step := r.s.open
	if step == nil {
		return
	}
	step.runs.Discard() // of an attempt at a lower tier

	if r.isWholeStep(q) {
		r.s.capture.spill = spill{runs: &step.runs, statement: q}
	}
}

// isWholeStep reports whether an ad-hoc statement is all that the step of a workspace does.
func (r *run) isWholeStep(q *Query) bool {
	return r.s.open.Kind == KindCall && len(r.outer) == 0 && len(r.running.Body) == 1 && r.running.Body[0].Query == q
}

// watchLargeStep is called before the capture records a change. It reports the progress of a workspace's step, and spills its changes. The run
// may be nil.
func (r *run) watchLargeStep() {
	if r == nil || r.s == nil || r.s.open == nil {
		return
	}
	c, step := &r.s.capture, r.s.open
	if c.count%progressRows == 0 {
		progress.Report(step.ctx, c.count)
	}
	if c.spill.statement == nil || c.size-c.spill.bytes < spillSize {
		return
	}

	if insertedSequence(r.contract.contract, c.spill.statement) != nil { // lastInserted needs the rows in the order of their time
		c.spill.statement = nil
		return
	}
	if step.spillError = c.spillRows(); step.spillError != nil {
		c.fit = 1 // this stops the statement
	}
}

// spillRows moves the captured rows to a run.
func (c *capture) spillRows() error {
	rows := c.net()
	if err := addRun(c.spill.runs, rows); err != nil {
		return err
	}
	if c.spill.runs.Len() >= bulkRuns {
		gcpace.Bulk()
	}

	c.most += c.size - c.spill.bytes // the limit is for the memory
	c.spill.rows += len(rows)
	c.spill.bytes = c.size
	clear(rows)
	c.rows, c.index = rows[:0], changeset.Index{}
	return nil
}

func addRun(runs *rowset.Runs, rows []RowChange) error {
	return runs.Add(len(rows), func(i int) rowset.Change { return rowset.Change(rows[i]) })
}

// stepLog adds the net changes of a step to the log of its effect.
type stepLog struct {
	*Effect
	db     *database // of the step's contract
	prefix []byte    // of the table that the last change has written; nil at first
}

// addAll adds the spilled changes and the later rows. If the rows are its own, it frees them while the log grows.
func (l *stepLog) addAll(spilled *rowset.Runs, rows []RowChange, ownsRows bool) error {
	if spilled.Len() > 0 {
		if err := addRun(spilled, rows); err != nil {
			return err
		}
		clear(rows)
		l.Receipt.Changed = 0
		return spilled.Net(func(c rowset.Change) error {
			l.Receipt.Changed++
			return l.add(c)
		})
	}

	for i, row := range rows {
		if ownsRows {
			rows[i] = RowChange{}
		}
		if err := l.add(rowset.Change(row)); err != nil {
			return err
		}
	}
	return nil
}

func (l *stepLog) add(c rowset.Change) error {
	if l.prefix == nil || !bytes.HasPrefix(c.Key, l.prefix) {
		if table := l.db.layoutOf(c.Key); table != nil {
			l.prefix = table.Prefix
			l.NoRows = cmp.Or(l.NoRows, RefusesRowChanges(l.db.contract, table.Table))
		}
	}
	l.Size += c.Size()
	l.Log = l.Log.With(c)
	return l.Log.Spill()
}
