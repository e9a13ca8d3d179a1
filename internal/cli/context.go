package cli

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
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// app is the context that all commands share: the streams, the global flags, the user's files and keys, and the repository once a
// command has opened it.
type app struct {
	render.Printer
	ctx        context.Context
	env        func(string) string
	locksRows  bool // the transactions of aergo sql do
	stdin      io.Reader
	stdout     io.Writer // standard output without the buffer of the printer
	inTerminal bool
	answers    *bufio.Reader // of stdin, see prompt

	program    program            // runs another command line
	args       []string           // the command line
	invocation cmdline.Invocation // the same, parsed
	disk       forward.Disk       // the user's files
	keyring    keyring.Keyring    // the user's keys
	forwarded  *forwardedCommand  // nil unless a daemon runs the command

	dir     string                // -C; paths on the command line are relative to it
	request *cmdline.RequestFlags // flags of aergo request; nil if the command does not begin with it
	message string                // --message
	status  int                   // exit status of a successful command, such as 1 for diff --exit-code

	cmd      *ucli.Context
	repo     *repo.Repository
	cloneDir string                   // the folder of the clone that the command makes
	names    map[string]string        // cache of NameOf
	mine     []keyring.Key            // public keys in the key folder, read by NameOf
	keyed    map[string]crypto.Signer // keys that this command has opened, by name

	onServer objectstore.Account // the user's account in the ledger of --server
	tokenKey string              // the name of the key that stands for the access token of aergo clone

	othersSign bool // see earlierForm

	toldAhead bool        // see ahead
	requested bool        // the command has left a request that has not run
	changed   []dd.Change // what the command has applied to the directory, or requested
	held      *[]any      // see extended
	atOnce    bool        // the command's changes go to any origin without a push, and not only to a host
	recovery  hostRecovery
	unpushed  bool // the command has changed rights or run requests, and has not pushed them

	waitingBranch string // for which the command has stored a change; runWithCopies says how to send it
	pushDeclined  bool   // see deliverForBranch

	onlyAskedHost bool          // the command has worked on a host, so the clone lacks its changes
	teamUpdated   bool          // see updateTeamAfter
	invitee       roles.Invitee // gets the roles of the team's tables before joining
}

// A program runs a command line in a context, and returns its exit status. It knows all commands, so a family of commands gets it
// through the context.
type program func(a *app, args []string) int

// newApp prepares one run of the command. terminals tells which of the three streams are terminals.
func newApp(ctx context.Context, p program, stdin io.Reader, stdout, stderr io.Writer, terminals [3]bool, env func(string) string) *app {
	a := &app{ctx: ctx, program: p, env: env, stdin: stdin, stdout: stdout, inTerminal: terminals[0]}
	a.Printer = render.Printer{
		Out: bufio.NewWriterSize(stdout, 32<<10), Err: stderr, OutTerminal: terminals[1], ErrTerminal: terminals[2],
		NoColour: env("NO_COLOR") != "" || env("TERM") == "dumb", NameOf: a.accountName,
	}
	a.keyring = a.keyFiles()
	return a
}

// runAnother runs another command line on the same streams, and returns its exit status.
func (a *app) runAnother(args []string) int {
	terminals := [3]bool{a.inTerminal, a.OutTerminal, a.ErrTerminal}
	other := newApp(a.ctx, a.program, a.stdin, a.stdout, a.Err, terminals, a.env)
	other.answers = a.answers
	return a.program(other, args)
}
