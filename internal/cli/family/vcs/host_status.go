package vcs

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

type hostStatusJSON struct {
	Host     string                  `json:"host"`
	Running  bool                    `json:"running"`
	Admin    string                  `json:"first_admin,omitempty"`
	Store    string                  `json:"store,omitempty"`
	Bytes    int64                   `json:"bytes"`
	Ledgers  []*serving.LedgerResult `json:"ledgers"`
	Problems []health.Problem        `json:"problems"`
}

// hostStatus is aergo status in the folder of a host.
func hostStatus(a *command.Context, _ *ucli.Context, f tenant.Folder) (err error) {
	s := hostStatusJSON{Host: f.Root, Running: a.Forwarded != nil, Store: human.WithoutPasswords(f.Store), Bytes: tenant.SizeOf(f.Root)}
	s.Admin, err = f.FirstAdmin()
	if err != nil {
		return err
	}
	s.Ledgers, err = serving.LedgersOf(f)
	if err != nil {
		return err
	}
	s.Problems, err = serving.HostProblems(a, f)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(s)
	}

	state := "stopped"
	if s.Running {
		state = "running"
	}
	a.Say("The host in %s is %s.", f.Root, state)
	a.Columns(append(s.lines(), serving.HostProblemLines(a, s.Problems)...))
	switch {
	case slices.ContainsFunc(s.Problems, serving.IsRestoredProblem):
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

	lines := [][]string{{"  ledgers", serving.CountLedgers(s.Ledgers) + " of " + human.Plural(len(owners), "owner")}}
	if s.Admin != "" {
		lines = append(lines, []string{"  first admin", human.Clean(s.Admin)})
	}
	if s.Store != "" {
		lines = append(lines, []string{"  store", s.Store})
	}
	return append(lines, []string{"  size", human.Size(s.Bytes)})
}
