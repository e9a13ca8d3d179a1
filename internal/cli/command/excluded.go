package command

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// A merge that excludes a call is made all the same, so its command goes on: it updates the working copies, and closes merge requests.
// Only then does it fail, because the exit status 0 says that everything has arrived.

// NoteMerge records the work that a merge of the command has excluded. Do not call it for a dry run.
func (a *Context) NoteMerge(m repo.MergeResult) {
	showsOtherMerges := m.Kind == "fast-forward"
	if len(m.Conflicts) > 0 || showsOtherMerges {
		return
	}
	for _, v := range m.Verdicts {
		if v.IsLost {
			a.excluded = append(a.excluded, v.CallSummary)
		}
	}
}

// listedExclusions is the number of transactions that the error of checkAllArrived names.
const listedExclusions = 3

// checkAllArrived fails if a merge of the command has excluded work.
func (a *Context) checkAllArrived() error {
	n := len(a.excluded)
	if n == 0 {
		return nil
	}
	lines := []string{fmt.Sprintf("not everything has arrived, because %s %s excluded:", human.Plural(n, "change"), human.Were(n))}
	for _, c := range a.excluded[:min(n, listedExclusions)] {
		lines = append(lines, human.Clean(c.Text+": "+c.Reason))
	}
	if more := n - listedExclusions; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return fault.New(fault.MergeIncomplete, "Any other work is merged. Make an excluded change again if it is still wanted.", "%s", strings.Join(lines, "\n  "))
}
