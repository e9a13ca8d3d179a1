package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/request"
)

// Each side has a new row, and the two cannot both stay as they are. The choice merge.Both loses neither. If the rows have one UNIQUE value, it
// makes one row of them. If they have only one number, the source's row gets another one. The choice always names the source's row.
//
// Two rows with one UNIQUE value are no conflict of their own. They break a constraint, or keep a transaction from arriving. So the choice
// also applies to these two kinds of conflict.

// CanKeepBoth reports whether the conflict is about two new rows with one number or one UNIQUE value, so that merge.Both can settle it.
func (c Conflict) CanKeepBoth() bool { return c.hasOneRowid() || c.renumbers || c.JoinsRows() }

// hasOneRowid tells whether the conflict is about two rows of a plain database with one number.
func (c Conflict) hasOneRowid() bool { return c.numbered && c.Kind == string(merge.KindKey) }

// takesBothFor tells whether a choice of merge.Both applies to a conflict that it matches. SQLite has chosen the numbers of a plain database,
// but an integer key of a contract may have a meaning, as a year has. So while a plain database has such a conflict, the choice renumbers the
// rows of a contract only if it names that.
func (index conflictIndex) takesBothFor(c Conflict, want request.Choice) bool {
	mayBeUnmeant := c.renumbers && index.hasRowids && want.Contract == ""
	return c.CanKeepBoth() && !mayBeUnmeant
}

// JoinsRows reports whether merge.Both makes one row of the two, because they have one UNIQUE value.
func (c Conflict) JoinsRows() bool {
	return c.rival != nil || slices.ContainsFunc(c.Rows, Conflict.JoinsRows)
}

// RebaseForBoth says why a merge cannot keep both rows, and how to keep them. It is empty unless a conflict has BothNeedsRebase.
func RebaseForBoth(conflicts []Conflict) string {
	needsRebase := func(c Conflict) bool { return c.BothNeedsRebase || RebaseForBoth(c.Rows) != "" }
	if !slices.ContainsFunc(conflicts, needsRebase) {
		return ""
	}
	return "A merge can renumber only its source's row, but rows of main keep their keys.\n" +
		"To keep both rows, move yours instead: aergo rebase main"
}

// noTwoRowsError is the error of a choice of merge.Both that applies to no conflict.
func noTwoRowsError(conflicts []Conflict) error {
	if next := RebaseForBoth(conflicts); next != "" {
		return fault.New(fault.NoSuchConflict, next, "a merge of main into a branch cannot keep both rows")
	}
	next := "To list the open conflicts: aergo conflicts. To keep two rows whose key is no number, run aergo resolve --ours, " +
		"and after the merge insert or import the other row under another key."
	return fault.New(fault.NoSuchConflict, next, "no conflict is about two new rows with one number or one UNIQUE value")
}

// KeptTable returns the table of the row to which merge.Both applies. For a unit, that is the first of its Rows which it can join.
func (c Conflict) KeptTable() (contract, table string) {
	if i := slices.IndexFunc(c.Rows, Conflict.JoinsRows); i >= 0 {
		c = c.Rows[i]
	}
	return c.Contract, c.Table
}

// keyOfKeptRow returns the state key that the row to which merge.Both applies has on the source.
func (c Conflict) keyOfKeptRow() []byte {
	if c.rival != nil {
		return c.rival
	}
	return c.key
}

// choiceForBoth returns what merge.Both means for a conflict about a row that CanKeepBoth.
func (c Conflict) choiceForBoth(want request.Choice) merge.Choice {
	choice := merge.Choice{Key: c.keyOfKeptRow(), Take: merge.Both}
	if want.FollowsReferences {
		choice.Value = model.FollowReferences
	}
	return choice
}

// RowsKeptBy returns the conflicts about rows to which those of some choices apply that take merge.Both.
func (m MergeResult) RowsKeptBy(choices ...request.Choice) (rows []Conflict) {
	index := indexConflicts(m.Conflicts)
	for _, want := range choices {
		if !takesBoth(want) {
			continue
		}
		for _, i := range index.candidates(want) {
			if c := m.Conflicts[i]; c.Matches(want) && index.takesBothFor(c, want) {
				rows = append(rows, c)
			}
		}
		for _, unit := range index.units {
			rows = append(rows, unit.rowsJoinedBy(want)...)
		}
	}
	return rows
}

// checkReferencesAnswered fails if a choice keeps both rows of a conflict, and does not say whether the columns that look like references
// follow.
func (r *Repository) checkReferencesAnswered(m MergeResult, choices []request.Choice) error {
	const howToAnswer = "Choose " + request.BothWithReferences + " if they are, or " + request.BothWithoutReferences + " if they are not."
	finder := mergechoice.NewSuspects(r.ledger, m.Target, m.Source)
	byAnswer := map[plainrules.Answer][]request.Choice{}
	for _, want := range choices {
		answer := plainrules.AnswerOf(want.FollowsReferences, want.HasNoReferences)
		byAnswer[answer] = append(byAnswer[answer], want)
	}

	for _, answer := range []plainrules.Answer{plainrules.Unanswered, plainrules.Follow} {
		for _, row := range m.RowsKeptBy(byAnswer[answer]...) {
			suspects, err := finder.Of(row.Contract, row.Table)
			if err != nil {
				return err
			}
			if err := answer.Check(row.Contract, suspects, howToAnswer); err != nil {
				return err
			}
		}
	}
	return nil
}

// rowsJoinedBy returns the rows of a conflict about a unit to which a choice applies. Only merge.Both does.
func (c Conflict) rowsJoinedBy(want request.Choice) (rows []Conflict) {
	if want.Take != merge.Both {
		return nil
	}
	namesUnit := want.Transaction != "" && slices.ContainsFunc(c.Unit, hasID(want.Transaction))
	for _, row := range c.Rows {
		if row.JoinsRows() && (namesUnit || row.Matches(want)) {
			rows = append(rows, row)
		}
	}
	return rows
}

func takesBoth(c request.Choice) bool { return c.Take == merge.Both }
