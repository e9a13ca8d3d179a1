package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const notesSource = `DIALECT 2;
CREATE TABLE note (id INTEGER PRIMARY KEY, body TEXT NOT NULL);
CREATE ACTION put(:id INTEGER) PUBLIC AS BEGIN INSERT INTO note VALUES (:id, 'note ' || :id); END;`

// proofs measures short proofs in a ledger with so many blocks, rows and members: go run ./bench proofs 100000.
func proofs(b *bench) {
	n, ctx := cmp.Or(b.count, 1000), context.Background()
	verifier := buildProgram(b, "bench/verifier")
	owner := must(keys.New(nil))
	r := must(repo.Init(b.fresh(), owner, repo.Options{Sealer: owner}))
	defer r.Close()
	direct := func(producer, author crypto.Signer, c dd.Change) {
		d, now := r.Ledger().DD(), time.Now().UnixMilli()
		head := must(d.Head())
		op := must(dd.Propose(head, c, now, head.Block().ID, nil, author))
		check(r.Ledger().Store().Update(func(b objectstore.Batch) error {
			_, err := d.Append(b, now, []dd.SignedOperation{op}, nil, producer)
			return err
		}))
	}
	put := func(id int) repo.Call {
		return repo.Call{Contract: "notes", Action: "put", Args: map[string]any{"id": int64(id)}}
	}

	began := time.Now()
	must(r.Deploy(ctx, owner, "", "notes", notesSource))
	check(aergofs.Start(ctx, r, owner, ""))
	w := r.Files().NewWriter()
	file := aergofs.File{Path: "/terms.txt", Info: must(w.Write(strings.NewReader("the terms")))}
	check(w.Flush())
	must(r.Call(ctx, owner, *must(aergofs.Put(r, "", file, aergofs.File{}))))
	caller := must(keys.New(nil))
	direct(owner, owner, dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(caller)})
	old := must(r.Call(ctx, caller, put(0)))
	enrolMany(r, owner, n)
	// The dearest case: the old call must be judged by an old state of the directory.
	direct(owner, caller, dd.SetKeys{Account: keys.Account(caller), Descriptor: descriptorOf(must(keys.New(nil))).Bytes()})
	for i := range n {
		must(r.Call(ctx, owner, put(2*i+2)))
	}
	figure(fmt.Sprintf("building %d blocks, rows and members", n), time.Since(began).Round(time.Second), fmt.Sprintf("%d directory blocks", must(r.Ledger().DD().Head()).Block().Number))

	measure := func(what string, prove func() ([]byte, error)) {
		var data []byte
		making := repeat(5, func() { data = must(prove()) })
		verifying, peak := verifyApart(verifier, data)
		figure(what, fmt.Sprintf("%d bytes", len(data)), fmt.Sprintf("made in %v, verified in %v and %.1f MB", making.Round(10*time.Microsecond), verifying.Round(10*time.Microsecond), float64(peak)/1e6))
	}
	row := func(contract, table string, key any) func() ([]byte, error) {
		return func() ([]byte, error) { return r.ProveRow(ctx, owner, "main", contract, table, []any{key}) }
	}
	present := row("notes", "note", int64(n&^1))
	measure("a row", present)
	measure("an absent row", row("notes", "note", int64(n|1)))
	measure("a file", row(ledger.FilesContract, ledger.FilesTable, file.Path))
	measure("the first call, whose signer has new keys", func() ([]byte, error) { return r.ProveTransaction(ctx, owner, old.Transaction.String()) })

	next := must(keys.New(nil))
	direct(owner, owner, dd.SetProducer{Account: keys.Account(next)})
	direct(next, owner, dd.SetVisibility{Public: true})
	must(r.Call(ctx, owner, put(-1)))
	measure("a row, after the directory's producer has handed over", present)
	direct(owner, owner, dd.SetProducer{Account: keys.Account(owner)})
	direct(owner, owner, dd.SetVisibility{})
	must(r.Call(ctx, owner, put(-2)))
	measure("a row, after a takeover as well", present)
}

// verifyApart verifies a proof in new processes, and returns the median time and the peak memory in bytes.
func verifyApart(verifier string, proof []byte) (_ time.Duration, peak int64) {
	times := make([]time.Duration, 5)
	for i := range times {
		cmd := exec.Command(verifier)
		cmd.Stdin, cmd.Stderr = bytes.NewReader(proof), os.Stderr
		var kib int64
		must(fmt.Sscan(string(must(cmd.Output())), &times[i], &kib))
		peak = max(peak, kib<<10)
	}
	return median(times), peak
}
