package command

import (
	"bufio"
	"context"
	"crypto"
	"io"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Context is the context that all commands share: the streams, the global flags, the user's files and keys, and the repository once a
// command has opened it.
type Context struct {
	render.Printer
	Ctx        context.Context
	Env        func(string) string
	LocksRows  bool // the transactions of aergo sql do
	Stdin      io.Reader
	Stdout     io.Writer // standard output without the buffer of the printer
	InTerminal bool
	answers    *bufio.Reader // of stdin, see Prompt

	Program    Program            // runs another command line
	Args       []string           // the command line
	Invocation cmdline.Invocation // the same, parsed
	Disk       forward.Disk       // the user's files
	Keyring    keyring.Keyring    // the user's keys
	Forwarded  *ForwardedCommand  // nil unless a daemon runs the command

	Dir     string                // -C; paths on the command line are relative to it
	Request *cmdline.RequestFlags // flags of aergo request; nil if the command does not begin with it
	Message string                // --message
	Status  int                   // exit status of a successful command, such as 1 for diff --exit-code

	excluded []ledger.CallSummary // see NoteMerge
	undone   []string             // see LeftUndone

	partialPresent error // see CheckPresentIsWhole

	Flags    *ucli.Context
	Repo     *repo.Repository
	CloneDir string                   // the folder of the clone that the command makes
	Names    map[string]string        // cache of NameOf
	mine     []keyring.Key            // public keys in the key folder, read by NameOf
	keyed    map[string]crypto.Signer // keys that this command has opened, by name

	OnServer objectstore.Account // the user's account in the ledger of --server
	TokenKey string              // the name of the key that stands for the access token of aergo clone

	toldAhead bool        // the command has said that its result includes waiting work
	Requested bool        // the command has left a request that has not run
	Changed   []dd.Change // what the command has applied to the directory, or requested
	Held      *[]any      // see Extended
	AtOnce    bool        // the command's changes go to any origin without a push, and not only to a host
	Recovery  HostRecovery
	Unpushed  bool // the command has changed rights or run requests, and has not pushed them

	OnlyAskedHost bool // the command has worked on a host, so the clone lacks its changes
	TeamUpdated   bool // see rights.UpdateTeamAfter

}

// A Program runs a command line in a context, and returns its exit status. It knows all commands, so a family of commands gets it
// through the context.
type Program func(a *Context, args []string) int

// New prepares one run of the command. terminals tells which of the three streams are terminals.
func New(ctx context.Context, p Program, stdin io.Reader, stdout, stderr io.Writer, terminals [3]bool, env func(string) string) *Context {
	a := &Context{Ctx: ctx, Program: p, Env: env, Stdin: stdin, Stdout: stdout, InTerminal: terminals[0]}
	a.Printer = render.Printer{
		Out: render.NewOutput(stdout), Err: stderr, OutTerminal: terminals[1], ErrTerminal: terminals[2],
		NoColour: env("NO_COLOR") != "" || env("TERM") == "dumb", NameOf: a.accountName,
	}
	a.Keyring = a.KeyFiles()
	return a
}

// RunAnother runs another command line on the same streams, and returns its exit status.
func (a *Context) RunAnother(args []string) int {
	terminals := [3]bool{a.InTerminal, a.OutTerminal, a.ErrTerminal}
	other := New(a.Ctx, a.Program, a.Stdin, a.Stdout, a.Err, terminals, a.Env)
	other.answers = a.answers
	return a.Program(other, args)
}

// Action makes the action of a command from its function.
func (a *Context) Action(run func(*Context, *ucli.Context) error) ucli.ActionFunc {
	return func(c *ucli.Context) error { return run(a, c) }
}

// A host that was restored from a backup gets back what it lacks in the course of ordinary commands. What it cannot take is left for
// aergo rejoin.

// HostRecovery is what a command has done about a host that was restored, or on which its ledger has another place.
type HostRecovery struct {
	HasComparedAll     bool // the directories that the user has seen were compared with the host's
	HasTriedMembership bool // see GiveBackMembership
	HasNotedLocation   bool
	HasNewRights       bool // see CopyOrganisation
}

// NoteRights notes whether a fetch has brought changes of rights.
func (h *HostRecovery) NoteRights(did repo.Fetched) {
	h.HasNewRights = h.HasNewRights || did.Directory.Block != did.Directory.Before
}
