package main

import (
	"context"
	"crypto"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// disk measures the disk space of a ledger, and the time for the first query of an old state.
func disk(b *bench) {
	r, key := b.ledger()
	l := &diskLedger{r, key}
	defer func() { _ = l.Close() }()
	l.reopen()
	figure("empty ledger", fmt.Sprintf("%d KB", used(r.Dir())>>10), "")
	l.singleBlocks()
	l.oldState("a row at block 12,000", "main#12000", "SELECT balance FROM money.account WHERE id = 7")
	l.oldState(fmt.Sprintf("query %d blocks back", diskSingle-1), fmt.Sprint("main~", diskSingle-1), "SELECT sum(balance) FROM money.account WHERE id < 10")
	l.fullBlocks(b)
}

// diskLedger is a ledger with accounts. Closing it writes all that it holds in memory.
type diskLedger struct {
	*repo.Repository
	key crypto.Signer
}

const (
	diskRows   = 10_000 // accounts
	diskSingle = 24_000 // transfers, each in a block of its own
	diskMany   = 50_000 // transfers in blocks of 1000
)

func (l *diskLedger) reopen() {
	check(l.Close())
	l.Repository = must(repo.Open(l.Dir(), repo.Options{}))
}

// stored is the size of the ledger without its working trees.
func (l *diskLedger) stored() int64 { return used(filepath.Join(l.Dir(), ".aergo", "db")) }

func (l *diskLedger) singleBlocks() {
	ctx := context.Background()
	must(l.Deploy(ctx, l.key, "", "money", transferSource))
	must(l.Call(ctx, l.key, repo.Call{Contract: "money", Action: "fill", Args: map[string]any{"from": int64(0), "n": int64(diskRows), "balance": int64(1_000_000)}}))
	l.reopen()
	before := l.stored()
	singleTransfers(ctx, l.Repository, l.key, diskRows, diskSingle)
	l.reopen()
	figure("a block of one transfer", fmt.Sprintf("%d bytes", (l.stored()-before)/diskSingle), fmt.Sprintf("%d blocks", diskSingle))
}

// oldState runs a query twice at a revision, in a ledger that has just been opened.
func (l *diskLedger) oldState(what, revision, query string) {
	l.reopen()
	var took [2]time.Duration
	for i := range took {
		began := time.Now()
		rows := must(l.Query(context.Background(), revision, query))
		for rows.Next() {
		}
		took[i] = time.Since(began)
		check(rows.Err())
		check(rows.Close())
	}
	figure(what, took[0].Round(time.Millisecond), fmt.Sprintf("then %v", took[1].Round(time.Millisecond)))
}

func (l *diskLedger) fullBlocks(b *bench) {
	ctx, before := context.Background(), l.stored()
	loadTransfers(l.Repository, l.key, "", diskRows, diskMany)
	killed := b.fresh() // a copy of the files of an open ledger has the same state as after a kill
	check(os.CopyFS(killed, os.DirFS(l.Dir())))
	l.reopen()
	grown := l.stored() - before
	g := must(l.Collect(ctx, false, false))
	l.reopen()
	figure("a transfer in a block of 1000", fmt.Sprintf("%d bytes", (l.stored()-before)/diskMany), fmt.Sprintf("%d bytes before gc, which removed %d states; %d KB in all", grown/diskMany, g.States.States, l.stored()>>10))
	took := costOf(1, func() { must(l.Verify(ctx, audit.Options{})) })
	figure(fmt.Sprintf("verify %d transfers in %d blocks", diskMany+diskSingle, diskMany/1000+diskSingle), took.wall.Round(time.Millisecond), fmt.Sprintf("%v of CPU", took.cpu.Round(time.Millisecond)))
	took = costOf(1, func() {
		left := must(repo.Open(killed, repo.Options{}))
		_, _, err := left.RestoreHead("main") // a copied folder signs nothing before that
		check(err)
		must(left.Call(ctx, l.key, randomTransfer(diskRows)))
		check(left.Close())
	})
	figure(fmt.Sprintf("killed after %d transfers, opened and called", diskMany), took.wall.Round(time.Millisecond), fmt.Sprintf("%v of CPU", took.cpu.Round(time.Millisecond)))
}
