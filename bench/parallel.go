package main

import (
	"context"
	"crypto"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const busySource = transferSource + `
CREATE ACTION audit(:n INTEGER) PUBLIC AS
BEGIN
  UPDATE account SET balance = balance + (SELECT count(*) FROM account a, account b WHERE a.id < :n AND a.balance + b.balance > 0) WHERE id = 0;
END;
`

const busyAccounts = 3000

var busyContracts = []string{"north", "south"}

// parallel measures calls to two unrelated contracts.
func parallel(b *bench) {
	shortBesideLong(b)
	verifyOnTwoCores(b, "transfers in blocks of 100", 8000, 100, func() repo.Call { return randomTransfer(busyAccounts) })
	verifyOnTwoCores(b, "long calls in blocks of 10", 60, 10, func() repo.Call { return auditCall(30) })
	verifyOnTwoCores(b, "long calls, a block each", 60, 1, func() repo.Call { return auditCall(30) })
}

// auditCall reads all accounts n times.
func auditCall(n int64) repo.Call {
	return repo.Call{Contract: "south", Action: "audit", GasLimit: sqlcontract.MaxGas, Args: map[string]any{"n": n}}
}

func (b *bench) busyLedger() (*repo.Repository, crypto.Signer) {
	ctx := context.Background()
	r, key := b.ledger()
	for _, name := range busyContracts {
		must(r.Deploy(ctx, key, "", name, busySource))
		must(r.Call(ctx, key, repo.Call{Contract: name, Action: "fill", Args: map[string]any{"from": int64(0), "n": int64(busyAccounts), "balance": int64(1_000_000)}}))
	}
	return r, key
}

// shortBesideLong makes transfers in one contract while a call of some seconds runs in the other.
func shortBesideLong(b *bench) {
	ctx := context.Background()
	r, key := b.busyLedger()
	defer r.Close()
	var long, short []time.Duration
	running, end := context.WithCancel(ctx)
	defer end()
	sideBySide(2, func(i int) {
		if i == 0 {
			defer end()
			timed(&long, func() { must(r.Call(ctx, key, auditCall(busyAccounts))) })
			return
		}
		for ; len(short) == 0 || running.Err() == nil; time.Sleep(2 * time.Millisecond) {
			c := randomTransfer(busyAccounts)
			c.Contract = "north"
			timed(&short, func() { must(r.Call(ctx, key, c)) })
		}
	})
	slices.Sort(short)
	figure("transfer beside a long call to another contract, p99", short[len(short)*99/100].Round(10*time.Microsecond),
		fmt.Sprintf("longest of %d: %v; the long call: %v", len(short), slices.Max(short).Round(10*time.Microsecond), long[0].Round(time.Millisecond)))
}

// verifyOnTwoCores compares the full verification of n calls, which alternate between the contracts, on two cores and on one.
func verifyOnTwoCores(b *bench, what string, n, block int, next func() repo.Call) {
	r, key := b.busyLedger()
	defer r.Close()
	write(r, key, "", block, func(call func(repo.Call)) {
		for i := range n {
			c := next()
			c.Contract = busyContracts[i%len(busyContracts)]
			call(c)
		}
	})
	verify := func(all *[]time.Duration, cores int) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(cores))
		timed(all, func() { must(r.Verify(context.Background(), audit.Options{Full: true})) })
	}
	var one, two []time.Duration
	for range 3 {
		verify(&one, 1)
		verify(&two, 2)
	}
	figure("verify --full on two cores, "+what, median(two).Round(time.Millisecond), fmt.Sprintf("%.2f times as fast as on one", median(one).Seconds()/median(two).Seconds()))
}
