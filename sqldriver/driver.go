package sqldriver

import (
	"context"
	"crypto"
	"database/sql"
	"database/sql/driver"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/base/timeformat"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// Name is the name under which the driver is registered.
const Name = "aergo"

// A driver of database/sql registers itself on import: programs and tools find drivers by
// name. This is the only init function of this module.
func init() { sql.Register(Name, ledgerDriver{}) }

// opened belongs to the process, as the registered driver and the lock of a ledger do.
var opened folders

// Options say what a Connector reads. The zero value means the head of the current
// branch.
type Options struct {
	Branch string        // empty means the branch that is current when the DB opens the ledger
	At     string        // a revision; see the package comment
	Key    crypto.Signer // signs the writes; nil: the DB only reads
	// Locking says what transactions lock: "rows" or "contracts". If it is empty, AERGO_LOCKING in the environment decides, and then
	// "contracts". See "Row locks" in the package comment.
	Locking string
	// Database names a plain database. The DB is then that one SQLite database, and its first write creates it.
	Database string
	// Pragmas are set on each connection to a plain database, such as "foreign_keys = ON; recursive_triggers = ON".
	Pragmas string
	// Immediate begins the transactions on a plain database with BEGIN IMMEDIATE, unless they are read-only.
	Immediate bool
	// TimeFormat says how a plain database writes a time.Time: "sqlite", which is the default, or "modernc", "datetime" or
	// "string_no_monotonic". See "Plain databases" in the package comment.
	TimeFormat string
}

func (o Options) revision() string {
	if o.At != "" && !strings.ContainsAny(o.At[:1], "#@~^") {
		return o.At
	}
	return o.Branch + o.At
}

// locksRows reports whether transactions lock rows.
func (o Options) locksRows() (bool, error) {
	if o.Locking == lockmode.Rows && o.Database != "" {
		return false, fault.New(fault.InvalidArgument, "Leave out the locking.", "a plain database has no row locks")
	}
	return lockmode.LocksRows(o.Locking, os.Getenv)
}

func (o Options) checkTimeFormat() error {
	if o.TimeFormat != "" && o.Database == "" {
		return fault.New(fault.InvalidArgument, "Leave out the time format.", "only a plain database has a time format")
	}
	return timeformat.Check(o.TimeFormat)
}

// Connector connects sql.OpenDB to a repository that is open already. Closing the DB does
// not close the repository. Close the DB first. If the options are not valid, each connection fails.
func Connector(r *repo.Repository, o Options) driver.Connector {
	c := &connector{repo: r, rev: o.revision(), branch: o.Branch, key: o.Key, plain: o.plain()}
	c.locksRows, c.invalid = o.locksRows()
	if c.invalid == nil {
		c.invalid = o.checkTimeFormat()
	}
	c.pinBranch(r)
	return c
}

// ledgerDriver implements driver.Driver and driver.DriverContext.
type ledgerDriver struct{}

// Open opens a connection with its own connector. database/sql calls OpenConnector instead.
func (d ledgerDriver) Open(source string) (driver.Conn, error) {
	c, err := parse(source)
	if err != nil {
		return nil, err
	}
	r, err := c.open()
	if err != nil {
		return nil, err
	}
	return c.connect(r, c), nil
}

// OpenConnector reads a data source. The first Connect opens the ledger.
func (d ledgerDriver) OpenConnector(source string) (driver.Connector, error) { return parse(source) }

// connector implements driver.Connector and io.Closer.
type connector struct {
	rev    string        // for queries
	branch string        // for statements that write
	key    crypto.Signer // nil: only reads
	dir    string        // folder of the ledger; empty if the caller has opened it
	wait   time.Duration

	plain     plainOptions
	locksRows bool
	invalid   error // why the Options are not valid, or nil

	mu      sync.Mutex // guards the fields below
	repo    *repo.Repository
	release func() error // nil unless the connector has opened repo
}

func parse(source string) (*connector, error) {
	dir, query, _ := strings.Cut(source, "?")
	form := `"/path/to/ledger?branch=eu", "?at=main~10", "?wait=2s", "?key=/path/to/key", "?locking=rows", "?database=site"`
	if dir == "" {
		return nil, fault.New(fault.InvalidDataSource, form, "a data source must begin with the folder of a ledger")
	}
	values, err := url.ParseQuery(query)
	if err != nil {
		return nil, fault.New(fault.InvalidDataSource, form, "the data source cannot be read: %w", err)
	}
	if dir, err = filepath.Abs(dir); err != nil { // now, because the working folder may change before the first Connect
		return nil, fault.MarkOS(err)
	}
	c := &connector{dir: dir}
	var o Options
	for name, v := range values {
		if len(v) > 1 && name != "_pragma" {
			return nil, fault.New(fault.InvalidDataSource, form, "the data source has the option %s twice", name)
		}
		switch name {
		case "branch":
			o.Branch = v[0]
		case "database":
			o.Database = v[0]
		case "_pragma":
			o.Pragmas = strings.Join(v, ";")
		case "_txlock":
			if o.Immediate = v[0] == "immediate" || v[0] == "exclusive"; !o.Immediate && v[0] != "deferred" {
				return nil, fault.New(fault.InvalidDataSource, form, "_txlock= is deferred, immediate or exclusive, and not %q", v[0])
			}
		case "_time_format":
			o.TimeFormat = v[0]
		case "locking":
			if err := lockmode.Check(v[0]); err != nil {
				return nil, fault.New(fault.InvalidDataSource, form, "%w", err)
			}
			o.Locking = v[0]
		case "at":
			o.At = v[0]
		case "key":
			if c.key, err = keys.Load(v[0], nil); err != nil {
				return nil, err
			}
		case "wait":
			if c.wait, err = time.ParseDuration(v[0]); err != nil {
				return nil, fault.New(fault.InvalidDataSource, form, "the data source cannot be read: %w", err)
			}
		default:
			return nil, fault.New(fault.InvalidDataSource, form, "there is no option %q for a data source", name)
		}
	}
	c.rev, c.branch, c.plain = o.revision(), o.Branch, o.plain()
	if (o.Pragmas != "" || o.Immediate) && o.Database == "" {
		return nil, fault.New(fault.InvalidDataSource, form, "_pragma= and _txlock= need database=, because they are settings of a plain database")
	}
	if c.key != nil && o.At != "" {
		return nil, fault.New(fault.InvalidDataSource, form, "a data source cannot have both key= and at=, because an older state cannot be written")
	}
	if err := o.checkTimeFormat(); err != nil {
		return nil, fault.New(fault.InvalidDataSource, form, "%w", err)
	}
	if c.locksRows, err = o.locksRows(); err != nil {
		return nil, fault.New(fault.InvalidDataSource, form, "%w", err)
	}
	return c, nil
}

// open returns the repository. The first call opens it.
func (c *connector) open() (*repo.Repository, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.repo == nil {
		r, release, err := opened.open(c.dir, c.wait)
		if err != nil {
			return nil, err
		}
		c.repo, c.release = r, release
		c.pinBranch(r)
	}
	return c.repo, nil
}

// pinBranch gives a connector without a branch the current one for good, so that aergo switch cannot redirect a running program.
func (c *connector) pinBranch(r *repo.Repository) {
	if c.branch == "" {
		c.branch = r.Ledger().Current()
		c.rev = Options{Branch: c.branch, At: c.rev}.revision()
	}
}

func (c *connector) Connect(ctx context.Context) (driver.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if c.invalid != nil {
		return nil, c.invalid
	}
	r, err := c.open()
	if err != nil {
		return nil, err
	}
	return c.connect(r, nil), nil
}

func (c *connector) connect(r *repo.Repository, closes *connector) driver.Conn {
	base := &conn{connector: c, repo: r, closes: closes}
	if c.plain.name != "" {
		return newPlainConn(base)
	}
	return base
}

func (c *connector) Driver() driver.Driver { return ledgerDriver{} }

// Close releases the ledger that the connector opened. DB.Close calls it after closing all
// connections.
func (c *connector) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.release == nil {
		return nil
	}
	err := c.release()
	c.repo, c.release = nil, nil
	return err
}

func errWrite() error {
	return fault.New(fault.ReadOnlyQuery, "Give it a key: Options.Key, or ?key=/path/to/key in the data source.", "this DB can only read, because it has no key to sign with")
}
