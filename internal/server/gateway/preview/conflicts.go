package preview

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// listedConflicts is how many conflicts an error describes.
const listedConflicts = 10

// Merge merges a revision into a branch of a tool, and returns the verdicts about its calls. A tool cannot resolve conflicts, so they are an
// error that lists them, and no merge stays open.
func Merge(ctx context.Context, r *repo.Repository, user crypto.Signer, source string, o repo.MergeOptions) ([]ledger.Verdict, error) {
	res, err := r.Merge(ctx, user, source, o)
	return res.Verdicts, refuseConflicts(r, o.Into, res.Conflicts, err)
}

// refuseConflicts aborts a merge or a rebase that has stopped with conflicts, and returns their error. Without conflicts it returns err.
func refuseConflicts(r *repo.Repository, into string, conflicts []repo.Conflict, err error) error {
	hasStopped := len(conflicts) > 0 && (err == nil || fault.Is(err, fault.ReplayDiffers))
	if !hasStopped {
		return err
	}
	return errors.Join(conflictsError(conflicts), r.AbortMerge(into))
}

func conflictsError(conflicts []repo.Conflict) error {
	return fault.New(fault.ReplayDiffers, "Correct these rows on one of the branches, and try again. Or make the change again on a new branch.",
		"nothing was changed, because work would be lost:\n  %s", ConflictLines(conflicts))
}

// ConflictLines describes the first conflicts of a merge in indented lines.
func ConflictLines(conflicts []repo.Conflict) string {
	lines := slicesx.Map(conflicts[:min(len(conflicts), listedConflicts)], conflictLine)
	if more := len(conflicts) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n  ")
}

func conflictLine(c repo.Conflict) string {
	if len(c.Unit) > 0 {
		return c.Text
	}
	path := request.Choice{Contract: c.Contract, Table: c.Table, Key: slicesx.Map(c.Key, sqlvalue.CellText), Column: c.Column}
	if !c.Open() {
		return fmt.Sprintf("%s: %s [%s]", path, c.Text, c.Code)
	}
	return fmt.Sprintf("%s is %s on one branch, and %s on the other", path, sideText(c.InOurs, c.Ours), sideText(c.InTheirs, c.Theirs))
}

func sideText(hasRow bool, cells []any) string {
	if !hasRow {
		return "absent"
	}
	texts := slicesx.Map(cells, func(cell any) string {
		if cell == nil {
			return "NULL"
		}
		return fmt.Sprintf("%.60q", sqlvalue.CellText(cell))
	})
	return strings.Join(texts, ", ")
}
