package aergo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/ledger"
)

// One file serves many ledgers, so it has migrations that a certain ledger never needs: a new ledger needs none, and an
// older one only that of its version. The engine would run such a migration when a later deploy reaches its number.

// findStale sets f.stale to the numbers of the migrations that the contract had by the version which they name.
func (f *contractFile) findStale(l *ledger.Ledger, branch string) error {
	written := statement.Migrations(f.source)
	highest := 0
	for _, m := range written {
		highest = max(highest, m.From)
	}

	for version := 1; version <= min(highest, int(f.replaces)); version++ {
		earlier, _, err := l.Contract(branch, fmt.Sprintf("%s@%d", f.name, version))
		if err != nil {
			return err
		}
		for _, known := range statement.Migrations(earlier.Source) {
			isSame := func(m statement.Migration) bool { return m.From == known.From && m.HasStatementsOf(known) }
			if known.From >= version && slices.ContainsFunc(written, isSame) {
				f.stale = append(f.stale, int64(known.From))
			}
		}
	}
	return nil
}

// withoutStale returns a version of the file's contract without these migrations.
func (f *contractFile) withoutStale(source string) string {
	return sqltext.WithoutMigrationsFrom(source, f.stale...)
}
