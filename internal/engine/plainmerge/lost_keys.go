package plainmerge

import "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"

// If a row of theirs becomes one row with one of ours, it loses its key. A column without a foreign key cannot follow it. So the merge stops
// if they have written that key anywhere else, unless the cell may equal it by chance.

const (
	leastRareNumber = 1_000_000 // the ranges of AUTOINCREMENT are above it
	leastRareLength = 12        // of a text or a blob; random keys are longer
)

// A lostKey says what has become of a row of theirs that is joined with one of ours.
type lostKey struct {
	table *table
	now   any
}

// noteLostKey notes the key that the row of theirs in an entry no longer has.
func (m *merger) noteLostKey(t *table, e *entry) {
	was, now := e.rows[theirs][0], e.rows[ours][0]
	if len(t.Key) == 1 && isRare(was) && !sameCell(was, now) {
		m.lost[fingerprint([]any{was})] = lostKey{t, now}
	}
}

func isRare(key any) bool {
	switch key := key.(type) {
	case int64:
		return key >= leastRareNumber
	case string:
		return len(key) >= leastRareLength
	case []byte:
		return len(key) >= leastRareLength
	}
	return false
}

// checkLostKeys notes a problem if a merged row has a lost key. A table that counts in the same range has such numbers of its own.
func (m *merger) checkLostKeys(t *table, e *entry, merged row) {
	if len(m.lost) == 0 || t.Derived || t.IsOfSQLite() || e.rows[theirs] == nil {
		return
	}
	for i := range t.width() {
		lost, isLost := m.lost[fingerprint(merged[i:i+1])]
		if isLost && i != t.numberSlot() && !t.isReference(i) {
			m.addProblem("%s.%s has the key %s of a row of %s, which is equal to the row %s and becomes that; without a foreign key the column cannot follow",
				t.Name, t.slots[i].Name, sqlvalue.CellText(merged[i]), lost.table.Name, sqlvalue.CellText(lost.now))
		}
	}
}
