package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sourcemerge"
)

// MergeImported merges the changes from base to theirs into ours, as the replay of a deploy does. But it sets the unedited actions of
// imported tables aside, and generates them for the result. So two changes of one table do not conflict in SQL that nobody wrote.
// ok is false if the versions have no such actions, or conflict in anything else. A MIGRATION of theirs must only copy rows.
func (e *Engine) MergeImported(base, ours, theirs ContractVersion) (source string, ok bool, err error) {
	source, err = e.mergeImported(base, ours, theirs)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return "", false, nil
	}
	return source, source != "", err
}

// mergeImported returns "" or the error of the compiler for a conflict.
func (e *Engine) mergeImported(base, ours, theirs ContractVersion) (string, error) {
	var suspended [3]adhoc.Suspended
	var bare [3]*Contract
	for i, v := range []ContractVersion{base, ours, theirs} {
		suspended[i] = adhoc.Suspend(v.contract, v.contract.Tables...)
		if i == 0 && suspended[i].IsEmpty() {
			return "", nil
		}
		var err error
		if bare[i], err = e.Compile(v.Name, suspended[i].Source); err != nil {
			return "", err
		}
	}

	named, err := sourcemerge.SameNames(bare[0], bare[1], bare[2], func(c *Contract, table, column, to string) (*Contract, error) {
		return adhoc.Rename(c, table, column, aergosql.Name(to), e.Compile)
	})
	if err != nil {
		return "", err
	}
	result := sourcemerge.Merge(sourcemerge.Input{
		Base: named[0].Source, Ours: named[1].Source, Theirs: named[2].Source, BaseVersion: int(base.Number), OursVersion: int(ours.Number),
		Version: func(int) (string, bool) { return "", false },
		Columns: func(table string) (added, removed []string) {
			return columnsOnlyIn(bare[1], bare[0], table), columnsOnlyIn(bare[0], bare[1], table)
		},
	})
	if len(result.Conflicts) > 0 {
		return "", nil
	}

	result.Migration = "" // it only copies values, so it does not matter what they mean
	merged := &mergedDeploy{Result: result, ours: named[1], signed: named[2]}
	if merged.contract, err = e.Compile(ours.Name, result.Source); err != nil {
		return "", err
	}
	m := sourceMerge{ours: &deployed{contract: bare[1], version: ours.Number}}
	if conflict := m.sameMeaning(merged, bare[0]); conflict != nil {
		return "", nil
	}
	source := suspended[1].Resume(result.Source, merged.contract)
	return suspended[2].Resume(source, merged.contract), nil
}
