// Package oldledger makes empty ledgers as earlier releases made them, for the tests of stored ledgers. The program itself gives every
// new ledger the newest engine.
package oldledger

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Init is repo.Init for a ledger that has the given engine, and is not the team's. With engine 1 it takes no write.
func Init(dir string, key crypto.Signer, engine uint64, o repo.Options) (*repo.Repository, error) {
	g, err := genesis(key, engine, o)
	if err != nil {
		return nil, err
	}

	path := filepath.Join(dir, ".aergo", "db")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	store, err := objectstore.Open(path, objectstore.Options{NodeHash: prolly.NodeHash, Whole: sqlcontract.Whole})
	if err != nil {
		return nil, err
	}
	err = store.Update(func(b objectstore.Batch) error { return write(store, b, key, g) })
	if err := errors.Join(err, store.Close()); err != nil {
		return nil, err
	}
	return repo.Open(dir, o)
}

func genesis(key crypto.Signer, engine uint64, o repo.Options) (dd.Genesis, error) {
	public, err := keys.PublicKey(key)
	if err != nil {
		return dd.Genesis{}, err
	}
	owner, err := sign.KeyDescriptor(public)
	if err != nil {
		return dd.Genesis{}, err
	}
	now := time.Now
	if o.Now != nil {
		now = o.Now
	}

	g := dd.Genesis{
		Version: 1, Owner: owner.Bytes(), Threshold: max(o.Threshold, 1), Producer: keys.Account(key),
		Engine: engine, StateFormat: prolly.StateFormat, Created: now().UnixMilli(),
	}
	_, err = io.ReadFull(cmp.Or(o.Random, rand.Reader), g.Salt[:])
	return g, err
}

// write adds the directory, the branch main and its first block to a batch.
func write(store *objectstore.DB, batch objectstore.Batch, key crypto.Signer, g dd.Genesis) error {
	state, err := dd.Create(batch, g, key)
	if err != nil {
		return err
	}
	descriptor, err := branch.Descriptor{Version: 1, Ledger: state.Ledger(), Creator: g.Producer, Salt: g.Salt}.Encode()
	if err != nil {
		return err
	}
	main := branch.Record{Name: branch.Main, Creator: g.Producer, Salt: g.Salt, Created: g.Created}
	if main.ID, err = batch.Put(objectstore.KindBranch, descriptor); err != nil {
		return err
	}

	h := branch.Header{
		Version: 1, Ledger: state.Ledger(), Branch: main.ID, Time: g.Created, Engine: g.Engine, State: prolly.FormatOf(g.Engine).EmptyRoot(),
		Transactions: branch.EmptyList(), Receipts: branch.EmptyList(), Changes: branch.EmptyList(),
		Directory: state.Block().ID, Producer: g.Producer,
	}
	if err := new(branch.Lineage).Commit(&h, nil, branch.Header{}); err != nil {
		return err
	}
	seal := func(b branch.Block) ([]byte, error) { return branch.SignBlock(b, nil, key) }
	first, err := ledger.New(store, time.Now).History().Add(batch, h, seal)
	if err != nil {
		return err
	}

	main.From = first.ID
	if err := branch.Create(batch, store, main); err != nil {
		return err
	}
	return branch.SetCurrent(batch, store, branch.Main)
}
