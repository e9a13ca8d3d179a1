package judge

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// conflictsInGeneratedActions tells whether a deploy is excluded only because both sides have generated the actions of a table again.
func (j *Judge) conflictsInGeneratedActions(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) (bool, error) {
	if e.Class != incoming.Deployment || receipt.Code != fault.DeployOutdated || !s.MergesSchemas() || j.Terms.OnlyReplay {
		return false, nil
	}
	v, err := j.Source.VersionsOfDeploy(s, e)
	if err != nil || v == nil || !v.MayRepeat() {
		return false, err
	}
	_, merges, err := j.Past.Engine.MergeImported(v.Before, v.Ours, v.After)
	return merges, err
}
