package mergeoracle

import (
	"path/filepath"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has what the driver does in clones. The model knows the main of another clone, with its waiting work, as a branch that has the
// name of that clone.

// ownFolder is the name of the replica that has the real branches.
const ownFolder = "alice"

// addClone makes a clone whose edits wait for a push. It has no connection in between, because a host would get them at once.
func (d *driver) addClone(name string) error {
	d.note("aergo clone $SERVER ../%s", name)
	r, err := d.cloneInto(filepath.Join(d.scratch, name))
	if err != nil {
		return err
	}
	d.clones[name] = r.Via(repo.Origin{})
	return nil
}

func (d *driver) isClone(branch string) bool {
	return d.clones[branch] != nil
}

// locate returns the replica that has a branch of the model, and the name of the branch there.
func (d *driver) locate(branch string) (*repo.Repository, string) {
	if d.isClone(branch) {
		return d.clones[branch], "main"
	}
	return d.repo, branch
}

// present is locate for reading. The result shows the waiting work.
func (d *driver) present(branch string) (*repo.Repository, string, error) {
	r, name := d.locate(branch)
	r, err := r.Present(d.ctx, name)
	return r, name, err
}

// fetch updates the replica that has a branch. In a folder it does nothing.
func (d *driver) fetch(branch string) error {
	if d.deployment == inFolder {
		return nil
	}
	r, _ := d.locate(branch)
	return d.connected(r).Refresh(d.ctx)
}

// deliverEdit pushes an edit that the driver's own clone has made on main. Only a server needs that.
func (d *driver) deliverEdit(branch string) error {
	if branch != "main" || d.deployment == inFolder {
		return nil
	}
	if d.deployment == onServer {
		d.note("aergo push")
		if _, err := d.push(branch); err != nil {
			return failf(refused, "the push of an edit of the newest head: %v", err)
		}
	}

	waiting, err := d.waitingSteps(branch)
	if err == nil && len(waiting) > 0 {
		return failf(refused, "an edit of the newest head has not reached the producer")
	}
	return err
}

// push pushes the waiting work of a clone, and returns its plan. A refused request counts as excluded, because the push lists it.
func (d *driver) push(clone string) (repo.MergeResult, error) {
	r, _ := d.locate(clone)
	did, plans, err := r.PushWork(d.ctx, d.key, d.origin, repo.PushOptions{})
	if err != nil {
		return repo.MergeResult{}, err
	}

	result, err := onlyPlan(plans)
	for _, a := range did.Answers {
		if a.Err != nil {
			d.note("# refused: %v", a.Err)
			result.Add(ledger.Verdict{CallSummary: a.Summary})
		}
	}
	return result, err
}

// previewPush returns the plan that a push would have.
func (d *driver) previewPush(clone string) (repo.MergeResult, error) {
	if err := d.fetch(clone); err != nil {
		return repo.MergeResult{}, err
	}
	plans, err := d.clones[clone].PlanWork(d.ctx, d.key)
	if err != nil {
		return repo.MergeResult{}, err
	}
	return onlyPlan(plans)
}

// onlyPlan returns the plan for main, which is the only branch with waiting work.
func onlyPlan(plans []repo.PlannedWork) (repo.MergeResult, error) {
	if len(plans) == 0 {
		return repo.MergeResult{}, nil
	}
	return plans[0].MergeResult, plans[0].Err
}

// settlePush makes a choice in the conflicts of a push, and pushes again after the last one. The result has the findings of both commands.
func (d *driver) settlePush(o operation, choice request.Choice) (repo.MergeResult, error) {
	settled, err := d.clones[o.revision].Settle(d.ctx, d.key, "main", choice)
	if err != nil || len(settled.Conflicts) > 0 {
		return settled, err
	}

	d.note("%s", o)
	pushed, err := d.push(o.revision)
	pushed.Verdicts = append(pushed.Verdicts, settled.Verdicts...)
	pushed.Overwritten = append(pushed.Overwritten, settled.Overwritten...)
	return pushed, err
}

func (d *driver) waitingSteps(branch string) ([]request.Step, error) {
	r, name := d.locate(branch)
	record, err := r.Ledger().Record(name)
	if err != nil {
		return nil, err
	}
	return request.WaitingSteps(r.Ledger(), record.ID)
}

// waitingTransactions returns the transactions that wait in a clone, without their arguments.
func (d *driver) waitingTransactions(clone string) ([]ledger.Body, error) {
	steps, err := d.waitingSteps(clone)
	if err != nil {
		return nil, err
	}

	var all []ledger.Body
	for _, step := range steps {
		for _, t := range step.Transactions {
			header, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return nil, err
			}
			all = append(all, ledger.Body{Id: t.ID(), Header: header})
		}
	}
	return all, nil
}

// dropWaiting gives up the work that waits in a clone.
func (d *driver) dropWaiting(clone string) error {
	r := d.clones[clone]
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return err
	}
	for _, st := range kept {
		d.note("aergo request drop %s", st.ID.Short())
		if err := r.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}
