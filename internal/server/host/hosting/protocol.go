package hosting

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

const (
	// Path, followed by the name of an operation, takes a POST with JSON.
	Path = "/-/host/"
	// OrgName is the name of the ledger with the people and teams of an organisation. No other ledger's name begins with an underscore.
	OrgName = "_org"
)

// OrgOf returns the place of an owner's organisation.
func OrgOf(owner string) string { return owner + "/" + OrgName }

// OwnerOf returns the first part of a place OWNER/NAME.
func OwnerOf(place string) string {
	owner, _, _ := strings.Cut(place, "/")
	return owner
}

// IsOrg reports whether a place is that of an organisation.
func IsOrg(place string) bool { return place == OrgOf(OwnerOf(place)) }

// CheckOrdinary refuses the place of an organisation.
func CheckOrdinary(place string) error {
	if IsOrg(place) {
		return fault.New(fault.InvalidValue, "Choose another name.", "%s is reserved for the people and teams of the organisation", place)
	}
	return nil
}

// An Operation has the name of an operation of the protocol, and the types of its request and response.
type Operation[In, Out any] string

// None is the response of an operation that has none.
type None struct{}

// The operations. A request that is a string is a place, unless the comment says otherwise.
const (
	OpList      Operation[string, Listing]       = "list" // of an owner, or of all
	OpDirectory Operation[string, []byte]        = "directory"
	OpApply     Operation[Changes, None]         = "apply"
	OpPrepare   Operation[string, []byte]        = "prepare" // returns the public key that will make the blocks
	OpCreate    Operation[NewLedger, None]       = "create"
	OpProduce   Operation[string, None]          = "produce"
	OpRename    Operation[Named, None]           = "rename"
	OpArchive   Operation[string, None]          = "archive"
	OpUnarchive Operation[string, None]          = "unarchive"
	OpDelete    Operation[string, Deleted]       = "delete"
	OpTokens    Operation[string, []token.Token] = "tokens" // without their private keys
	OpPutToken  Operation[TokenChange, None]     = "put-token"
	OpSQLPort   Operation[string, int]           = "sql-port" // for PostgreSQL's protocol, or 0
	OpPassword  Operation[string, string]        = "password" // returns the PasswordID of the login for psql

	OpLocate   Operation[Identified, string] = "locate" // returns the place that the ledger has now
	OpMoved    Operation[Moved, None]        = "moved"
	OpGiveBack Operation[[]byte, bool]       = "give-back" // the file of a directory; returns whether the host has taken blocks of it

	OpHoldings      Operation[Holder, Holdings]            = "holdings"
	OpOwnWork       Operation[string, Work]                = "own-work"
	OpWithdraw      Operation[Withdrawal, None]            = "withdraw"
	OpUnfinished    Operation[Named, []dd.SignedOperation] = "unfinished" // of the removal of a person
	OpPutUnfinished Operation[Unfinished, None]            = "put-unfinished"

	OpLease      Operation[LeaseRequest, Lease] = "lease"
	OpRenewLease Operation[Lease, None]         = "renew-lease"
	OpEndLease   Operation[Lease, None]         = "end-lease"

	OpInvite     Operation[SignedInvitation, None]   = "invite"
	OpInvited    Operation[string, []Invited]        = "invited"
	OpUninvite   Operation[Named, bool]              = "uninvite"   // returns whether there was an invitation
	OpInvitation Operation[string, SignedInvitation] = "invitation" // of an owner; the one-time key asks
	OpJoin       Operation[Joining, None]            = "join"       // the one-time key asks
)

// Listing is what a person sees of a host.
type Listing struct {
	Ledgers []Ledger `json:"ledgers"`
	Owners  []string `json:"owners"` // the folders in which the person may create ledgers
	Visitor string   `json:"-"`      // the name of the person, for pages

	Deleted  []Deleted `json:"deleted,omitempty"`  // those that the person may restore
	KeepDays int       `json:"keepDays,omitempty"` // how long the host keeps a deleted ledger
}

// Ledger is a line of a Listing.
type Ledger struct {
	Place    string `json:"place"`
	Member   bool   `json:"member"` // the person has a role there
	Public   bool   `json:"public"`
	Archived bool   `json:"archived"`
}

// Ordinary returns the listing without the ledgers of the organisations themselves.
func (l Listing) Ordinary() Listing {
	l.Ledgers = slices.DeleteFunc(slices.Clone(l.Ledgers), func(l Ledger) bool { return IsOrg(l.Place) })
	return l
}

// State describes a ledger in a list.
func (l Ledger) State() string {
	state := "private"
	if l.Public {
		state = "public"
	} else if !l.Member {
		state += ", and you have no role"
	}
	if l.Archived {
		return "archived, " + state
	}
	return state
}

// Changes are signed operations for the directory of one ledger.
type Changes struct {
	Place      string               `json:"place"`
	Operations []dd.SignedOperation `json:"operations"`
}

// NewLedger is a small ledger that has appointed the host.
type NewLedger struct {
	Place  string `json:"place"`
	Bundle []byte `json:"bundle"`
}

// Named is a place with a name: its new one, or that of a person.
type Named struct {
	Place string `json:"place"`
	Name  string `json:"name"`
}

// Identified is a ledger with the place at which the client knows it.
type Identified struct {
	Place  string           `json:"place"`
	Ledger objectstore.Hash `json:"ledger"`
}

// Moved has the address of a ledger on the host that makes its blocks now.
type Moved struct {
	Place   string `json:"place"`
	Address string `json:"address"`
}

// TokenChange stores a token, or deletes it if Token is nil.
type TokenChange struct {
	Named
	Token *token.Token `json:"token"`
}

// A Transport sends a request to a host, authenticated by a key, and returns the response. The key may be nil.
type Transport func(ctx context.Context, key crypto.Signer, operation string, request []byte) ([]byte, error)

// SinglePrefix comes before the operations of a server with one ledger, so that no command takes it for a host. OpInvitation and
// OpReplacements need none, because their callers do not know the kind of server.
const SinglePrefix = "ledger/"

// AsSingle returns a client of the same key for a server with one ledger. It remembers nothing about that server.
func (c *Client) AsSingle() *Client {
	send := func(ctx context.Context, key crypto.Signer, operation string, request []byte) ([]byte, error) {
		return c.Send(ctx, key, SinglePrefix+operation, request)
	}
	return &Client{Send: send, Key: c.Key, Seed: c.Seed, Now: c.Now, Single: true}
}

// Do runs the operation for a client.
func (op Operation[In, Out]) Do(ctx context.Context, c *Client, in In) (out Out, err error) {
	data, err := json.Marshal(in)
	if err == nil {
		data, err = c.Send(ctx, c.Key, string(op), data)
	}
	if err == nil && json.Unmarshal(data, &out) != nil {
		err = fault.New(fault.ProtocolViolation, "Check the address of the host.", "the response of the host to %s cannot be read", op)
	}
	return out, err
}

const (
	// maxResponse has room for the largest directory in Base64.
	maxResponse = 2 * dd.MaxDirectory
	// requestTimeout is how long one operation may take.
	requestTimeout = 2 * time.Minute
)

// Dial returns the transport to a host, and a function that closes its connections. It is not safe for concurrent use.
func Dial(host sync.Address) (Transport, func()) { return DialWith(host, nil) }

// DialWith is Dial with an HTTP client, which may be nil.
func DialWith(host sync.Address, via *http.Client) (Transport, func()) {
	sessions := map[objectstore.Account]*sync.Client{}
	send := func(ctx context.Context, key crypto.Signer, operation string, request []byte) ([]byte, error) {
		var who objectstore.Account
		if key != nil {
			who = keys.Account(key)
		}
		if sessions[who] == nil {
			sessions[who] = &sync.Client{Address: host, Key: key, HTTP: via}
		}
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		q, err := http.NewRequestWithContext(ctx, http.MethodPost, host.URL+Path+operation, bytes.NewReader(request))
		if err != nil {
			return nil, err
		}
		response, err := sessions[who].Do(q)
		if fault.Is(err, fault.Unreachable) {
			return nil, fault.New(fault.Unreachable, "Repeat the command when the host answers again.", "%w", err)
		} else if err != nil {
			return nil, err
		}
		return readResponse(host, response)
	}
	return send, func() {
		for _, s := range sessions {
			s.Close()
		}
	}
}

func readResponse(host sync.Address, response *http.Response) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return nil, fault.New(fault.Unreachable, "Try again.", "the response of %s was cut off: %w", host.URL, err)
	}
	var problem jsonview.Error
	switch {
	case response.StatusCode == http.StatusOK:
		return data, nil
	case json.Unmarshal(data, &problem) == nil && len(problem.Code) == len(fault.NotHosted):
		return nil, fault.Received(human.Clean(problem.Code), human.CleanLines(problem.Next), human.CleanLines(problem.What))
	case response.StatusCode >= http.StatusInternalServerError:
		return nil, fault.New(fault.Unreachable, "Try again.", "%s answers with the status %d", host.URL, response.StatusCode)
	}
	return nil, fault.New(fault.NotHosted, "A host runs: aergo serve --root DIR", "%s is not a host of many ledgers, or runs an older version", host.URL)
}
