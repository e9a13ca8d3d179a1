package sqlcontract

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
)

// engineSQLite is the source id of SQLite 3.54.1, which has made all blocks of engine 1. Their gas counts the steps of its query plans.
const engineSQLite = "2026-10-16 14:45:20 555e07ef33f69a0957d24d8e555b702464a131d6f1607f4c3c1e4551e8e6ca76"

// CheckSQLite fails with AG0940 if this program was built with another SQLite than that of engine 1. Such a program cannot recompute
// the gas of that engine's blocks. The error says nothing about any ledger or peer.
func CheckSQLite() error {
	if sqlite.Source == engineSQLite {
		return nil
	}
	return fault.Mark(fmt.Errorf("this program was built with another SQLite (%.32s) than that of engine 1 (%.32s), so it computes other gas", sqlite.Source, engineSQLite),
		fault.WrongSQLite, "Check the block with release 1.3 of aergo, which has that SQLite.")
}

// DependsOnSQLite reports whether the transactions so far have used a plain database whose results can differ between builds of SQLite. A
// block does not say which SQLite has made it, so other results for these transactions prove nothing against it.
func (s *Session) DependsOnSQLite() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.varying
}

// noteVarying notes that the session uses a plain database, unless schema is nil. A SQLite other than that of the releases may differ in
// any schema.
func (s *Session) noteVarying(schema *plaindb.Schema) {
	if schema != nil && !s.varying {
		s.varying = schema.Varies() || sqlite.Source != engineSQLite
	}
}

// gasMargin is how many times its recorded gas a transaction may use after TrustGas.
const gasMargin = 16

// startReserve is mostStart in whole units. The deploy of a function holds that much until the function has started, and its receipt
// has only what the start has used.
const startReserve = mostStart/gasUnit + 1

// TrustGas makes the session take the gas of transactions from the receipts of an existing block, and so their fees and whether
// they run out of gas. All other results are computed. It lets a program for which CheckSQLite fails compare those results. Call it
// before the first transaction, and never for a new block. It has no effect on engine 2.
func (s *Session) TrustGas(receipts []Receipt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trusted = make(map[objectstore.Hash]Receipt, len(receipts))
	for _, r := range receipts {
		s.trusted[r.Transaction] = r
	}
}

// meterOf returns the meter for a run of a transaction.
func (s *Session) meterOf(tx VerifiedTransaction) meter {
	recorded := s.trusted[tx.id]
	if recorded.Gas == 0 || !s.block.hashesWork() { // the gas is not trusted, or a merge did not run the transaction
		return s.block.newMeter(tx.header.GasLimit)
	}
	gas := min(recorded.Gas, tx.header.GasLimit)
	m := newMeter(gas*gasMargin + startReserve)
	if recorded.Code == fault.OutOfGas {
		m, gas = newMeter(0), tx.header.GasLimit
	}
	m.trusted = gas
	return m
}
