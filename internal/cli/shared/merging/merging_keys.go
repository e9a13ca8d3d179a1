package merging

import (
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/repo"
)

// AdviseSetval says if a merge or cherry-pick has brought keys to main that are higher than its next ones, and how to move past them.
func AdviseSetval(a *command.Context, m repo.MergeResult, into string) {
	movedMain := into == string(branch.Main) && !m.Block.IsZero() && !m.Target.IsZero() && m.Block != m.Target
	if !movedMain || m.Restarted {
		return
	}
	statements, err := pgschema.SetvalsAfterMerge(a.Ctx, a.Repo, m.Target, m.Block)
	if err != nil {
		a.LeftUndone("The merged keys could not be compared with those of main: %s", human.Clean(err.Error()))
		return
	}
	if len(statements) == 0 {
		return
	}

	a.Note("  The next keys of main are lower than merged ones. If a tool orders rows by key, as some migration tools do, run this at main's SQL port:\n    %s",
		human.CleanLines(strings.Join(statements, "\n    ")))
}
