package cli

import (
	"cmp"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/importview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// putInForce shows the plan of a deploy and runs it. outdated fails if the source was made from an older version. command is the
// command line that confirms the deploy; "" means that no confirmation is needed.
func (a *app) putInForce(r *repo.Repository, name, branch, source string, with repo.DeployOptions, outdated func() error, command string) error {
	with.Origin, with.Brief = a.cmd.String("origin"), !a.JSON
	r, err := a.present(r, branch)
	if err != nil {
		return err
	}
	plan, err := r.Plan(a.ctx, branch, name, source)
	if err != nil {
		return err
	}
	a.warnOfModule1(name, source)
	if now, info, err := r.Ledger().Contract(branch, name); err == nil {
		if now.Source == source {
			return a.sayNothingToDeploy(name, info.Version)
		}
		if err := outdated(); err != nil {
			return err
		}
	}
	isStatement := command == ""
	if isStatement {
		importview.PrintSchemaPlan(&a.Printer, plan)
	} else {
		a.Say("%s", strings.TrimSpace(human.CleanLines(plan.String())))
	}
	if err := plan.Forbidden(); err != nil {
		return err
	}
	var report sqlcontract.Report
	r.Observe(report.Observe)
	if a.cmd.Bool("dry-run") {
		with.DryRun = true
		if _, err := r.Deploy(a.ctx, nil, branch, name, source, with); err != nil {
			return a.explained(err, report.Refusal, a.account())
		}
		a.Done("Dry run: the deploy would succeed, and all stored rows fit the contract. Nothing was changed.")
		return a.document(jsonview.Result{Contract: name, Plan: planLines(plan), Class: plan.Summary(), Status: "planned", Changes: []jsonview.Row{}})
	}
	if !isStatement {
		if err := a.confirm("Deploy?", command); err != nil {
			return err
		}
	}
	if a.request != nil {
		return a.ask(r, repo.Deploy{Branch: branch, Contract: name, Source: source, With: with})
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	res, err := a.sending(r).Deploy(a.ctx, key, branch, name, source, with)
	if missing, ok := errors.AsType[*repo.SignaturesMissing](err); ok {
		return a.leave(a.repo, "", missing.Request)
	}
	if fault.Is(err, fault.ContractOwnerChanged) {
		a.adviseProposal(fault.Of(err), branch, name)
	}
	if err == nil && res.Block.IsZero() {
		return a.sayStored(res.Transaction)
	}
	if err != nil && res.Transaction.IsZero() {
		return err
	}
	if err != nil {
		err = a.explained(err, report.Refusal, a.account())
	}
	_, info, infoErr := a.repo.Ledger().Contract(res.Branch, name)
	if a.JSON {
		j := jsonview.ResultOf(res)
		j.Contract, j.Version, j.Plan, j.Class = name, info.Version, planLines(plan), plan.Summary()
		return cmp.Or(a.emit(j), err)
	}
	if err != nil {
		return err
	}
	if infoErr != nil {
		return infoErr
	}
	if isStatement {
		a.Done("The schema is now %s@%d, in %s%s.", name, info.Version, ranIn(res), a.onBranch(res.Branch))
		return nil
	}
	a.Done("Deployed %s@%d in %s%s.", name, info.Version, ranIn(res), a.onBranch(res.Branch))
	a.Next("aergo contract show %s · aergo call %s.ACTION name=value…", name, name)
	return nil
}

func (a *app) sayNothingToDeploy(name string, version int) error {
	a.Done("Nothing to deploy: %s@%d is the current version and has the same source.", name, version)
	return a.document(jsonview.Result{Contract: name, Version: version, Status: "unchanged", Plan: []string{}, Changes: []jsonview.Row{}})
}

// adviseProposal tells a user who may not change a contract who can, and how to propose the change.
func (a *app) adviseProposal(refusal *fault.Error, branch, contract string) {
	l := a.repo.Ledger()
	_, info, err := l.Contract(branch, contract)
	if err != nil || refusal.Next != "" || a.signsFor(info.Owner) { // then a contract that it uses may be the cause
		return
	}
	refusal.Next = "Only " + l.ApproverOf(contract, info.Owner) + " can change the schema of " + contract + " here. Propose it on a branch of your own: aergo switch -c NAME"
}

// onBranch returns " on branch NAME", or "" for the current branch.
func (a *app) onBranch(name string) string {
	if name == "" || a.repo == nil || name == a.repo.Ledger().Current() {
		return ""
	}
	return " on branch " + name
}

func planLines(p sqlcontract.Plan) []string {
	lines := slicesx.Map(p.Entries, sqlcontract.PlanEntry.String)
	for _, sentence := range p.Disclosures {
		lines = append(lines, "! "+sentence)
	}
	if p.Skipped != "" {
		lines = append(lines, "! "+p.Skipped)
	}
	return lines
}
