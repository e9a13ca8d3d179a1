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
	table, plain := s.plainInsert()
	t.reads = t.reads || returnsRows
	t.sawRows = t.sawRows || returnsRows && !plain
	t.recordsMigration = t.recordsMigration || plain && sqltext.IsMigrationTable(table)
}

// plainInsert returns the table of an INSERT that reads no stored row. Its RETURNING can show only the given values, the defaults
// and the generated keys, which are the same in every replay.
func (s statement) plainInsert() (table string, ok bool) {
	const prefix = "INSERT INTO "
	isInsert := len(s.Text) > len(prefix) && aergosql.Fold(s.Text[:len(prefix)]) == aergosql.Fold(prefix)
	if !isInsert || s.Steps != 1 || s.Acts {
		return "", false
	}
	words := sqltext.Significant(s.Text)
	readsRows := slices.ContainsFunc(words, func(word string) bool { return word == "from" || word == "in" || word == "conflict" })
	if readsRows {
		return "", false
	}
	return aergosql.NameOf(words[2]), true
}

// backfills reports whether a part belongs to a migration, and can convert rows that its author never had.
func (t *Transaction) backfills(p part) bool {
	deploys := slices.ContainsFunc(t.parts, func(p part) bool { return p.deploys != nil })
	fitsOneCall := 2*p.gas <= sqlcontract.MaxGas
	return t.engine > 1 && (deploys || t.recordsMigration) && p.blind && fitsOneCall
}
