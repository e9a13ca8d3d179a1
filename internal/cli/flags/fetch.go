package flags

import (
	"math"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// Fetch returns the flags that say what a clone, fetch or pull gets.
func Fetch() []ucli.Flag {
	return []ucli.Flag{
		&ucli.StringSliceFlag{Name: "branch", Aliases: []string{"b"}, Usage: "only branch `B`, or all under eu/*"},
		&ucli.StringFlag{Name: "verify", Usage: "how to verify: headers, `state` or full"},
		&ucli.IntFlag{Name: "depth", Usage: "get only the transactions of the newest `N` blocks"},
		&ucli.BoolFlag{Name: "state-only", Usage: "get only the current rows, without the transactions that led to them"},
		&ucli.StringFlag{Name: "contract", Usage: "get only the current rows of contract `NAME`"},
		&ucli.BoolFlag{Name: "no-files", Usage: "leave out the contents of files, now and later; aergo get then fetches files on demand"},
		Unpublished(),
	}
}

// Unpublished returns the flag for reading a bundle that was made without a key.
func Unpublished() ucli.Flag {
	return &ucli.BoolFlag{Name: "unpublished", Usage: "accept the unsigned heads of your own bundle that was made without a key"}
}

// FetchOptions reads the flags of [Fetch].
func FetchOptions(c *ucli.Context) (o repo.FetchOptions, err error) {
	switch how := c.String("verify"); how {
	case "":
	case "full":
		o.Execute = math.MaxInt
	case "state":
		o.Execute = repo.ExecuteNone
	case "headers":
		o.Headers = true
	default:
		return o, fault.New(fault.InvalidFlagValue, "--verify full", "--verify must be headers, state or full, not %q", how)
	}
	o.Branches, o.Contract, o.Unshallow, o.Depth = c.StringSlice("branch"), c.String("contract"), c.Bool("unshallow"), c.Int("depth")
	o.Unpublished = c.Bool("unpublished")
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

// RefuseFetch refuses the flags of [Fetch] where they would have no effect.
func RefuseFetch(c *ucli.Context, why string) error {
	for _, f := range Fetch() {
		if name := f.Names()[0]; c.IsSet(name) {
			return fault.New(fault.InvalidArgument, "Run the command without --"+name+".", "--%s has no effect here: %s", name, why)
		}
	}
	return nil
}

// ErrNeedsLedger is the error of a check that does not know which ledger to expect.
var ErrNeedsLedger = fault.New(fault.InvalidArgument, "Ask somebody you trust for the id of the ledger, and add --ledger ID.",
	"nothing was verified, because anybody can make a ledger, and you have not said which one you mean")
