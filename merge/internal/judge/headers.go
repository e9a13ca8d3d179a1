package judge

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import derives the names of its columns from the headers of its file. If main imports "Margin %" and the branch imports "Margin $",
// both get the same name, and the merged schema would mix their values in one column. This check runs for the deploy of an import, whether
// it has succeeded or failed.

// judgeHeaders adds a finding if a deploy adds a column that the head of the target has for another header.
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
