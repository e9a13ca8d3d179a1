package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/contractcmd"
	"github.com/aergo-git/aergo-git/internal/cli/copycmd"
	"github.com/aergo-git/aergo-git/internal/cli/historycmd"
	"github.com/aergo-git/aergo-git/internal/cli/hookcmd"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/proofcmd"
	"github.com/aergo-git/aergo-git/internal/cli/restorecmd"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/cli/tablecmd"
	"github.com/aergo-git/aergo-git/internal/cli/tokencmd"
	"github.com/aergo-git/aergo-git/internal/cli/upkeepcmd"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// commands returns all commands, by family and in the order of aergo help -a.
func (a *app) commands() []*ucli.Command {
	copies, upkeep := a.workingCopies(), a.upkeep()
	hosts, past := a.hosts(), historycmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Status: &a.status, Open: a.open, Close: a.close, InRepo: a.inRepo, Merges: a.merges, Uncommitted: copies.Uncommitted,
		Emit: a.emit, Document: a.document, EmitLine: a.emitLine, ReadContract: a.readContract, BranchError: a.branchError, NoteBlock: a.noteBlock, KeyBegin: a.keyBegin,
	}
	back := restorecmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Status: &a.status, OpenSigning: a.openSigning, Pushes: a.pushes, NextPush: a.nextPush,
		Merges: a.merges, Emit: a.emit, Confirm: a.confirm, BranchError: a.branchError,
	}
	proofs := proofcmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Disk: a.disk, Open: a.open, Opened: func() *repo.Repository { return a.repo }, InRepo: a.inRepo, Key: a.key,
		Emit: a.emit, Document: a.document, Path: a.path, Output: a.output, ReadText: a.readText, WriteBinary: a.writeBinary,
		ExpectedLedger: a.expectedLedger, KeyBegin: a.keyBegin, AtRevision: a.atRevision, OpenFile: a.openFile, ServerFlag: serverFlag(), Connect: a.connectToRead,
	}
	tables := tablecmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Disk: a.disk, Open: a.open, Key: a.key, Contract: a.contract, Emit: a.emit, Document: a.document,
		Path: a.path, Output: a.output, Confirm: a.confirm, UntilClear: a.untilClear, OnBranch: a.onBranch, PlanLines: planLines,
	}
	verbs := []*ucli.Command{
		a.initCommand(), a.cloneCommand(), copies.TrackCommand(), a.migrateCommand(), hosts.JoinCommand(), a.publishCommand(), a.loginCommand(), a.keyCommand(), a.demoCommand(),
		a.deployCommand(), a.callCommand(), a.sendCommand(), a.requestCommand(), copies.Following(a.submitCommand()), a.giveCommand(), copies.Following(a.fetchCommand()), copies.Guarded(a.pullCommand()), copies.Following(a.pushCommand()), a.followCommand(), a.syncCommand(), a.remoteCommand(), tables.ImportCommand(), tables.ExportCommand(), a.queryCommand(), copies.Following(a.sqlCommand()), a.statusCommand(),
		a.putCommand(), a.lsCommand(), a.getCommand(), a.catCommand(), a.rmCommand(),
		copies.CommitCommand(), copies.CheckoutCommand(), a.logCommand(), a.showCommand(), past.DiffCommand(), past.BlameCommand(), past.GrepCommand(), past.BisectCommand(), past.WhatIfCommand(), past.EventsCommand(), a.hooks().Command(), a.dbCommand(), a.contractCommand(), a.contractFiles().TestCommand(),
		a.branchCommand(), copies.Following(a.switchCommand()), a.tagCommand(), a.approveCommand(), copies.Guarded(a.mergeCommand()), a.conflictsCommand(), copies.Guarded(a.resolveCommand()),
		copies.Guarded(a.cherryPickCommand()), copies.Guarded(back.RevertCommand()), copies.Guarded(back.RestoreCommand()), copies.Guarded(a.rebaseCommand()), copies.Guarded(a.undoCommand()), past.ReflogCommand(), upkeep.GCCommand(), upkeep.ArchiveCommand(),
		hosts.InviteCommand(), hosts.TeamCommand(), hosts.OrgCommand(), hosts.DeviceCommand(),
		a.withContractRoles(a.orLocal(hosts.AccessCommand(), a.localAccess)), a.orLocal(hosts.RemoveCommand(), a.localRemove),
		a.identityCommand(), a.grantCommand(), a.revokeCommand(), a.visibilityCommand(), upkeep.EraseCommand(), a.peersCommand(), a.banCommand(), a.serveCommand(), a.nodeCommand(), a.storeCommand(), a.tokens().Command(), a.directoryCommand(), upkeep.VerifyCommand(), a.stamps().Command(), proofs.ProofCommand(), proofs.LicenceCommand(), upkeep.BundleCommand(), a.gitCommand(), a.linkCommand(),
		a.sessions().Command(), a.explainCommand(), a.configCommand(), a.completionCommand(), a.versionCommand(), a.helpCommand(),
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
			err := a.tracked(name, func() error { return action(ctx) })
			if err == nil {
				err = a.followValidators()
				a.nextPushChange()
			}
			if !errors.Is(err, errServed) {
				return err
			}
		}
	}
}

// daemonTarget returns nil unless a daemon runs the command.
func (a *app) daemonTarget() *daemon.Target {
	if a.forwarded == nil {
		return nil
	}
	return &a.forwarded.Target
}

// tokens returns what the commands that make tokens need.
func (a *app) tokens() tokencmd.Env {
	return tokencmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Daemon: a.daemonTarget(), Cmd: func() *ucli.Context { return a.cmd }, InRepo: a.inRepo, DaemonConfig: a.daemonConfig,
		Emit: a.emit, Document: a.document, Hosts: a.hosts(), Hosted: a.hosted, Direct: a.direct, Refresh: a.refresh,
		Contract: a.contract, FindAction: a.findAction, HoldsRole: a.holdsRole, GrantsOf: grantsOf, Change: a.change, Changes: a.changes, Revoking: a.revoking,
	}
}

// hooks returns what the commands that add hooks need.
func (a *app) hooks() hookcmd.Env {
	return hookcmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Daemon: a.daemonTarget(), Tokens: a.tokens(), InRepo: a.inRepo, Contract: a.contract, Reviews: a.reviews,
		Account: a.account, AccountOf: a.accountOf, AbsolutePath: a.absolutePath, Emit: a.emit,
	}
}

// contractFiles returns what the commands for the source files of contracts need.
func (a *app) contractFiles() contractcmd.Env {
	return contractcmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Disk: a.disk, Status: &a.status, Open: a.open, ErrServed: errServed,
		Document: a.document, Fail: a.fail, Path: a.path, Output: a.output, ReadText: a.readText,
	}
}

// workingCopies returns what the commands for working copies need.
func (a *app) workingCopies() copycmd.Env {
	return copycmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Output: a.output, Open: a.open, Current: a.openCurrent, Close: a.close, Submit: a.submitOrAsk, Extended: a.extended, Document: a.document,
		Dir: func() string { return a.absolutePath(cmp.Or(a.cmd.String("repo"), ".")) }, // a daemon has another current folder
		Path: func(given string) string {
			path, _ := filepath.Abs(a.absolutePath(given)) // without a current folder, no ledger was found either
			return path
		},
	}
}

// upkeep returns what verify, bundle, archive, gc and erase need.
func (a *app) upkeep() upkeepcmd.Env {
	return upkeepcmd.Env{
		Printer: &a.Printer, Ctx: a.ctx, Disk: a.disk, OpenWith: a.openWith, InRepo: a.inRepo, RepoDir: a.repoDir, Key: a.key, NamedKey: a.namedKey,
		Emit: a.emit, Document: a.document, Path: a.path, Absolute: a.absolutePath, Output: a.output, ExpectedLedger: a.expectedLedger,
		KeyBegin: a.keyBegin, AtRevision: a.atRevision, Changes: a.changes, Kept: keptIn, Confirm: a.confirm, SayFetched: a.sayFetched, Unusual: a.unusual, Stamps: a.stamps(),
		Keys: func() keyring.Keyring { return a.keyring }, ChosenKey: a.ledgerKeyName, Identity: a.decrypter,
		Program: func() string { return fmt.Sprintf("%s, engine %d", build(), thisVersion().Engine) },
		EraseHistory: func(values []string) (int, error) {
			if a.forwarded != nil {
				return a.forwarded.user.EraseHistory(values)
			}
			return shell.EraseHistory(a.env, values)
		},
	}
}
