package merge

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Cells can be compared only if they mean the same on both sides. If one side has migrated its prices from euros to cents, 4 and 400 are
// not two edits of a price. This file has the checks with which Consistent refuses such a merge: checkSameMeaning runs before the source's
// deploys are replayed, and checkSameColumns after that.

// checkSameMeaning refuses a merge by cell if the rows of a contract changed their meaning since
// a merge base: the name has two owners, a MIGRATION ran, or each side deployed a contract
// of its own.
func (in Input) checkSameMeaning(base, ours, theirs *prolly.Map) error {
	known, err := in.Engine.Contracts(base.Root())
	if err != nil {
		return err
	}
	names, err := in.Engine.Contracts(ours.Root())
	if err != nil {
		return err
	}
	there, err := in.Engine.Contracts(theirs.Root())
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		other, both := there[name]
		if !both {
			continue
		}
		if names[name].Owner != other.Owner {
			return fault.New(fault.ContractOwnerChanged, "Merge automatically: aergo merge SRC --automatic. It excludes the calls of the source's contract.",
				"contract %s has one owner on the target and another one on the source branch, so its rows cannot be merged by cell", name)
		}
		if plain, err := in.bothPlain(name, ours, theirs); err != nil {
			return err
		} else if plain {
			continue
		}
		if _, ok := known[name]; !ok {
			a, err1 := in.Engine.ContractIn(ours.Get, name)
			b, err2 := in.Engine.ContractIn(theirs.Get, name)
			if err := errors.Join(err1, err2); err != nil {
				return err
			}
			if a.Code == b.Code {
				continue
			}
			if !in.schemas {
				return fault.New(fault.NotMergeableByCell, tablerow.JoinNext, "each branch deployed a different contract called %s, so its rows cannot be merged by cell", name)
			}
		}
		migratedSince := in.Engine.Migrated
		if in.schemas {
			migratedSince = in.Engine.MigratedApart
		}
		for _, side := range []*prolly.Map{ours, theirs} {
			migrated, err := migratedSince(base.Get, side.Get, name, "")
			if err != nil {
				return err
			}
			if migrated {
				return fault.New(fault.NotMergeableByCell, migratedNext,
					"contract %s ran a MIGRATION since the merge base, so its cells cannot be compared", name)
			}
		}
	}
	return nil
}

const migratedNext = "Merge automatically, which cannot squash: aergo merge SRC --automatic. " +
	"If only the target has run a MIGRATION, a consistent merge works again after a rebase of the source."

// checkSameColumns refuses a merge if a table of the source has a column layout that the target
// cannot read after replaying the source's deploys.
func (in Input) checkSameColumns(s *sqlcontract.Session, theirs *prolly.Map) error {
	there, err := in.Engine.Contracts(theirs.Root())
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(there)) {
		merged, _, _, err := s.Contract(name)
		if f := fault.Of(err); f != nil && f.ID == fault.NotDeployed {
			continue // the target lacks the contract; threeWay.table refuses its rows, if there are any
		}
		if err != nil {
			return err
		}
		source, err := in.Engine.ContractIn(theirs.Get, name)
		if err != nil {
			return err
		}
		if source.Code == merged.Code || merged.Plain() != nil {
			continue
		}
		units, sourceUnits := aergosql.UnitsOf(merged.Source), aergosql.UnitsOf(source.Source)
		for _, was := range source.Tables {
			for _, c := range was.Columns {
				if a, b := units.Scale(was.Name, c.Name), sourceUnits.Scale(was.Name, c.Name); in.schemas && a > 0 && b > 0 && a != b {
					return fault.New(fault.NotMergeableByCell, tablerow.JoinNext, "column %s.%s.%s has different units on the two branches, so its cells cannot be compared", name, was.Name, c.Name)
				}
			}
			if is := merged.TableStoredAs(was.StoredAs()); is != nil && !(in.schemas && matches(is, was) || extendsColumns(is, was)) {
				return fault.New(fault.NotMergeableByCell, tablerow.JoinNext,
					"table %s.%s has different columns on the two branches, so its rows cannot be merged by cell", name, was.Name)
			}
		}
	}
	return nil
}

// extendsColumns reports whether the columns of was are a prefix of the columns of is. Then the layout is can read the rows of was.
func extendsColumns(is, was *sqlcontract.Table) bool {
	stored := func(t *sqlcontract.Table, columns []int) []sqlcontract.Column {
		return slicesx.Map(columns, func(c int) sqlcontract.Column { return t.Columns[c] })
	}
	same := func(a, b sqlcontract.Column) bool {
		return a.Name == b.Name && a.Type == b.Type && sqlcontract.SameCell(a.Default, b.Default)
	}
	return len(is.Values) >= len(was.Values) && slices.EqualFunc(stored(is, is.Key), stored(was, was.Key), same) &&
		slices.EqualFunc(stored(is, is.Values[:len(was.Values)]), stored(was, was.Values), same)
}

// matches reports whether two versions of a table have the same key, and whether the columns that both have mean the same. Their
// types may differ in length or precision.
func matches(a, b *sqlcontract.Table) bool {
	kind := func(c sqlcontract.Column) string { name, _, _ := strings.Cut(c.Type, "("); return name }
	if !slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		return a.Columns[i].StoredAs() == b.Columns[j].StoredAs() && kind(a.Columns[i]) == kind(b.Columns[j])
	}) {
		return false
	}
	mine, yours := tablerow.StoredDefaults(a), tablerow.StoredDefaults(b)
	for i, at := range a.Values {
		if j := tablerow.CellOf(b, a.Columns[at]); j >= 0 && (kind(a.Columns[at]) != kind(b.Columns[b.Values[j]]) || !sqlcontract.SameCell(mine[i], yours[j])) {
			return false
		}
	}
	return true
}
