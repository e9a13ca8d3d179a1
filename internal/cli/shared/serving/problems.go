package serving

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// StatusProblems returns the background work of a repository that fails. Without a daemon, that is what earlier processes have recorded.
func StatusProblems(a *command.Context, r *repo.Repository) []health.Problem {
	dir := metadir.Path(r.Dir(), "")
	err := errors.Join(r.Node(nil).Failed(), r.Node(nil).CannotSign(a.Account()), hook.Failing(dir))
	if _, e := os.Stat(metadir.Path(r.Dir(), "login.toml")); e == nil {
		err = errors.Join(err, sso.Failed(dir))
	}
	list := health.Of(err)
	if err := checkValidators(r); err != nil {
		list = append(list, health.Failure("moving tokens to the present validators", err))
	}
	if a.Forwarded != nil {
		for _, p := range a.Forwarded.Problems {
			if !slices.ContainsFunc(list, func(q health.Problem) bool { return q.Task == p.Task }) {
				list = append(list, p)
			}
		}
	}
	for i := range list {
		list[i].Ledger, list[i].What = "", human.WithoutPasswords(list[i].What)
	}
	return list
}

// ProblemLines describes problems for aergo status.
func ProblemLines(a *command.Context, list []health.Problem) (lines [][]string) {
	for _, p := range list {
		text := a.Paint("33", "!") + " " + p.Task
		if !p.Since.IsZero() {
			text += ", since " + a.Date(p.Since)
		}
		lines = append(lines, []string{"  failing", text + ": " + causeText(p)})
		for next := range strings.Lines(p.Next) {
			lines = append(lines, []string{"", "  " + human.Clean(strings.TrimSpace(next))})
		}
	}
	return lines
}

func causeText(p health.Problem) string {
	if p.Code == "" {
		return human.Clean(p.What)
	}
	return p.Code + " " + human.Clean(p.What)
}

// WarnOfStore says on standard error that the work with the store fails, so the result of a command may be out of date. It also
// does so with --quiet and --json.
func WarnOfStore(a *command.Context) {
	if a.Repo == nil || a.Flags.Command.Name == "status" {
		return
	}
	list := health.Of(a.Repo.Ledger().Store().Failed())
	for i, p := range list {
		if list[i].What = human.WithoutPasswords(p.What); !a.JSON {
			fmt.Fprintf(a.Err, "! %s fails: %s\n", p.Task, causeText(list[i]))
		}
	}
	if a.JSON && len(list) > 0 {
		a.WriteJSON(a.Err, map[string]any{"problems": list})
	}
}
