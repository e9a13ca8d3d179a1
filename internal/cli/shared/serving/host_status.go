package serving

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// writingTask is the task in the problem of a ledger that cannot take writes.
const writingTask = "taking writes"

// HostProblems returns the ledgers that cannot take writes, and the other work that fails in a running host.
func HostProblems(a *command.Context, f tenant.Folder) ([]health.Problem, error) {
	unwritable, err := f.Problems(a.Ctx)
	if err != nil {
		return nil, err
	}

	list, isNamed := []health.Problem{}, map[string]bool{}
	for _, l := range unwritable {
		p := health.Failure(writingTask, l.Err)
		p.Ledger, isNamed[l.Place] = l.Place, true
		list = append(list, p)
	}
	if f.Host != nil {
		others := health.Of(f.Host.Health.Err())
		list = append(list, slices.DeleteFunc(others, func(p health.Problem) bool { return isNamed[p.Ledger] })...)
	}
	if a.Forwarded != nil { // it also has the problems of the server's ports and settings
		for _, p := range a.Forwarded.Problems {
			isListed := slices.ContainsFunc(list, func(q health.Problem) bool { return q.Ledger == "" && q.Task == p.Task })
			if p.Ledger == "" && !isListed {
				list = append(list, p)
			}
		}
	}
	for i := range list {
		list[i].What = human.WithoutPasswords(list[i].What)
	}
	return list, nil
}

// IsRestoredProblem reports whether a problem is that of a folder which was restored from a backup.
func IsRestoredProblem(p health.Problem) bool { return p.Code == fault.RestoredFolder }

// HostProblemLines describes the problems of a host. It gives one line to each ledger that only waits for aergo branch restore.
func HostProblemLines(a *command.Context, list []health.Problem) (lines [][]string) {
	for _, p := range list {
		if IsRestoredProblem(p) {
			lines = append(lines, []string{"  restored", a.Paint("33", "!") + " " + p.Ledger + " takes no writes yet (" + p.Code + ")"})
			continue
		}
		p.Task = strings.TrimPrefix(p.Ledger+": "+p.Task, ": ")
		lines = append(lines, ProblemLines(a, []health.Problem{p})...)
	}
	return lines
}
