package repo

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge"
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

// choiceForBoth returns what merge.Both means for a conflict about a row that CanKeepBoth.
func (c Conflict) choiceForBoth() merge.Choice {
	if c.rival != nil {
		return merge.Choice{Key: c.rival, Take: merge.Both}
	}
	return merge.Choice{Key: c.key, Take: merge.Both}
}

// joinsFor returns what a choice means for the rows of a conflict about a unit. Only merge.Both applies to these.
func (c Conflict) joinsFor(want request.Choice) (list []merge.Choice) {
	if want.Take != merge.Both {
		return nil
	}
	namesUnit := want.Transaction != "" && slices.ContainsFunc(c.Unit, hasID(want.Transaction))
	for _, row := range c.Rows {
		if row.JoinsRows() && (namesUnit || row.Matches(want)) {
			list = append(list, row.choiceForBoth())
		}
	}
	return list
}

func takesBoth(c request.Choice) bool { return c.Take == merge.Both }
