package cli

import (
	"crypto"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// quickExecute is how many transactions a clone executes again, which takes about ten seconds.
const quickExecute = 50_000

func fetchFlags() []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringSliceFlag{Name: "branch", Aliases: []string{"b"}, Usage: "only branch `B`, or all under eu/*"},
		&ucli.StringFlag{Name: "verify", Usage: "how to verify: headers, `state` or full"},
		&ucli.IntFlag{Name: "depth", Usage: "get only the transactions of the newest `N` blocks"},
		&ucli.BoolFlag{Name: "state-only", Usage: "get only the current rows, without the transactions that led to them"},
		&ucli.StringFlag{Name: "contract", Usage: "get only the current rows of contract `NAME`"},
		&ucli.BoolFlag{Name: "no-files", Usage: "leave out the contents of files, now and later; aergo get then fetches files on demand"},
	}
}

func fetchOptions(c *ucli.Context, execute int) (o repo.FetchOptions, err error) {
	switch how := c.String("verify"); how {
	case "":
		o.Execute = execute
	case "full":
		o.Execute = math.MaxInt
	case "state":
	case "headers":
		o.Headers = true
	default:
		return o, fault.New(fault.InvalidFlagValue, "--verify full", "--verify must be headers, state or full, not %q", how)
	}
	o.Branches, o.Contract, o.Unshallow, o.Depth = c.StringSlice("branch"), c.String("contract"), c.Bool("unshallow"), c.Int("depth")
	if o.Depth < 0 || o.Depth == 0 && c.IsSet("depth") {
		return o, fault.New(fault.InvalidFlagValue, "--depth 10", "--depth must be 1 or more")
	}
	if o.NoFiles, o.AllFiles = c.Bool("no-files"), c.Bool("files"); o.NoFiles && o.AllFiles {
		return o, fault.New(fault.InvalidArgument, "aergo help fetch", "--files and --no-files cannot be used together")
	}
	ways := 0
	for _, is := range []bool{o.Depth > 0, c.Bool("state-only"), o.Contract != "", o.Headers, o.Unshallow} {
		if is {
			ways++
		}
	}
	if ways > 1 {
		return o, fault.New(fault.InvalidArgument, "aergo help clone", "give only one of --depth, --state-only, --contract, --verify headers and --unshallow")
	}
	if c.Bool("state-only") || o.Contract != "" {
		o.Depth = repo.StateOnly
	}
	return o, nil
}

// noFetchFlags refuses the flags of fetchFlags where they would have no effect.
func noFetchFlags(c *ucli.Context, why string) error {
	for _, f := range fetchFlags() {
		if name := f.Names()[0]; c.IsSet(name) {
			return fault.New(fault.InvalidArgument, "Run the command without --"+name+".", "--%s has no effect here: %s", name, why)
		}
	}
	return nil
}

// source opens the source of a copy. It also returns the address to store: an absolute path, or the
// address of a server.
func (a *app) source(given string, key crypto.Signer) (from repo.Source, address string, ledger objectstore.Hash, err error) {
	given = strings.TrimPrefix(given, "file://")
	if strings.Contains(given, "://") {
		at, err := sync.ParseAddress(given)
		return &sync.Client{Address: at, Key: key}, at.String(), at.Ledger, err
	}
	if address, err = filepath.Abs(a.absolutePath(given)); err != nil {
		return nil, "", ledger, fmt.Errorf("finding %s: %w", given, err)
	}
	if info, e := a.disk.Stat(a.path(given)); e == nil && !info.IsDir() { // a file of the command line
		var path string
		var done func()
		if path, done, err = a.disk.Borrow(a.path(given)); err == nil {
			defer done()
			from, err = repo.OpenBundle(path)
		}
	} else if info, e := os.Stat(address); e == nil && !info.IsDir() { // a file that is stored as a remote
		from, err = repo.OpenBundle(address)
	} else {
		from, err = a.folder(address, key)
	}
	return from, address, ledger, err
}

// stranger adds to an access error the command with which the owner grants the role.
func (a *app) stranger(key crypto.Signer, role dd.Role, err error) error {
	if !fault.Is(err, fault.PermissionDenied) {
		return err
	}
	if key == nil && keyring.Choices(a.keyring) != "" {
		return fault.New(fault.PermissionDenied, "To read a private ledger, name one of your keys: "+keyring.Choices(a.keyring), "%w", err)
	}
	if key == nil {
		return fault.New(fault.PermissionDenied, "To read a private ledger you need a key: aergo key new default. Then run this command again.", "%w", err)
	}
	return fault.New(fault.PermissionDenied, "If the ledger exists, send this command to its owner, who can grant you access:\naergo grant "+string(role)+" --to "+string(keys.Account(key))+" --branch main\n"+
		"To list you under a name, the owner also runs: aergo identity add NAME "+human.ShellWord(strings.TrimSpace(keys.PublicLine(key, ""))), "%w", err)
}
