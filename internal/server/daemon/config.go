package daemon

import (
	"context"
	"crypto"
	"log/slog"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/web/webui"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Config is what every kind of server needs.
type Config struct {
	Settings Settings // with absolute paths
	Log      *slog.Logger
	Version  string // of the program, for the other members of the gossip
	// Embedded says that a program serves the repository, and uses it itself, too.
	Embedded bool
	// NewAdmin makes a host announce a link whose user replaces its first admin.
	NewAdmin bool
	// ReplicateAll makes a host also take the ledgers that only other hosts of its gossip have.
	ReplicateAll bool
	// Build identifies the program. The socket refuses commands of another build, unless Build is empty.
	Build string
	// RunCommand runs a command line that has arrived at the socket, and returns its exit status.
	RunCommand func(ctx context.Context, t Target, l *control.Link, signals <-chan os.Signal) int
	// Test runs the contract tests of a merge request for the pages. It may be nil.
	Test mergerequest.Tester
	// Import serves the page on which people import tables.
	Import webui.Importer
	// ReadTyped reads the numbers and dates that people type into the grid.
	ReadTyped rowedit.Reader
	// Announce is called when the ports are open, and again after each restart. An error ends the server.
	Announce func(Started) error
}

// Target is what a command works on when it runs in the daemon.
type Target struct {
	Repository *repo.Repository
	Err        error // why the repository cannot be opened, or nil

	Host *tenant.Host // nil unless the server has many ledgers

	CloneAddress string // for aergo clone; empty on a host, or if the server does not listen
	SQLAddress   string // HOST:PORT, or empty
	Curl         string // the end of a command line with which curl reaches the API, or empty

	Follower     *Follower         // nil on a host of many ledgers
	Replication  *sync.Server      // nil if the server does not listen
	Activity     *activity.Tracker // the sessions of the whole server
	HooksChanged func()            // makes the server read the hooks again; nil on a node
	Problems     []health.Problem  // of the server, when the command began
}

// Started says how clients reach a server.
type Started struct {
	Ledger       objectstore.Hash // zero on a host
	Place        string           // the path of the ledger in its URL; on a host, the pattern of such paths
	CloneAddress string           // empty if the server does not listen
	URL          string           // likewise
	SQLAddress   string           // HOST:PORT, or empty
	SelfSigned   bool             // the server has made its own certificate

	AdminLink     string // on a new host: the link for its first admin
	ReplacesAdmin bool   // the host has that link because of Config.NewAdmin

	Unwritable  []health.Problem // on a host: the ledgers that cannot take writes
	IsExamining bool             // the host has not examined all ledgers yet, so Unwritable may lack some

	GossipAddress string // for --join, or empty
	NewGossipKey  bool   // the server has just made the file of the gossip key

	SSO    *sso.Provider                                        // nil if none is configured
	Invite func(context.Context, crypto.Signer) (string, error) // returns a URL that logs a browser in once; nil if the server does not listen
	Node   horde.Member                                         // of a node: its entry at the hub
}
