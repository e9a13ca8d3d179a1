package cli

import (
	"errors"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
)

// runnable returns the commands of a path for the flag parser, each with the next one as its only subcommand.
func (a *app) runnable(path []*cmdline.Command) []*ucli.Command {
	if len(path) == 0 {
		return nil
	}
	return []*ucli.Command{{
		Name: path[0].Name, Flags: path[0].Flags, Subcommands: a.runnable(path[1:]),
		HideHelp: true, OnUsageError: cmdline.FlagValueError, Action: a.dispatch,
	}}
}

// action makes the action of a command from its function.
func (a *app) action(run func(*app, *ucli.Context) error) ucli.ActionFunc {
	return func(c *ucli.Context) error { return run(a, c) }
}

// dispatch runs the command of the command line, in this process or in the daemon that has the repository open.
func (a *app) dispatch(c *ucli.Context) error {
	command, name := a.invocation.Command(), a.invocation.FullName()
	if cmdline.IsFamily(command) {
		return cmdline.UnknownCommand(command.Subcommands, name, c.Args().First())
	}
	a.cmd = c
	if err := cmdline.CheckArguments(name, command, c); err != nil {
		return err
	}

	for {
		if done, err := a.forward(c.String("repo")); done || err != nil {
			return err
		}
		for _, flag := range a.invocation.Overridden {
			a.Note("Warning: %s takes one value, so only the last %[1]s is used.", flag)
		}
		err := a.tracked(name, func() error { return a.runWithCopies(command, c) })
		a.copyOrganisation()
		if err == nil {
			a.updateTeamAfter(command)
			err = a.followValidators()
			a.nextPushChange()
		}
		if a.isDeniedByHost(err) && a.giveBackMembership() {
			if slices.Contains([]string{"fetch", "pull", "push"}, a.invocation.Name()) {
				continue
			}
			return fault.New(fault.PermissionDenied, "It knows you again, so repeat the command.", "the host had lost your membership")
		}
		if !errors.Is(err, errServed) {
			return a.withOriginRestoreAdvice(err)
		}
	}
}
