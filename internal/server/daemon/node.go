package daemon

import (
	"context"
	"errors"
	"net/http"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// ServeNode serves the folder root as a node of the hub at an address, until ctx ends. The node offers store bytes.
func ServeNode(ctx context.Context, c Config, root string, set tenant.Settings, at sync.Address, store int64) error {
	key, err := repo.MachineKey(root)
	if err != nil {
		return err
	}
	s := newServer(root, c)
	s.manyOwners = true
	return s.start(ctx, func() (service, error) {
		hub, err := horde.OpenHub(ctx, metadir.Path(root, "hub"), &sync.Client{Address: at, Key: key}, repo.Options{})
		if fault.Is(err, fault.PermissionDenied) {
			err = horde.NotAdmitted(keys.Account(key))
		}
		if err != nil {
			return nil, err
		}
		h, err := tenant.Open(root, set, s.Log)
		if err != nil {
			return nil, errors.Join(err, hub.Close())
		}
		h.Key, h.CallTimeout = key, s.timeouts.call
		n := nodeService{hostService: hostService{Host: h, root: root, set: set}, Node: &horde.Node{
			Host: h, Dir: root, Key: key, Hub: hub, Address: s.address(horde.Folder, objectstore.Hash{}), Store: store, Log: s.Log,
			Hooks: func(r *repo.Repository, carried func() bool) *hook.Runner {
				return newHookRunner(r, key, key, carried, s.Log.With("ledger", r.Ledger().ID().Short()))
			},
		}}
		if n.member, err = n.Join(ctx); err != nil {
			return nil, errors.Join(err, n.close())
		}
		return n, nil
	})
}

// nodeService is a host that takes its ledgers from a hub.
type nodeService struct {
	hostService
	*horde.Node
	member horde.Member // when it started
}

func (n nodeService) handler(s *server) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", n.hostService.handler(s))
	mux.HandleFunc("POST "+horde.ChallengePath, func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Minute))
		key, _ := s.replication.Key(r) // nil if the session has expired
		n.ServeChallenge(w, r, key)
	})
	return mux
}

func (n nodeService) work(ctx context.Context, s *server) {
	var settings gosync.WaitGroup
	defer settings.Wait()
	settings.Go(func() { n.reload(ctx, s) })
	n.Run(ctx)
}

func (n nodeService) close() error { return errors.Join(n.hostService.close(), n.Hub.Close()) }

func (n nodeService) describe(_ *server, s *Started) error {
	s.Place, s.Node = horde.Folder+"/LEDGERID", n.member
	return nil
}
