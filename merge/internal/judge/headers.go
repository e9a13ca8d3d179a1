package judge

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// judgeHeaders adds a finding if a deploy has a HeaderClash with the head of the target.
func (j *Judge) judgeHeaders(s *sqlcontract.Session, e *incoming.Step) error {
	if e.Class != incoming.Deployment || !e.Unit.Imports() || !s.MergesSchemas() {
		return nil
	}
	if err := e.Locate(); err != nil {
		return err
	}
	v, err := j.Source.VersionsOfDeploy(s, e)
	if v == nil {
		return err
	}
	target, err := j.Past.History.Read(j.Past.Target)
	if err != nil {
		return err
	}
	ours, err := j.Past.Engine.ContractAt(target.State, e.Contract())
	if fault.Is(err, fault.NotDeployed) {
		return nil
	}
	if err != nil {
		return err
	}

	if clash := v.HeaderClash(ours); clash != "" {
		const advice = "; leave the import out, and import its file after the merge, with another name for that column unless the table has its header"
		j.Add(e, finding.Finding{Kind: model.Misplaced, Text: clash + advice})
	}
	return nil
}
