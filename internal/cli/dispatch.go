package cli

import (
	"errors"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
)

// runnable returns the commands of a path for the flag parser, each with the next one as its only subcommand.
func runnable(a *command.Context, path []*cmdline.Command) []*ucli.Command {
	if len(path) == 0 {
		return nil
	}
	return []*ucli.Command{{
		Name: path[0].Name, Flags: path[0].Flags, Subcommands: runnable(a, path[1:]),
		HideHelp: true, OnUsageError: cmdline.FlagValueError, Action: func(c *ucli.Context) error { return dispatch(a, c) },
	}}
}

// dispatch runs the command of the command line, in this process or in the daemon that has the repository open.
func dispatch(a *command.Context, c *ucli.Context) error {
	declared, name := a.Invocation.Command(), a.Invocation.FullName()
	if cmdline.IsFamily(declared) {
		return cmdline.UnknownCommand(declared.Subcommands, name, c.Args().First())
	}
	a.Flags = c
	if err := cmdline.CheckArguments(name, declared, c); err != nil {
		return err
	}

	for {
		if done, err := forwardToDaemon(a, c.String("repo")); done || err != nil {
			return err
		}
		err := a.Tracked(name, func() error { return copies.RunWithCopies(a, declared, c) })
		hosts.CopyOrganisation(a)
		if err == nil {
			rights.UpdateTeamAfter(a, declared)
			err = rights.FollowValidators(a)
			sending.NextPushChange(a)
		}
		if err == nil {
			return a.CheckComplete()
		}
		a.WarnOfUndone()
		if places.IsDeniedByHost(a, err) && hosts.GiveBackMembership(a) {
			if slices.Contains([]string{"fetch", "pull", "push"}, a.Invocation.Name()) {
				continue
			}
			return fault.New(fault.PermissionDenied, "It knows you again, so repeat the command.", "the host had lost your membership")
		}
		if !errors.Is(err, command.ErrServed) {
			return hosts.WithOriginRestoreAdvice(a, err)
		}
	}
}
