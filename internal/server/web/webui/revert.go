package webui

import (
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// RevertPlan is the page that shows what a revert would undo.
type RevertPlan struct {
	jsonview.Revert

	Change      Change `json:"-"`
	Branch      string `json:"-"`
	Blocks      string `json:"-"`
	NeedsReview bool   `json:"-"`
	Message     string `json:"-"` // the proposed one
	Refusal     string `json:"-"` // why there is no plan
	Cause       string `json:"-"` // the same in the words of the command
}

// revertRefusals says in the words of the pages why a change cannot be reverted. Other errors keep their own text.
var revertRefusals = map[string]string{
	fault.NotRevertible: "A revert changes only rows, but this has also changed a role or a rule. " +
		"If it is a merge, its page lists the changes that it has brought, and you can revert their rows one by one.",
	fault.RevertSchemaChanged: "The key or the columns of a table have changed, so its earlier rows no longer fit. " +
		"If this is a merge, try the changes that its page lists. Otherwise edit the rows, or import an earlier file.",
	fault.NothingToPick: "This change is not in effect here, or not all of it. A merge or a revert may have undone it.",
}

// revertPage plans the revert of a block or a range A..B, or of the one transaction in the parameter tx. It changes nothing.
func revertPage(v *visit) (page, error) {
	target, err := v.Branch(v.At())
	if err != nil {
		return page{}, err
	}
	plan := RevertPlan{Branch: target.Name, Blocks: v.r.PathValue("blocks"), NeedsReview: target.RequiresReview}
	p := page{name: "revert", Title: "Revert a change", Data: &plan}

	res, err := edit.PlanRevert(v, v.repo, target.Name, plan.Blocks, v.Asked("tx"))
	if refusal := fault.Of(err); refusal != nil && revertRefusals[refusal.ID] != "" && !v.wantsData() {
		plan.Of, plan.Refusal, plan.Cause = jsonview.ID(res.Of), revertRefusals[refusal.ID], refusal.What
		return p, nil
	}
	if err != nil {
		return page{}, err
	}

	if plan.Change, err = v.plannedRevert(res); err != nil {
		return page{}, err
	}
	if plan.Message, err = v.revertMessage(res); err != nil {
		return page{}, err
	}
	plan.Revert = jsonview.RevertOf(res)
	plan.Changes = append([]jsonview.Row{}, plan.Change.Rows...)
	p.list = plan.Changes
	return p, nil
}

func (v *visit) plannedRevert(res repo.RevertResult) (c Change, err error) {
	c = Change{Planned: true, Into: "Now", From: "After the revert", Revisions: []string{res.Target.String()}}
	c.Totals = res.Counts
	v.addRows(&c, res.Changes, res.Counts.Rows())
	for _, name := range res.Altered {
		c.Schema = append(c.Schema, jsonview.SchemaChange{Contract: name, Change: "changed", What: "the schema becomes the earlier one"})
	}

	c.Conflicts.Advice = "This change cannot be reverted, because later work on these rows would be lost. Revert that work first, or edit the rows."
	if omitted := shorten(&res.Conflicts, rowLines); omitted > 0 {
		c.MoreRows = moreRows(omitted)
	}
	c.Conflicts.List, err = v.conflictsOf(c, res.Conflicts, conflictSides{ours: res.Target})
	return c, err
}

// revertMessage proposes a message that names the reverted change.
func (v *visit) revertMessage(res repo.RevertResult) (string, error) {
	var message string
	if res.OfTx.IsZero() {
		b, err := v.History().Read(res.Of)
		if err != nil {
			return "", err
		}
		if message, err = v.Message(b); err != nil {
			return "", err
		}
	} else {
		header, err := v.headerOfCall(res.OfTx)
		if err != nil {
			return "", err
		}
		message = header.Message()
	}

	if strings.TrimSpace(message) == "" {
		return "Revert " + res.Of.Short(), nil
	}
	return "Revert: " + human.Subject(message), nil
}

// revertAddress returns the address of the page that reverts the change of a block on a branch, or "" if the visitor cannot sign that.
func (v *visit) revertAddress(on string, block objectstore.Hash) (string, error) {
	mayRevert, err := v.mayRevertOn(on)
	if err != nil || !mayRevert {
		return "", err
	}
	return address(v.Place+"/revert/"+block.String(), url.Values{}, on), nil
}

// transactionRevertAddress is revertAddress for one transaction.
func (v *visit) transactionRevertAddress(on string, t ledger.TransactionInfo) (string, error) {
	mayRevert, err := v.mayRevertOn(on)
	if err != nil || !mayRevert {
		return "", err
	}
	return address(v.Place+"/revert/"+t.Block.String(), url.Values{"tx": {t.ID.String()}}, on), nil
}

func (v *visit) mayRevertOn(name string) (bool, error) {
	if name == "" || name == mergerequest.Branch || v.Restricted() {
		return false, nil
	}
	return v.mayWriteOn(name)
}
