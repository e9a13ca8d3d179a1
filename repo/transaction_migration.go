package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A migration converts all rows, however many there are. So a merge should run its statements on the target's new rows too, and
// must not require that they change as many rows as before. That is safe as long as the client has seen no stored row, because no
// value in the statements can then be out of date.

// noteWrite records what a write and its result tell about the transaction.
func (t *Transaction) noteWrite(s statement, answer sqlcontract.Answer) {
	returnsRows := len(answer.Columns) > 0
	table, inserts := s.insertedTable()
	records := inserts && sqltext.IsMigrationTable(table)
	t.reads = t.reads || returnsRows
	if !returnsRows && !records {
		return // as for the long statements of a COPY, whose words then need not be read
	}

	plain := inserts && !s.readsRows()
	t.sawRows = t.sawRows || returnsRows && !plain
	t.recordsMigration = t.recordsMigration || records && plain
}

// insertedTable returns the table of a statement that is one INSERT.
func (s statement) insertedTable() (table string, ok bool) {
	const prefix = "INSERT INTO "
	isInsert := len(s.Text) > len(prefix) && aergosql.Fold(s.Text[:len(prefix)]) == aergosql.Fold(prefix)
	if !isInsert || s.Steps != 1 || s.Acts {
		return "", false
	}
	rest := s.Text[len(prefix):]
	for token := range aergosql.Scan(rest) {
		if token.Kind != aergosql.Space {
			return aergosql.NameOf(rest[token.Start:token.End]), true
		}
	}
	return "", false
}

// readsRows reports whether an INSERT may read a stored row. If not, its RETURNING can show only the given values, the defaults
// and the generated keys, which are the same in every replay.
func (s statement) readsRows() bool {
	return slices.ContainsFunc(sqltext.Significant(s.Text), func(word string) bool { return word == "from" || word == "in" || word == "conflict" })
}

// backfills reports whether a part belongs to a migration, and can convert rows that its author never had.
func (t *Transaction) backfills(p part) bool {
	deploys := slices.ContainsFunc(t.parts, func(p part) bool { return p.deploys != nil })
	fitsOneCall := 2*p.gas <= sqlcontract.MaxGas
	return (deploys || t.recordsMigration) && p.blind && fitsOneCall
}
