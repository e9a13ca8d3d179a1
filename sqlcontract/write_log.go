package sqlcontract

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/claims"
)

// A change list has only the net change under each key. The write log also tells which rows have changed their keys, and what triggers and
// foreign-key actions have written. It decides no result, and no block stores it.

// RowWrite is one insertion, update or deletion by a call.
type RowWrite struct {
	OldKey, Old []byte // nil for an insertion
	NewKey, New []byte // nil for a deletion

	// Depth is 0 for a write of a statement itself, and higher for one of a trigger or a foreign-key action. If an ad-hoc statement
	// writes only through triggers, as on a view, their writes count as its own.
	Depth int
}

// Moves tells whether the write changes the key of a row.
func (w RowWrite) Moves() bool {
	return w.OldKey != nil && w.NewKey != nil && !bytes.Equal(w.OldKey, w.NewKey)
}

// LogWrites makes the session keep the writes of the following calls, for Writes and LastWrites.
func (s *Session) LogWrites() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logsWrites = true
}

// Writes returns the writes of transaction i of this block in their order. The result is nil if all of them are direct and none changes a
// key, because Changes then tells the same.
func (s *Session) Writes(i int) []RowWrite {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.done[i].writes
}

// LastWrites is Writes for the transaction that has run last, also if RunIf has declined it.
func (s *Session) LastWrites() []RowWrite {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastWrites
}

// writeLog has the writes of the running call.
type writeLog struct {
	isOn      bool
	isBounded bool // it turns itself off when the call gets large, as a workspace needs
	writes    []RowWrite
}

// informative returns the writes, or nil if the change list tells the same.
func (l *writeLog) informative() []RowWrite {
	if slices.ContainsFunc(l.writes, func(w RowWrite) bool { return w.Depth > 0 || w.Moves() }) {
		return l.writes
	}
	return nil
}

// endStatement gives depth 0 to the outermost of the writes from a position on.
func (l *writeLog) endStatement(first int) {
	writes := l.writes[first:]
	if len(writes) == 0 {
		return
	}
	outermost := slices.MinFunc(writes, func(a, b RowWrite) int { return a.Depth - b.Depth }).Depth
	for i := range writes {
		writes[i].Depth -= outermost
	}
}

// logWrite logs a write that the capture has just recorded. It shares the capture's bytes where it can.
func (c *capture) logWrite(w RowWrite) {
	if !c.log.isOn || c.mismatch != "" {
		return
	}
	isLarge := len(c.log.writes) == claims.MaxWrites || c.size > spillSize
	if c.log.isBounded && isLarge {
		c.log.isOn = false
		return
	}

	if w.OldKey != nil {
		row := c.rows[c.find(w.OldKey)]
		w.OldKey = row.Key
		if bytes.Equal(w.Old, row.Old) {
			w.Old = row.Old
		} else {
			w.Old = c.bytes.Keep(w.Old)
		}
	}
	if w.NewKey != nil {
		row := c.rows[c.find(w.NewKey)]
		w.NewKey, w.New = row.Key, row.New
	}
	c.log.writes = append(c.log.writes, w)
}
