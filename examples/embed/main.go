// Command embed shows a program in another module that keeps its books in a ledger. It creates a
// ledger, deploys a contract, calls it, makes a branch, merges, verifies everything, proves a
// row and serves the ledger. It imports no internal package.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
)

const counter = `
DIALECT 2;
CREATE TABLE counter (name TEXT PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0));
CREATE ACTION add(:name TEXT, :n INTEGER DEFAULT 1) PUBLIC AS
BEGIN
  INSERT INTO counter VALUES (:name, :n) ON CONFLICT (name) DO UPDATE SET n = n + excluded.n;
END;
`

func main() {
	dir, err := os.MkdirTemp("", "embed")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := run(context.Background(), dir); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, dir string) error {
	key, err := keys.New(nil)
	if err != nil {
		return err
	}
	r, err := repo.OpenOrInit(dir, key, repo.Options{})
	if err != nil {
		return err
	}
	defer r.Close()
	if _, err := r.Deploy(ctx, key, "", "visits", counter); err != nil {
		return err
	}
	add := func(branch string, n int) error {
		_, err := r.Call(ctx, key, repo.Call{Branch: branch, Contract: "visits", Action: "add", Args: map[string]any{"name": "front door", "n": n}})
		return err
	}
	if err := add("", 3); err != nil {
		return err
	}
	if _, err := r.CreateBranch("evening", "main", key, false); err != nil {
		return err
	}
	if err := add("evening", 4); err != nil {
		return err
	}
	if err := add("", 5); err != nil {
		return err
	}
	// A refusal is an error with a stable code.
	err = add("", -100)
	refusal, ok := errors.AsType[*repo.Error](err)
	if !ok || !errors.Is(err, repo.ErrRefused) {
		return fmt.Errorf("a negative count was not refused: %w", err)
	}
	fmt.Printf("refused with %s: %v\n", refusal.Code(), err)

	m, err := r.Merge(ctx, key, "evening", repo.MergeOptions{})
	if err != nil {
		return err
	}
	fmt.Printf("merged: %d included, %d excluded\n", m.Included, m.Excluded)

	rows, err := r.Query(ctx, "", "SELECT name, n FROM visits.counter")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		var n int
		if err := rows.Scan(&name, &n); err != nil {
			return err
		}
		fmt.Printf("row: %s %d\n", name, n)
	}
	if err := rows.Err(); err != nil {
		return err
	}
	report, err := r.Verify(ctx, audit.Options{Full: true})
	if err != nil {
		return err
	}
	fmt.Printf("verified: %d blocks, %d transactions executed again\n", report.Blocks, report.Executed)

	file, err := r.ProveRow(ctx, key, "", "visits", "counter", []any{"front door"})
	if err != nil {
		return err
	}
	id := r.Ledger().ID()
	proven, err := proof.Verify(file, &id)
	if err != nil {
		return err
	}
	fmt.Printf("proven by %d bytes: %v = %v\n", len(file), proven.Columns, proven.Row)

	// Serve runs until its context ends. This example stops as soon as the server is ready.
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	return server.Serve(ctx, r, server.Options{Key: key, Listen: "localhost:0", Ready: func(at server.Addresses) {
		fmt.Println("served at", at.Pages)
		stop()
	}})
}
