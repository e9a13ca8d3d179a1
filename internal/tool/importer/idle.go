package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The notes of this file tell the user that an option will not do what they probably expect.

// noteIdleMode notes a mode that makes no difference for a deployed table.
func (f *File) noteIdleMode(other Other, t *Table) {
	switch {
	case !t.Exists:
	case other == Update && t.Counted():
		f.Draft.noteOnce(t.Name, "has no key, so no row is updated, and a changed row is added as a new one; to update rows, %s",
			importoption.Of(importoption.Key))
	case other == Append && !t.Counted() && t.Plan.Count(Repeated) > 0:
		f.Draft.noteOnce(t.Name, "has the key %s, so rows that it has are not added again", strings.Join(t.Key, ", "))
	}
}

// noteSimilarTable names a deployed table that a new one resembles. Next month's file has another name, and so would get a contract of its own.
func (f *File) noteSimilarTable(r *repo.Repository, o LoadOptions) error {
	i := slices.IndexFunc(f.Draft.Tables, func(t *Table) bool { return !t.Exists })
	isDeliberate := f.options.Contract != "" && o.Other == Refuse
	if i < 0 || isDeliberate {
		return nil
	}
	t := f.Draft.Tables[i]
	contract, table, err := t.mostSimilar(r, o.Branch)
	if err != nil || table == "" {
		return err
	}

	change := importoption.Change{Kind: importoption.Contract, Name: contract}
	if t.sheet != nil && len(f.Draft.Tables) == 1 {
		change = importoption.Change{Kind: importoption.Table, Name: contract, Table: table}
	}
	similar := importoption.TableName{Contract: contract, Table: table}
	f.Draft.noteOnce(t.Name, "becomes a new table, although the file fits %s, which stays as it is; to import into that table, %s", similar, change)
	return nil
}

// mostSimilar returns the deployed table whose columns are most like those of the file, or "" if none has more than half in common.
func (t *Table) mostSimilar(r *repo.Repository, branch string) (contract, table string, err error) {
	all, err := r.Ledger().Contracts(branch)
	if err != nil {
		return "", "", err
	}
	best := 0.5
	for _, info := range all {
		if !info.Current || personal.Is(info.Name) {
			continue
		}
		c, _, err := r.Ledger().Contract(branch, info.Name)
		if err != nil {
			return "", "", err
		}
		if c.Plain() != nil {
			continue
		}
		for _, deployed := range c.Tables {
			if share := t.likeness(deployed); share > best {
				best, contract, table = share, c.Name, deployed.Name
			}
		}
	}
	return contract, table, nil
}

// likeness returns the share of all columns of the file and of a deployed table that both have.
func (t *Table) likeness(deployed *sqlcontract.Table) float64 {
	inFile := names(slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool { return c.field == numberOfRow }))
	common, all := 0, len(inFile)
	for _, c := range deployed.Columns {
		switch {
		case slices.Contains(inFile, c.Name), slices.Contains(inFile, c.StoredAs()):
			common++
		case !isCounter(c) && !c.Generated:
			all++
		}
	}
	return float64(common) / float64(all)
}
