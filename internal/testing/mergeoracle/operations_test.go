package mergeoracle

import (
	"fmt"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A command is a way to bring work to a branch.
type command string

const (
	mergeCommand  command = "merge"
	pullCommand   command = "pull"
	rebaseCommand command = "rebase"
	pickCommand   command = "cherry-pick"
	pushCommand   command = "push"  // its revision is the name of a clone
	fetchCommand  command = "fetch" // it is no operation, because it merges nothing
)

// An operation brings the work of a revision to a branch.
type operation struct {
	command  command
	revision string
	into     string
	dryRun   bool
}

func (o operation) String() string {
	text := fmt.Sprintf("aergo %s %s", o.command, o.revision)
	if o.command == pullCommand || o.command == pushCommand {
		text = "aergo " + string(o.command)
	}
	return text
}

func (d *driver) run(o operation) (repo.MergeResult, error) {
	switch o.command {
	case pushCommand:
		if o.dryRun {
			return d.previewPush(o.revision)
		}
		return d.push(o.revision)
	case rebaseCommand:
		options := repo.RebaseOptions{Into: o.into, DryRun: o.dryRun}
		result, err := d.repo.RebaseWith(d.ctx, d.key, o.revision, options)
		return result.MergeResult, err
	case pickCommand:
		options := repo.PickOptions{Into: o.into, DryRun: o.dryRun}
		return d.repo.CherryPick(d.ctx, d.key, o.revision, options)
	}

	options := repo.MergeOptions{Into: o.into, DryRun: o.dryRun, Update: o.command == pullCommand}
	return d.repo.Merge(d.ctx, d.key, o.revision, options)
}

// replicaOf returns the replica in which an operation runs.
func (d *driver) replicaOf(o operation) *repo.Repository {
	r, _ := d.locate(o.revision)
	return r
}

// settle makes a choice in the open conflicts of an operation. The last choice completes the operation.
func (d *driver) settle(o operation, choice request.Choice) (repo.MergeResult, error) {
	if o.command == pushCommand {
		return d.settlePush(o, choice)
	}
	return d.repo.Settle(d.ctx, d.key, o.into, choice)
}

// choiceAbout returns the choice of a side in a conflict.
func choiceAbout(c repo.Conflict, side merge.Side) request.Choice {
	if len(c.Unit) > 0 {
		return request.Choice{Transaction: c.Unit[0].Transaction.String(), Take: side}
	}

	choice := request.Choice{Contract: c.Contract, Table: c.Table, Column: c.Column, Take: side}
	for _, value := range c.Key {
		choice.Key = append(choice.Key, text(value))
	}
	return choice
}

// isExcluded reports whether a verdict lists its transaction as one that did not arrive.
func isExcluded(v ledger.Verdict) bool {
	return !v.Included && !v.Restated
}
