package gateway

import (
	"context"
	"crypto"
	"crypto/x509"
	"net/http"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Options tell a Gateway which ledgers it serves, and how clients identify themselves.
type Options struct {
	// Find returns the ledger at the beginning of an escaped path, and the rest of the path, which begins with a slash. It
	// fails with [sync.Denied] if there is none. It need not check rights; the key lets a host refuse without opening a ledger.
	Find func(path string, key []byte) (l Ledger, rest string, err error)
	// Authenticate identifies the sender of an HTTP request. If it is nil, every client is anonymous.
	Authenticate func(r *http.Request) (Client, error)
	// Certificate is the server's certificate, if no certificate authority has signed it.
	Certificate *x509.Certificate
	// Ending is closed when the server stops. Then streams end.
	Ending <-chan struct{}
	// Failed is called with an internal error. The client gets no details of the error.
	Failed func(path string, err error)
	// Activity has the sessions of the server. If it is nil, New makes a tracker without a log.
	Activity *activity.Tracker
	// RequestTimeout is how long a response or a page may take, and a SQL statement for its next rows. Zero selects the default.
	RequestTimeout time.Duration
}

// DefaultRequestTimeout is explained at Options.RequestTimeout.
const DefaultRequestTimeout = 30 * time.Second

// Ledger is an open ledger that a server offers.
type Ledger struct {
	*repo.Repository
	Producer crypto.Signer // makes blocks from the clients' requests; nil: requests wait for their producer

	// Connected reports whether a stored request reaches its producer at once, so that a client can wait for the result.
	// nil means that it never does.
	Connected func() bool

	// These fields are set only by a host, which closes idle ledgers.
	Tenant  string                // the owner whose share of the memory budget the clients use
	Pause   func(context.Context) // see fairshare.Pacer
	Upload  func(bytes int) error // prepares a write and counts its bytes; fails if the quota is exceeded
	Charge  func() error          // counts one more request of a long session, and fails if the quota is used up
	Publish func() error          // prepares the signing of heads
	Closing <-chan struct{}       // a long session must end when it is closed
	Done    func()                // releases the ledger; it is called by the same goroutine as Find, also if Find fails

	// Location returns where the ledger is now, see [sync.Client.Location].
	Location func() (string, error)
}

// LocationHeader has the result of MovedTo in an HTTP response.
const LocationHeader = sync.LocationHeader

// MovedTo returns the place or the address that the ledger has now, or "" if the client has asked for that.
func (l Ledger) MovedTo() (string, error) {
	if l.Location == nil {
		return "", nil
	}
	return l.Location()
}

func (l Ledger) connected() bool { return l.Connected != nil && l.Connected() }

// Prove makes a proof. If the server does not produce the branch, the proof needs a head that the producer has published.
func (l Ledger) Prove(with func(by crypto.Signer) ([]byte, error)) ([]byte, error) {
	if l.Publish != nil {
		if err := l.Publish(); err != nil {
			return nil, err
		}
	}
	data, err := with(l.Producer)
	if l.Producer != nil && ledger.IsDenial(err) {
		data, err = with(nil)
	}
	return data, err
}

// Gateway admits the clients of one server. All protocols of the server share it. It is safe for concurrent use.
type Gateway struct {
	Options
	slots     *fairshare.Limiter
	strangers *fairshare.Limiter // see StrangersTurn
}

// New returns a Gateway.
func New(o Options) *Gateway {
	if o.Authenticate == nil {
		o.Authenticate = func(*http.Request) (Client, error) { return Client{}, nil }
	}
	if o.Activity == nil {
		o.Activity = activity.New(activity.Options{})
	}
	if o.RequestTimeout == 0 {
		o.RequestTimeout = DefaultRequestTimeout
	}
	return &Gateway{Options: o, slots: fairshare.NewLimiter(Slots()), strangers: fairshare.NewLimiter(1)}
}
