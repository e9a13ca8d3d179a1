package main

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A replica is a clone of the ledger. It fetches without a key, so that reading names nobody.
type replica struct {
	*repo.Repository
	server sync.Address // zero for a folder
}

func openFolderOrServer(ctx context.Context, location string) (*replica, error) {
	if strings.Contains(location, "://") {
		return cloneServer(ctx, location)
	}
	r, err := repo.Open(location, repo.Options{})
	if err != nil {
		return nil, err
	}
	return &replica{Repository: r}, nil
}

func cloneServer(ctx context.Context, address string) (*replica, error) {
	server, err := sync.ParseAddress(address)
	if err != nil {
		return nil, err
	}
	if server.Ledger == (objectstore.Hash{}) {
		return nil, errors.New("the address must end in # and the id of the ledger")
	}

	client := &sync.Client{Address: server}
	defer client.Close()
	r, fetched, err := repo.CloneInMemory(ctx, server.Ledger, client, repo.FetchOptions{}, repo.Options{})
	if err != nil {
		return nil, fmt.Errorf("cloning the ledger, which must be public: %w", err)
	}
	if err := fetched.Err(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return &replica{Repository: r, server: server}, nil
}

// reload fetches the new blocks, and reads a poll from them.
func (r *replica) reload(ctx context.Context, id string) (*poll, error) {
	client := &sync.Client{Address: r.server}
	defer client.Close()
	fetched, err := r.Fetch(ctx, client, repo.FetchOptions{})
	if err != nil {
		return nil, err
	}
	if err := fetched.Err(); err != nil {
		return nil, err
	}
	return r.load(ctx, id)
}

type arguments = map[string]any

// send calls an action of the contract once for each set of arguments. It fails unless the server has accepted every call.
func (r *replica) send(ctx context.Context, key crypto.Signer, action string, calls ...arguments) error {
	var requests [][]byte
	for _, args := range calls {
		signed, err := r.Ask(ctx, key, repo.Call{Branch: "main", Contract: "voting", Action: action, Args: args}, "")
		if err != nil {
			return err
		}
		data, err := signed.Request.Bytes()
		if err != nil {
			return err
		}
		requests = append(requests, data)
	}

	client := &sync.Client{Address: r.server, Key: key}
	defer client.Close()
	return client.Push(ctx, requests, func(v sync.Verdict) error {
		if v.Err == nil && v.Word != sync.Included {
			return errors.New("the call is not in a block yet; run this command again")
		}
		return v.Err
	})
}
