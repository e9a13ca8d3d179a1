package copies

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/repo"
)

// WorkingCopyStatus is a working copy in the output of aergo status.
type WorkingCopyStatus struct {
	Database string `json:"database"`
	File     string `json:"file"`
	workingcopy.Status
	Rows    map[string]int `json:"rows"`              // the number of uncommitted rows, by table; internal tables only if no other has any
	Problem string         `json:"problem,omitempty"` // why the file cannot be compared
}

// WorkingCopyStatuses compares the working copies with their bases.
func WorkingCopyStatuses(a *command.Context) (list []WorkingCopyStatus, err error) {
	return list, EachWorkingCopy(a, func(_ *repo.Repository, c *workingcopy.Copy) (err error) {
		s := WorkingCopyStatus{Database: c.Name, File: c.Path}
		s.Status, s.Rows, err = c.CountChanges()
		if f := fault.Of(err); f != nil {
			s.Problem, err = f.What, nil
		}
		list = append(list, s)
		return err
	})
}

// NoteUncommitted names the working copies with changes that a merge request of the current branch lacks.
func NoteUncommitted(a *command.Context) error {
	list, err := WorkingCopyStatuses(a)
	for _, s := range list {
		if len(s.Rows)+len(s.Schema) > 0 {
			a.Warn("The request lacks the uncommitted changes of %s. To add them: aergo commit, then: aergo push", human.Clean(s.File))
		}
	}
	return err
}

// maxNamedTables is the number of changes that a line of aergo status names.
const maxNamedTables = 6

func (s WorkingCopyStatus) String() string {
	changes := slices.Concat(s.Notes, slicesx.Map(s.Schema, func(c plaindb.SchemaChange) string { return c.Name }))
	for _, table := range slices.Sorted(maps.Keys(s.Rows)) {
		if s.Kind != workingcopy.SQLiteFile && table == plaindb.LayoutTable {
			changes = append(changes, "spelling or format")
			continue
		}
		changes = append(changes, human.Plural(s.Rows[table], "row")+" in "+table)
	}
	if more := len(changes) - maxNamedTables; more > 0 {
		changes = append(changes[:maxNamedTables], fmt.Sprintf("and %d more", more))
	}
	text := "nothing to commit"
	switch {
	case s.Problem != "":
		text = s.Problem
		if first, _, hasList := strings.Cut(text, ":\n"); hasList {
			text = first + ": aergo diff"
		}
	case s.Missing:
		text = "the file is missing: aergo checkout " + s.Database
	case s.Behind && s.Absent:
		text = "which this branch lacks: aergo track " + human.ShellWord(s.File)
	case len(changes) == 0 && s.Waits:
		text = "behind the branch, with commits that wait: aergo push"
	case len(changes) > 0 && s.Behind:
		text = "behind the branch, with uncommitted changes (" + strings.Join(changes, ", ") + "): aergo commit"
	case len(changes) > 0:
		text = "uncommitted changes (" + strings.Join(changes, ", ") + "): aergo commit"
	case s.Behind:
		text = "not the version of this branch: aergo checkout " + s.Database
	}
	return human.Clean(s.File + " as " + s.Database + ", " + text)
}
