package cmdline

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
)

// A Command declares all that the program knows about a command. The zero value of each property is the usual case, and grants nothing.
type Command struct {
	Name        string
	Usage       string // one line for the lists of commands
	ArgsUsage   string // the arguments, which also decides how many it takes, see ArgumentsIn
	Description string // the rest of its help, in lines of at most 100 characters
	Category    string // one of Families; a subcommand has none
	Everyday    int    // its position in the short list of aergo help, from 1

	Flags       []ucli.Flag
	Action      ucli.ActionFunc
	Subcommands []*Command

	TakesMessage bool       // it signs a transaction, a merge or a change of rights, and so has --message
	PrintsRows   bool       // --format applies to it
	Requestable  bool       // it can follow aergo request
	ShowsWaiting bool       // it only reads, and includes the work that waits for a push
	Completes    Completion // what the Tab key offers for its arguments
	UpdatesTeam  bool       // it may bring new tables or change the admins, see rights.UpdateTeamAfter
	Copies       CopyRule   // what it does to the working copies

	// RunsLocally tells whether the command stays in the user's process although a daemon has the repository open. It also holds for
	// the subcommands. If it is nil, the daemon runs the command.
	RunsLocally func(*ucli.Context) bool
	// Rights says what a daemon that runs the command may ask of the user's process. It may be nil.
	Rights func(*ucli.Context) forward.Rights
	// ActsOnServer says that it also works in the folder of a host, so it is forwarded from there too.
	ActsOnServer bool
	// OutlivesInterrupt says that on a terminal an interrupt only ends its current step.
	OutlivesInterrupt bool

	// TakesCommand says that another command may follow it. Its own flags then become Invocation.Request.
	TakesCommand bool
	// ValuesAreNames says that no value of its flags begins with a dash, so that a switch may stand between a flag and its value.
	ValuesAreNames bool
	// ExtraArgument returns a better error for too many arguments. It may be nil.
	ExtraArgument func(*ucli.Context) error
	// FlagHint returns advice about a flag that the command does not have. It may be nil.
	FlagHint func(name string) string
	// GasAdvice says how to go on after its transaction has run out of gas, if it has no --gas.
	GasAdvice string
}

// AddCommonFlags gives a command and its subcommands the flags that their properties ask for. --message stores its value in message.
func (c *Command) AddCommonFlags(message *string) {
	for _, f := range c.Flags {
		if repeated, ok := f.(*ucli.StringSliceFlag); ok {
			repeated.KeepSpace = true // otherwise the parser trims each value
		}
	}
	if c.TakesMessage {
		c.Flags = append(c.Flags, &ucli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "add the message `TEXT`", Action: func(_ *ucli.Context, text string) error {
			*message = text
			return wire.CheckMessage(text)
		}})
	}
	for _, sub := range c.Subcommands {
		sub.AddCommonFlags(message)
	}
}

// Always is the RunsLocally of a command that needs no open repository, or creates one.
func Always(*ucli.Context) bool { return true }

// A Completion is a kind of argument.
type Completion int

const (
	Files Completion = iota + 1
	Folders
	Commands
	Shell
	ErrorCode
	Keys
	Role
	ActionAndArguments
	Branch
	Revisions
	RevisionRanges
	Contracts
	Table
)

// A CopyRule says how a command that may move the current branch treats the working copies.
type CopyRule int

const (
	// Follow updates them afterwards. One that is in use or has changes stays behind.
	Follow CopyRule = iota + 1
	// MustFollow also refuses to begin unless they can follow.
	MustFollow
	// MustFollowMerge is MustFollow for those that a merge of the first argument may change.
	MustFollowMerge
)
