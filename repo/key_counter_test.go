package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// tableSequence stands for a sequence of PostgreSQL whose position is in a table.
func tableSequence(contract, table string) sqlcontract.Sequence {
	return sqlcontract.Sequence{Name: sqlcontract.SequenceName{Contract: contract, Table: table}, Start: 1, Max: 1<<31 - 1}
}

func (s *story) keyCounter(branch string, of sqlcontract.Sequence) repo.KeyCounter {
	s.Helper()
	counter, err := s.KeyCounter(branch, keys.Account(s.key), of)
	if err != nil {
		s.Fatal(err)
	}
	return counter
}

func (s *story) countsFromStart(branch string, of sqlcontract.Sequence) bool {
	s.Helper()
	first, err := s.keyCounter(branch, of).CountsFromStart()
	if err != nil {
		s.Fatal(err)
	}
	return first
}

// takeKey takes a key and saves the counter, as a statement with nextval does.
func (s *story) takeKey(branch string, of sqlcontract.Sequence) int64 {
	s.Helper()
	counter := s.keyCounter(branch, of)
	key, err := counter.Next()
	if err != nil {
		s.Fatal(err)
	}
	if err := counter.Save(); err != nil {
		s.Fatal(err)
	}
	return key
}

func TestBranchesAndClonesHaveRangesOfATablesSequence(t *testing.T) {
	t.Parallel()
	s, sequence := billingOffice(t), tableSequence("app", "ticket")
	s.branch("dev")
	clone, _ := s.outpost("bob")
	if !s.countsFromStart("main", sequence) || s.countsFromStart("dev", sequence) || clone.countsFromStart("main", sequence) {
		t.Error("main on its producer must be the only one that counts in the table")
	}

	onDev, inClone := s.takeKey("dev", sequence), clone.takeKey("main", sequence)
	if onDev == inClone || min(onDev, inClone) < 1<<30 {
		t.Errorf("the branch has drawn %d, and the clone %d", onDev, inClone)
	}
	for want := onDev + 1; want < onDev+100; want++ {
		if got := s.takeKey("dev", sequence); got != want {
			t.Fatalf("the branch has drawn %d, not %d", got, want)
		}
	}

	s.deploy("dev", "app", billing+"CREATE TABLE more (id INTEGER PRIMARY KEY);")
	s.reopen(func(string) {})
	if got := s.takeKey("dev", sequence); got < onDev+100 || got > onDev+200 {
		t.Errorf("after a deploy and a restart, the branch goes on with %d; it began with %d", got, onDev)
	}
}

func TestValidatorsOfMainCountInATablesSequence(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		owner, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		sequence := tableSequence("shop", "item")
		if !machines["bolt"].countsFromStart("main", sequence) {
			t.Error("a validator has a range")
		}
		if owner.countsFromStart("main", sequence) {
			t.Error("a replica that is no validator counts in the table")
		}
	})
}

// TestAMovedCounterOnlyRises: it keeps its range over a restart, and jumps over keys that others have taken there.
func TestAMovedCounterOnlyRises(t *testing.T) {
	t.Parallel()
	s := billingOffice(t)
	contract, _, err := s.Ledger().Contract("main", "app")
	if err != nil {
		t.Fatal(err)
	}
	tickets, _ := sqlcontract.SequenceOf(contract, contract.Table("ticket"), 0)
	const merged = 5_000_000_000_001
	if _, ok, err := s.keyCounter("main", tickets).MovePast(merged); ok || err != nil {
		t.Fatalf("the counter has moved past a key that no row has: %v", err)
	}

	s.typed("", "INSERT INTO app.ticket VALUES (?)", int64(merged))
	next, ok, err := s.keyCounter("main", tickets).MovePast(merged)
	if err != nil || !ok || next < merged+1_000_000 {
		t.Fatalf("the counter has moved to %d: %v, %v", next, ok, err)
	}
	if got := s.takeKey("main", tickets); got != next {
		t.Errorf("the next key is %d, not %d", got, next)
	}

	s.reopen(func(string) {})
	if got := s.takeKey("main", tickets); got != next+1 {
		t.Errorf("after a restart the next key is %d, not %d", got, next+1)
	}
	s.typed("", "INSERT INTO app.ticket VALUES (?)", next+5)
	if got := s.takeKey("main", tickets); got < next+1_000_000 {
		t.Errorf("the next key is %d, although somebody else counts from %d", got, next+5)
	}
	s.verify()
}
