package merging

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// OpenRequestAdvice is the error of a merge on a host for somebody who may not decide it.
func OpenRequestAdvice(source, into string, denied error) error {
	source = cmp.Or(human.ShellWord(source), "BRANCH")
	next := fault.Advise(fault.MakeRequest, "Open a merge request: aergo request open %s --into %s --title TEXT", source, into)
	return fault.Advised(fault.NotProducer, next, "%w", denied)
}

// CloseMergedRequests closes the merge requests that a merge by another producer has brought into a branch.
func CloseMergedRequests(a *command.Context, into string) error {
	if !places.Hosted(a) || client.Produces(a.Repo, a.Account(), into) {
		return nil
	}
	e, err := Reviews(a)
	if err != nil {
		return err
	}
	return e.CatchUp()
}
