// Package hostapi serves the protocol of package hosting for a multi-ledger host. It checks who may ask for what. Every change of a ledger
// arrives signed by a person, and the directory decides about it.
//
// The pages of a server with one ledger use the same invitations and devices; see [NewSingle].
package hostapi

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// maxRequest is the largest size of a request, and readTimeout how long it may take to arrive. The largest is the invitation for a device, with 2 KB
// for each ledger.
const (
	maxRequest  = 4 << 20
	readTimeout = time.Minute
)

// Service answers for one host. It is safe for concurrent use.
type Service struct {
	SQLPort int // for PostgreSQL's protocol, or 0; set it before Mount
	// Replicates says that the host exchanges ledgers with other hosts. Set it before Mount.
	Replicates bool
	// Password returns the login with which psql reads a ledger, or the zero login. Set it before Mount.
	Password func(place string) (token.Login, error)
	// HooksChanged is called after a webhook was set or removed. Set it before Mount.
	HooksChanged func()

	ledgers    ledgers
	records    tenant.Records
	host       *tenant.Host // nil on a server with one ledger
	leases     *leases      // nil without host
	operations map[string]func(c caller, request []byte) (any, error)
}

// ledgers is what invitations and devices need of a server. [tenant.Host] describes the exported methods.
type ledgers interface {
	List(owner string, key []byte) (hosting.Listing, error)
	Current(place string) (string, error)
	Stay(place string, key []byte) (gateway.Ledger, error)
	Write(place string, fn func(repo.Node) error) error
	Replacement(known hosting.DirectoryHead, key []byte) ([]byte, error)
	// isOwner reports whether a name can be the owner in the link of an invitation.
	isOwner(name string) bool
	// checkProducer fails unless the server makes the blocks of a directory.
	checkProducer(place string, state dd.State) error
}

// caller is one request of the holder of a key, which is nil for an anonymous client.
type caller struct {
	*Service
	ctx context.Context
	key []byte
}

// New returns the service of a host.
func New(h *tenant.Host) *Service {
	s := newService(hosted{h}, h.Records)
	s.host = h
	s.leases = newLeases()
	handle(s, hosting.OpLease, caller.lease)
	handle(s, hosting.OpRenewLease, void(caller.renewLease))
	handle(s, hosting.OpEndLease, void(caller.endLease))
	handle(s, hosting.OpPrepare, caller.prepare)
	handle(s, hosting.OpCreate, void(caller.create))
	handle(s, hosting.OpProduce, void(caller.produce))
	handle(s, hosting.OpRename, void(caller.rename))
	handle(s, hosting.OpArchive, void(func(c caller, place string) error { return c.archive(place, true) }))
	handle(s, hosting.OpUnarchive, void(func(c caller, place string) error { return c.archive(place, false) }))
	handle(s, hosting.OpDelete, caller.delete)
	handle(s, hosting.OpPurge, void(caller.purge))
	handle(s, hosting.OpRestore, void(caller.restore))
	handle(s, hosting.OpTokens, caller.listTokens)
	handle(s, hosting.OpPutToken, void(caller.putToken))
	handle(s, hosting.OpSQLPort, caller.sqlPort)
	handle(s, hosting.OpPassword, caller.passwordID)
	handle(s, hosting.OpWebhooks, caller.webhooks)
	handle(s, hosting.OpPutWebhook, caller.putWebhook)
	handle(s, hosting.OpRemoveWebhook, void(caller.removeWebhook))
	handle(s, hosting.OpLocate, caller.locate)
	handle(s, hosting.OpMoved, void(caller.moved))
	handle(s, hosting.OpGiveBack, caller.giveBack)
	handle(s, hosting.OpOffers, caller.offers)
	handle(s, hosting.OpReplicator, caller.replicator)
	handle(s, hosting.OpApprovals, caller.approvals)
	handle(s, hosting.OpHoldings, caller.holdings)
	handle(s, hosting.OpOwnWork, caller.ownWork)
	handle(s, hosting.OpWithdraw, void(caller.withdraw))
	handle(s, hosting.OpUnfinished, caller.unfinished)
	handle(s, hosting.OpPutUnfinished, void(caller.putUnfinished))
	return s
}

// newService returns a service with the operations for invitations and devices.
func newService(all ledgers, records tenant.Records) *Service {
	s := &Service{ledgers: all, records: records, operations: map[string]func(caller, []byte) (any, error){}}
	handle(s, hosting.OpList, func(c caller, owner string) (hosting.Listing, error) { return all.List(owner, c.key) })
	handle(s, hosting.OpDirectory, caller.directory)
	handle(s, hosting.OpApply, void(caller.apply))
	handle(s, hosting.OpInvite, void(caller.invite))
	handle(s, hosting.OpInvited, caller.invited)
	handle(s, hosting.OpUninvite, caller.uninvite)
	handle(s, hosting.OpInvitation, caller.invitation)
	handle(s, hosting.OpJoin, void(caller.join))
	handle(s, opPage, caller.page)
	handle(s, hosting.OpReplacements, caller.replacements)
	return s
}

func handle[In, Out any](s *Service, op hosting.Operation[In, Out], fn func(caller, In) (Out, error)) {
	s.operations[string(op)] = func(c caller, request []byte) (any, error) {
		var in In
		if err := json.Unmarshal(request, &in); err != nil {
			return nil, fault.New(fault.InvalidArgument, "", "the request for %s cannot be read: %v", op, err)
		}
		return fn(c, in)
	}
}

func void[In any](fn func(caller, In) error) func(caller, In) (hosting.None, error) {
	return func(c caller, in In) (hosting.None, error) { return hosting.None{}, fn(c, in) }
}

const restoredAdvice = "The host was restored from a backup, and waits for what it has lost. Everybody runs aergo pull in each clone, and then aergo rejoin.\n" +
	"Only after that, its operator runs in the host's folder: aergo branch restore --all"

func (c caller) run(operation string, request []byte) ([]byte, error) {
	fn := c.operations[operation]
	if fn == nil {
		return nil, fault.New(fault.InvalidArgument, "The host may run an older version.", "the host has no operation %q", operation)
	}
	out, err := fn(c, request)
	if c.host != nil && fault.DiskFull(err) && c.host.Writable() != nil { // the log names the full disk already
		return nil, tenant.DiskFullError()
	}
	if c.host != nil && fault.Is(err, fault.RestoredFolder) { // the usual advice is for the user's own folder
		return nil, fault.New(fault.RestoredFolder, restoredAdvice, "%w", err)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(out)
}

// Mount adds the service to the routes of a server. keyOf returns the key that a request has proven by a handshake: no cookie and no token counts.
func (s *Service) Mount(mux *http.ServeMux, g *gateway.Gateway, keyOf func(*http.Request) ([]byte, error)) {
	serve := func(w http.ResponseWriter, r *http.Request, key []byte) ([]byte, error) {
		slot, err := g.Acquire(r.Context(), fairshare.Sender(r))
		if err != nil {
			return nil, err
		}
		defer slot.Release()
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(readTimeout)) // a test recorder has no deadlines
		request, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequest))
		if err != nil {
			return nil, fault.New(fault.InvalidArgument, "", "the request did not arrive completely, or has more than %d MiB", maxRequest>>20)
		}
		return caller{s, context.WithoutCancel(r.Context()), key}.run(path.Base(r.URL.Path), request)
	}
	answer := func(w http.ResponseWriter, r *http.Request) {
		var response []byte
		key, err := keyOf(r)
		if err == nil {
			response, err = serve(w, r, key)
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if err == nil {
			_, _ = w.Write(response) // fails only if the client has disconnected
			return
		}
		refusal := g.Refuse(r.URL.Path, gateway.KeyClient(r, key), err)
		w.WriteHeader(refusal.Status)
		_ = jsonview.Write(w, jsonview.Problem(refusal.Fault))
	}

	offered := []string{"{operation}"}
	if s.host == nil {
		offered = []string{string(opPage), string(hosting.OpInvitation), string(hosting.OpReplacements), hosting.SinglePrefix + "{operation}"}
	}
	for _, operation := range offered {
		mux.HandleFunc("POST "+hosting.Path+operation, answer)
	}
}

// member runs fn on a ledger in which the caller has a role. place is its place after renames.
func (c caller) member(asked string, fn func(place string, s *gateway.Session) error) error {
	l, err := c.ledgers.Stay(asked, c.key)
	if l.Done != nil {
		defer l.Done()
	}
	if err != nil {
		return err
	}
	session, err1 := gateway.AttachFor(gateway.Readers, l, gateway.Client{Key: c.key})
	place, err2 := c.ledgers.Current(asked)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	return fn(place, session)
}

// admin is member for an admin of the whole ledger.
func (c caller) admin(asked string, fn func(place string, s *gateway.Session) error) error {
	return c.member(asked, func(place string, s *gateway.Session) error {
		state, err := s.Repository.Ledger().DD().Head()
		if err != nil {
			return err
		}
		if admins, err := state.Admins(); !slices.Contains(admins, s.Account) {
			return cmp.Or(err, hosting.NotAdmin(place))
		}
		return fn(place, s)
	})
}
