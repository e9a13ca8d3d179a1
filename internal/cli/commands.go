package cli

import (
	"errors"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/historycmd"
)

// commands returns all commands, by family and in the order of aergo help -a.
func (a *app) commands() []*ucli.Command {
	hosts, past := a.hosts(), historycmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Status: &a.status, Open: a.open, Close: a.close, InRepo: a.inRepo, Merges: a.merges,
		Emit: a.emit, Document: a.document, EmitLine: a.emitLine, ReadContract: a.readContract, BranchError: a.branchError, NoteBlock: a.noteBlock, KeyBegin: a.keyBegin,
	}
	verbs := []*ucli.Command{
		a.initCommand(), a.cloneCommand(), a.migrateCommand(), hosts.JoinCommand(), a.publishCommand(), a.loginCommand(), a.keyCommand(), a.demoCommand(),
		a.deployCommand(), a.callCommand(), a.sendCommand(), a.requestCommand(), a.submitCommand(), a.giveCommand(), a.fetchCommand(), a.pullCommand(), a.pushCommand(), a.followCommand(), a.syncCommand(), a.remoteCommand(), a.importCommand(), a.exportCommand(), a.queryCommand(), a.sqlCommand(), a.statusCommand(),
		a.putCommand(), a.lsCommand(), a.getCommand(), a.catCommand(), a.rmCommand(),
		a.logCommand(), a.showCommand(), past.DiffCommand(), past.BlameCommand(), past.GrepCommand(), past.BisectCommand(), past.WhatIfCommand(), past.EventsCommand(), a.onCommand(), a.dbCommand(), a.contractCommand(), a.testCommand(),
		a.branchCommand(), a.switchCommand(), a.tagCommand(), a.approveCommand(), a.mergeCommand(), a.conflictsCommand(), a.resolveCommand(),
		a.cherryPickCommand(), a.revertCommand(), a.rebaseCommand(), a.undoCommand(), past.ReflogCommand(), a.gcCommand(),
		hosts.InviteCommand(), hosts.TeamCommand(), hosts.OrgCommand(), hosts.DeviceCommand(),
		a.withContractRoles(a.orLocal(hosts.AccessCommand(), a.localAccess)), a.orLocal(hosts.RemoveCommand(), a.localRemove),
		a.identityCommand(), a.grantCommand(), a.revokeCommand(), a.visibilityCommand(), a.eraseCommand(), a.peersCommand(), a.banCommand(), a.serveCommand(), a.nodeCommand(), a.storeCommand(), a.tokenCommand(), a.directoryCommand(), a.verifyCommand(), a.proofCommand(), a.licenceCommand(), a.bundleCommand(), a.gitCommand(), a.linkCommand(),
		a.explainCommand(), a.configCommand(), a.completionCommand(), a.versionCommand(), a.helpCommand(),
	}
	for _, c := range verbs {
		a.prepare("aergo", c)
	}
	return verbs
}

func (a *app) prepare(parent string, c *ucli.Command) {
	c.HideHelp = true
	c.OnUsageError = cmdline.FlagValueError
	name := parent + " " + c.Name
	if text := described()[strings.TrimPrefix(name, "aergo ")]; text != "" {
		c.Description = text
	}
	for _, f := range c.Flags {
		if repeated, ok := f.(*ucli.StringSliceFlag); ok {
			repeated.KeepSpace = true // otherwise the parser trims each value
		}
	}
	cmdline.AddMessageFlag(name, c, &a.message)
	for _, s := range c.Subcommands {
		a.prepare(name, s)
	}
	if cmdline.IsFamily(c) {
		family := c
		c.Action = func(ctx *ucli.Context) error {
			return cmdline.UnknownCommand(family.Subcommands, name, ctx.Args().First())
		}
		return
	}
	action := c.Action
	c.Action = func(ctx *ucli.Context) error {
		a.cmd = ctx
		if err := cmdline.CheckArguments(name, ctx); err != nil {
			return err
		}
		for {
			if done, err := a.forward(name, ctx.String("repo")); done || err != nil {
				return err
			}
			err := action(ctx)
			if err == nil {
				a.nextPushChange()
			}
			if !errors.Is(err, errServed) {
				return err
			}
		}
	}
}
