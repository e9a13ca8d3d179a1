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
	var shown []string
	for _, row := range m.RowsKeptBy(choices...) {
		columns, err := suspects.Of(row.Contract, row.Table)
		if err != nil {
			return err
		}
		for _, column := range columns {
			if text := row.Contract + "." + column + " → " + row.Table; !slices.Contains(shown, text) {
				shown = append(shown, text)
			}
		}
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
	a.Note("These columns look like references to rows that get other keys, but have no foreign key:\n  %s", human.CleanLines(strings.Join(columns, "\n  ")))
	if a.cmd.Bool("yes") {
		a.Note("They follow these rows.")
		return true, nil
	}
	if !a.inTerminal || a.JSON {
		a.Note("Warning: they keep their values, and may now point to other rows. They would follow with --yes.")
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
