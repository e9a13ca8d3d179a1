package daemon

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"net/http"
	"net/url"
	"strings"
	gosync "sync"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/hostapi"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/peers/keepers"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Ledger is an open repository for a server.
type Ledger struct {
	Repository *repo.Repository
	// Key signs blocks and head statements while nobody is present. If it is nil, the key of the repository's folder does that
	// as far as it is appointed.
	Key crypto.Signer
	// Close is called when the server has ended. It may be nil.
	Close func() error
}

// Serve serves one open ledger until ctx ends. It also ends, with an error, if the ledger must be opened again.
func Serve(ctx context.Context, c Config, l Ledger) error {
	s := newServer(l.Repository.Dir(), c)
	return s.start(ctx, func() (service, error) { return s.openLedger(func() (Ledger, error) { return l, nil }) })
}

// ServeFolder serves the ledger in dir until ctx ends. It calls open when it has the ports, and again whenever the ledger must be
// reopened: after a failed write, or when its store has replaced older blocks.
func ServeFolder(ctx context.Context, c Config, dir string, open func() (Ledger, error)) error {
	for s := newServer(dir, c); ; {
		switch err := s.start(ctx, func() (service, error) { return s.openLedger(open) }); {
		case errors.Is(err, objectstore.ErrReplaced):
			s.Log.Info("the store has replaced older blocks, or erased values: reading it again")
		case errors.Is(err, errStuck):
			s.Log.Warn("opening the ledger again", "error", err)
		case errors.Is(err, context.Canceled) && ctx.Err() != nil:
			return nil // an interrupt is the usual end of a server, also while it opens the ledger
		default:
			return err
		}
	}
}

func (s *server) openLedger(open func() (Ledger, error)) (service, error) {
	// The repository opens the machine's key if there is one. The machine may be appointed, or take over, later.
	machine, err := repo.MachineKey(s.dir)
	if err != nil {
		return nil, err
	}
	l, err := open()
	if err != nil {
		return nil, err
	}
	mergerequest.EnforceRefusals(l.Repository)
	l.Repository.Node(nil).SetCallTimeout(s.timeouts.call)
	o := ledgerService{Repository: l.Repository, place: PlaceOf(s.dir), key: cmp.Or(l.Key, machine), closer: l.Close, answering: &answering{}}
	o.follower = &Follower{repo: o.Repository, Key: o.key, machine: keys.Account(machine), machineKey: machine, log: s.Log}
	o.keeper = keepers.NewPeer(o.Repository, machine, o.key)
	o.hooks = newHookRunner(o.Repository, o.key, machine, o.follower.connected, s.Log)
	o.hooks.Health = s.health
	if o.sso, err = s.openSSO(o.Repository, o.key); err != nil {
		return nil, errors.Join(err, o.close())
	}
	return o, nil
}

// ledgerService is a repository that is served alone.
type ledgerService struct {
	*repo.Repository
	place    string        // of the ledger in its URL
	key      crypto.Signer // see Ledger.Key
	closer   func() error  // see Ledger.Close
	follower *Follower
	sso      *sso.Provider // company login; nil if none is configured
	hooks    *hook.Runner
	keeper   *keepers.Peer

	answering *answering // the other validators
}

// gatewayLedger returns the ledger as the gateway offers it.
func (o ledgerService) gatewayLedger(s *server) gateway.Ledger {
	l := gateway.Ledger{Repository: o.Repository, Producer: o.key}
	l.Connected = func() bool {
		return o.follower.connected() || s.replication != nil && l.ProducerFollows(s.replication.Followers(o.Ledger().ID()))
	}
	return l
}

// Tokens returns the tokens of a repository's server. key is Ledger.Key, and may be nil.
func Tokens(r *repo.Repository, key crypto.Signer) *sharedtoken.Server {
	return &sharedtoken.Server{
		Folder:    token.Folder(metadir.Path(r.Dir(), "")),
		Directory: func() (dd.State, error) { return r.Ledger().DD().Head() },
		Keys: func() ([]crypto.Signer, error) {
			machine, err := repo.MachineKey(r.Dir())
			return []crypto.Signer{machine, key}, err
		},
	}
}

func (o ledgerService) gateway(s *server) gateway.Options {
	l, tokens := o.gatewayLedger(s), Tokens(o.Repository, o.key)
	return gateway.Options{
		Find: func(path string, key []byte) (gateway.Ledger, string, error) {
			place, rest, _ := strings.Cut(path, "/")
			if name, err := url.PathUnescape(place); err != nil || name != o.place {
				return gateway.Ledger{}, "", o.absent(key)
			}
			return l, "/" + rest, nil
		},
		Authenticate: gateway.Authenticator(func(_ *http.Request, name, secret string) (token.Token, error) {
			return token.Find(tokens, name, secret)
		}, s.handshake),
	}
}

// keepingNode is a sync.Repository that also proves its copies of files.
type keepingNode struct {
	repo.Node
	*keepers.Peer
}

func (o ledgerService) handler(s *server) http.Handler {
	node, answers := keepingNode{o.Node(o.key), o.keeper}, s.syncOptions()
	answers.Find = func(place string, key []byte) (sync.Repository, bool) {
		_, err := gateway.Identify(o.Repository, key)
		if err != nil && fault.Of(err) == nil {
			answers.Failed(place, err)
		}
		return node, err == nil && (place == o.place || place == o.Ledger().ID().String())
	}
	mux := http.NewServeMux()
	s.access = hostapi.NewSingle(o.place, o.gatewayLedger(s), metadir.Path(o.Dir(), ""))
	s.access.Mount(mux, s.gateway, s.handshake)
	mux.Handle("/", s.routes(sync.Handler(answers), webui.Options{Login: o.sso}, o.follower))
	return mux
}

// absent returns the error for a path without a ledger. It does the same reads as for a hidden ledger, so that timing does not
// reveal the difference.
func (o ledgerService) absent(key []byte) error {
	_, _ = gateway.AttachFor(gateway.Callers, gateway.Ledger{Repository: o.Repository}, gateway.Client{Key: key}) // only its duration matters
	return sync.Denied()
}

func (o ledgerService) work(ctx context.Context, s *server) {
	var follows gosync.WaitGroup
	follows.Go(func() { o.follower.run(ctx) })
	defer follows.Wait()
	if o.sso != nil {
		follows.Go(func() { o.sso.Run(ctx) })
	}
	if s.sql != nil {
		follows.Go(func() { s.health.Report(sqlTask, o.serveSQL(ctx, s)) })
	}
	if s.git != nil {
		follows.Go(func() { o.signTags(ctx, s) })
	}
	follows.Go(func() { o.watchDisk(ctx, s) })
	follows.Go(func() { o.watchHealth(ctx, s) })
	follows.Go(func() { o.watchTokenKeys(ctx, s) })
	follows.Go(func() { o.retryFailed(ctx) })
	follows.Go(func() { o.keeper.Run(ctx, func(err error) { s.health.Report("keeping copies of files", err) }) })
	follows.Go(func() { o.deleteOldPreviews(ctx, s) })
	follows.Go(func() {
		key := o.key
		if s.web == nil { // nobody can fetch here, so the user can still undo blocks
			key = nil
		}
		if err := o.Node(key).FollowBucket(ctx, nil); err != nil { // watchHealth reports the other errors
			s.failed <- err
		}
	})
	follows.Go(func() { o.runValidator(ctx, o.hooks.Key, s.Log) })
	follows.Go(func() { o.runValidator(ctx, o.key, s.Log) })
	o.hooks.Run(ctx)
}

func (ledgerService) failed() error { return nil }

func (o ledgerService) eachOpen(fn func(*repo.Repository)) { fn(o.Repository) }

func (o ledgerService) accountOf(key []byte) string {
	account, _ := o.Ledger().AccountFor(keys.Public(key)) // the request itself reports the error
	return string(cmp.Or(account, keys.Account(keys.Public(key))))
}

func (o ledgerService) describe(s *server, started *Started) error {
	o.follower.gossip.Store(s.gossip) // before the first command asks for it
	if s.web != nil {
		o.follower.replication, o.follower.serves = s.replication, sync.Address{URL: s.url(), Server: s.pin()}.ServerID()
	}
	started.Ledger, started.Place, started.SSO = o.Ledger().ID(), o.place, o.sso
	return nil
}

func (o ledgerService) target(s *server, _ string) (Target, func()) {
	t := Target{
		Repository: o.With(repo.Options{Await: o.awaitPresentProducer(s)}), Curl: s.curl(o.place), SQLAddress: s.sqlAddress(),
		Follower: o.follower, HooksChanged: o.hooks.Reload, Problems: append(health.Of(s.health.Err()), o.silentValidators()...),
	}
	if s.web != nil {
		t.CloneAddress = s.address(o.place, o.Ledger().ID())
	}
	return t, func() {}
}

func (o ledgerService) close() error {
	if o.closer == nil {
		return nil
	}
	return o.closer()
}

// loginLink returns a URL with which one browser reads as the holder of a key, and may become a device of theirs.
func (s *server) loginLink(ctx context.Context, key crypto.Signer, place string) (string, error) {
	public, err := keys.PublicKey(key)
	if err != nil {
		return "", err
	}
	once, err := s.access.InviteDevice(ctx, key)
	if err != nil {
		s.Log.Info("the login link grants only read access", "reason", err)
	}
	return s.url() + s.pages.Invite(public, once, place), nil
}
