package cli

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// confirmSuspects shows the columns that look like references to the rows which some choices give other keys. It records in the choices
// whether these columns follow.
func confirmSuspects(a *app, r *repo.Repository, m repo.MergeResult, choices []request.Choice) error {
	suspects := mergechoice.NewSuspects(r.Ledger(), m.Target, m.Source)
	var shown, unknown []string
	for _, row := range m.RowsKeptBy(choices...) {
		columns, err := suspects.Of(row.Contract, row.Table)
		if err != nil {
			return err
		}
		for _, column := range columns {
			shown = append(shown, row.Contract+"."+column+" → "+row.Table)
		}
		if columns, err = suspects.Of(row.Contract, ""); err != nil {
			return err
		}
		for _, column := range columns {
			unknown = append(unknown, row.Contract+"."+column)
		}
	}
	if len(unknown) > 0 {
		a.Note("Warning: these columns look like references to an unknown table, and keep their values unless a rule names it (aergo rules):\n  %s", distinctLines(unknown))
	}
	if len(shown) == 0 {
		return nil
	}

	follows, err := a.acceptsSuspects(shown)
	for i := range choices {
		choices[i].FollowsReferences = follows && choices[i].Take == merge.Both
	}
	return err
}

// acceptsSuspects shows some columns that look like references, and tells whether they are to follow their rows. Without a terminal or
// --yes, they keep their values.
func (a *app) acceptsSuspects(columns []string) (bool, error) {
	a.Note("These columns look like references to rows that get other keys, but have no foreign key:\n  %s", distinctLines(columns))
	if a.cmd.Bool("yes") {
		a.Note("They follow these rows.")
		return true, nil
	}
	if !a.inTerminal || a.JSON {
		a.Note("Warning: they keep their values, and may now point to other rows. To let them follow, abort or undo this merge, and repeat it with --both --yes.")
		return false, nil
	}

	answer, err := a.prompt("Are they references, which must follow these rows? [y]es, [n]o, [q]uit:")
	switch {
	case err != nil:
		return false, err
	case answer == "y" || answer == "yes":
		return true, nil
	case answer == "n" || answer == "no":
		return false, nil
	}
	return false, fault.New(fault.Declined, "", "you did not answer, so nothing was changed")
}

// distinctLines returns some texts in order, each once, on indented lines.
func distinctLines(texts []string) string {
	distinct := slices.Compact(slices.Sorted(slices.Values(texts)))
	return human.CleanLines(strings.Join(distinct, "\n  "))
}
