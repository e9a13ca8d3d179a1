package mergeoracle

import (
	"crypto"
	"errors"
	"log/slog"
	"net/http/httptest"
	"path/filepath"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A deployment says who makes the blocks of main.
type deployment string

const (
	inFolder deployment = "folder" // the person who works in it
	onServer deployment = "server" // a machine that serves this one ledger
	onHost   deployment = "host"   // a multi-ledger host
)

// servedPlace is the path of the ledger on a server or a host.
const servedPlace = "alice/ledger"

// open makes the ledger. The driver's own replica is in dir, or if that is empty, wherever it is cheapest.
func (d *driver) open(dir string) (err error) {
	switch d.deployment {
	case onServer:
		return d.openServed(dir)
	case onHost:
		return d.openHosted(dir)
	}
	d.repo, err = d.initLedger(dir)
	return err
}

// close releases all that the driver has opened, the newest first.
func (d *driver) close() error {
	var all []error
	for i := len(d.closers) - 1; i >= 0; i-- {
		all = append(all, d.closers[i]())
	}
	return errors.Join(all...)
}

// initLedger makes a ledger in dir, or in memory if dir is empty.
func (d *driver) initLedger(dir string) (r *repo.Repository, err error) {
	d.note("aergo init")
	if dir == "" {
		r, err = repo.InMemory(d.key, d.options)
	} else {
		r, err = repo.Init(dir, d.key, d.options)
	}
	if err != nil {
		return nil, err
	}
	d.closers = append(d.closers, r.Close)
	return r, nil
}

// openServed gives a new ledger to a server, and clones it.
func (d *driver) openServed(dir string) error {
	served, err := d.initLedger("")
	if err != nil {
		return err
	}
	machine := ledgertest.Key("server")
	if err := d.appoint(served, machine, "machine"); err != nil {
		return err
	}
	d.note("aergo serve --appoint --yes --listen localhost:7070 > ../address &")
	d.note("until SERVER=$(grep -om1 'http://[^ ]*' ../address); do sleep 1; done")
	d.listen(sync.Options{Find: func(string, []byte) (sync.Repository, bool) { return served.Node(machine), true }})

	if dir == "" {
		dir = filepath.Join(d.scratch, ownFolder)
	}
	own, err := d.cloneInto(dir)
	if err != nil {
		return err
	}
	d.note("aergo clone $SERVER ../%s && cd ../%[1]s", ownFolder)
	d.repo = d.connected(own)
	return nil
}

// openHosted publishes a new ledger on a host.
func (d *driver) openHosted(dir string) error {
	d.options.Now = nil // A host has only the real clock.
	settings := tenant.Settings{Accounts: map[string]objectstore.Account{"alice": keys.Account(d.key)}}
	host, err := tenant.Open(filepath.Join(d.scratch, "host"), settings, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	d.closers = append(d.closers, host.Close)
	if err := host.UseProducerKey(); err != nil {
		return err
	}
	d.listen(host.Serve(sync.Options{}))

	own, err := d.initLedger(dir)
	if err != nil {
		return err
	}
	d.note("aergo publish")
	if err := d.pushBlocks(own); err != nil {
		return err
	}
	if err := d.appoint(own, host.Key, dd.HostName); err != nil {
		return err
	}
	if err := d.pushBlocks(own); err != nil {
		return err
	}
	d.repo = d.connected(own)
	return host.Produce(d.ctx, servedPlace)
}

// appoint makes a machine the producer of main and of the directory.
func (d *driver) appoint(r *repo.Repository, machine crypto.Signer, name string) error {
	public, err := keys.PublicKey(machine)
	if err != nil {
		return err
	}
	descriptor, err := sign.KeyDescriptor(public)
	if err != nil {
		return err
	}

	naming, err := change.KnownAs(r.Ledger(), descriptor.Bytes(), name)
	if err != nil {
		return err
	}
	if err := d.changeDirectory(r, naming); err != nil {
		return err
	}
	handover, err := change.Appoint(r.Ledger(), keys.Account(d.key), descriptor.Bytes())
	if err != nil {
		return err
	}
	return d.changeDirectory(r, handover)
}

func (d *driver) changeDirectory(r *repo.Repository, changes []dd.Change) error {
	for _, c := range changes {
		if err := r.Change(d.ctx, d.key, c); err != nil {
			return err
		}
	}
	return nil
}

// listen starts a server on a local port, and connects the driver to it.
func (d *driver) listen(o sync.Options) {
	o.Now = d.options.Now
	server := httptest.NewServer(sync.Handler(o))
	d.origin = &sync.Client{Address: sync.Address{URL: server.URL + "/" + servedPlace}, Key: d.key, Now: d.options.Now}
	d.closers = append(d.closers, func() error {
		d.origin.Close()
		server.Close()
		return nil
	})
}

// pushBlocks ignores what the push fetches, because the host publishes no head of its own before it produces.
func (d *driver) pushBlocks(r *repo.Repository) error {
	did, err := r.Push(d.ctx, d.key, d.origin, nil, repo.FetchOptions{})
	if err != nil {
		return err
	}
	return repo.Pushed{Sent: did.Sent}.Err()
}

func (d *driver) cloneInto(dir string) (*repo.Repository, error) {
	r, did, err := repo.Clone(d.ctx, dir, objectstore.Hash{}, d.origin, repo.FetchOptions{}, d.options)
	if err != nil {
		return nil, err
	}
	d.closers = append(d.closers, r.Close)
	return r, did.Err()
}

// connected returns the view of a clone that the commands use.
func (d *driver) connected(r *repo.Repository) *repo.Repository {
	use := func(fn func(repo.Target, repo.FetchOptions) error) error { return fn(d.origin, repo.FetchOptions{}) }
	return r.Via(repo.Origin{Use: use})
}
