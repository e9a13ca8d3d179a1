package server_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/server"
	"github.com/aergo-git/aergo-git/sync"
)

func orExit[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

// A program serves its ledger, and a second one clones it.
func ExampleServe() {
	dir, key := orExit(os.MkdirTemp("", "books")), orExit(keys.New(nil))
	defer os.RemoveAll(dir)
	r := orExit(repo.OpenOrInit(filepath.Join(dir, "shop"), key, repo.Options{}))
	defer r.Close()

	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	clone := func(at server.Addresses) {
		defer stop()
		client := &sync.Client{Address: orExit(sync.ParseAddress(at.Clone)), Key: key}
		defer client.Close()
		replica, fetched, err := repo.Clone(ctx, filepath.Join(dir, "replica"), client.Address.Ledger, client, repo.FetchOptions{}, repo.Options{})
		if err = errors.Join(err, fetched.Err()); err != nil {
			log.Fatal(err)
		}
		defer replica.Close()
		fmt.Println("the same ledger:", replica.Ledger().ID() == r.Ledger().ID())
	}
	err := server.Serve(ctx, r, server.Options{
		Key: key, Listen: "localhost:0", Log: slog.New(slog.DiscardHandler),
		Ready: func(at server.Addresses) { go clone(at) },
	})
	fmt.Println("ended:", err)
	// Output:
	// the same ledger: true
	// ended: <nil>
}
