package cli

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

type hostStatusJSON struct {
	Host     string           `json:"host"`
	Running  bool             `json:"running"`
	Admin    string           `json:"first_admin,omitempty"`
	Store    string           `json:"store,omitempty"`
	Bytes    int64            `json:"bytes"`
	Ledgers  []*ledgerResult  `json:"ledgers"`
	Problems []health.Problem `json:"problems"`
}

// hostStatus is aergo status in the folder of a host.
func hostStatus(a *app, _ *ucli.Context, f tenant.Folder) (err error) {
	s := hostStatusJSON{Host: f.Root, Running: a.forwarded != nil, Store: human.WithoutPasswords(f.Store), Bytes: tenant.SizeOf(f.Root)}
	s.Admin, err = f.FirstAdmin()
	if err != nil {
		return err
	}
	s.Ledgers, err = ledgersOf(f)
	if err != nil {
		return err
	}
	s.Problems, err = hostProblems(a, f)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.emit(s)
	}

	state := "stopped"
	if s.Running {
		state = "running"
	}
	a.Say("The host in %s is %s.", f.Root, state)
	a.Columns(append(s.lines(), hostProblemLines(a, s.Problems)...))
	switch {
	case slices.ContainsFunc(s.Problems, isRestoredProblem):
		a.Next("when no clone has newer blocks: aergo branch restore --all")
	case s.Running:
		a.Next("aergo verify · aergo activity")
	default:
		a.Next("aergo serve --root %s", human.ShellWord(f.Root))
	}
	return nil
}

func (s hostStatusJSON) lines() [][]string {
	owners := map[string]bool{}
	for _, l := range s.Ledgers {
		owners[hosting.OwnerOf(l.Place)] = true
	}

	lines := [][]string{{"  ledgers", countLedgers(s.Ledgers) + " of " + human.Plural(len(owners), "owner")}}
	if s.Admin != "" {
		lines = append(lines, []string{"  first admin", human.Clean(s.Admin)})
	}
	if s.Store != "" {
		lines = append(lines, []string{"  store", s.Store})
	}
	return append(lines, []string{"  size", human.Size(s.Bytes)})
}

// writingTask is the task in the problem of a ledger that cannot take writes.
const writingTask = "taking writes"

// hostProblems returns the ledgers that cannot take writes, and the other work that fails in a running host.
func hostProblems(a *app, f tenant.Folder) ([]health.Problem, error) {
	unwritable, err := f.Problems(a.ctx)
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
	if a.forwarded != nil { // it also has the problems of the server's ports and settings
		for _, p := range a.forwarded.Problems {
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

func isRestoredProblem(p health.Problem) bool { return p.Code == fault.RestoredFolder }

// hostProblemLines describes the problems of a host. It gives one line to each ledger that only waits for aergo branch restore.
func hostProblemLines(a *app, list []health.Problem) (lines [][]string) {
	for _, p := range list {
		if isRestoredProblem(p) {
			lines = append(lines, []string{"  restored", a.Paint("33", "!") + " " + p.Ledger + " takes no writes yet (" + p.Code + ")"})
			continue
		}
		p.Task = strings.TrimPrefix(p.Ledger+": "+p.Task, ": ")
		lines = append(lines, problemLines(a, []health.Problem{p})...)
	}
	return lines
}
