package sending

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// ShallowText says what a shallow copy lacks, and how to get it.
func ShallowText(s *ledger.Shallow, archives []branch.Archive) string {
	text := fmt.Sprintf("This replica has only the headers of block #%d and earlier blocks", s.Newest)
	switch {
	case s.Contract != "":
		text += fmt.Sprintf(", and only the rows of contract %s", human.Clean(s.Contract))
	case s.NoState:
		text += ", and no rows"
	}
	if len(archives) > 0 {
		return text + ". To get the rest: aergo fetch --unshallow ARCHIVE"
	}
	return text + ". To get the rest: aergo fetch --unshallow"
}

// NotExecuted warns that blocks have arrived which should have been executed again, and were not. If the user has asked for all of
// them, the command fails.
func NotExecuted(a *command.Context, r audit.Report) {
	if r.Unexecuted > 0 && a.Flags.String("verify") == "full" {
		a.LeftUndone("The blocks have arrived, but erased data prevents the full verification of %s. To accept that: aergo verify --full --accept-erased", human.Plural(r.Unexecuted, "block"))
	} else if r.Unexecuted > 0 {
		a.Warn("  %s executed again only in part, because arguments or rows were erased. The results of the other calls may be wrong.", human.Plural(r.Unexecuted, "block"))
	}
	if r.WithoutGas > 0 {
		a.Note("  The gas of %s was not recomputed, because this program was built with another SQLite: aergo explain AG0940", human.Plural(r.WithoutGas, "block"))
	}
	if r.WithoutEVM > 0 {
		a.Warn("  %s not executed again, because this machine lacks the EVM module. The results of all calls in them may be wrong.", human.Plural(r.WithoutEVM, "block"))
		a.Note("  Install it (aergo explain AG0446), then run: aergo verify --full")
	}
}
