package filemerge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Package plainmerge reports conflicts and flaws, such as a broken constraint, in its own types. This file turns them into the rows,
// conflicts and findings that a merge shows for contracts too.

// ConflictOf converts a conflict of plainmerge into a row and its conflict. contract is the merged database.
func ConflictOf(contract *sqlcontract.Contract, c plainmerge.Conflict) (tablerow.Row, model.Conflict) {
	row := tablerow.Row{Key: c.Key, Contract: contract.Name, Table: contract.TableStoredAs(c.Table), Base: c.Base, Ours: c.Ours, Theirs: c.Theirs, IsPlain: true}
	row.CanKeepBoth, row.Joins = c.CanKeepBoth, c.Joins
	switch {
	case c.TwoRows:
		return row, model.Conflict{Kind: model.KindKey, Column: model.WholeRow}
	case c.Column == plainmerge.WholeRow:
		if c.Base == nil { // only one side has the row, and a choice may set its cells
			row.Merged = slices.Concat(c.Ours, c.Theirs)
		}
		return row, model.Conflict{Kind: model.KindRow, Column: model.WholeRow}
	}
	return row, model.Conflict{Kind: model.KindCell, Column: c.Column}
}

// FlawsOf returns what is wrong with a merged file and with none of its origins. While it has conflicts, only its schema can be judged.
func FlawsOf(merged plainmerge.Result, origins ...plaindb.Version) (texts []string, err error) {
	flaws, err := merged.NewFlaws(origins...)
	for _, flaw := range flaws {
		if flaw.InSchema || len(merged.Conflicts) == 0 {
			texts = append(texts, flaw.Text)
		}
	}
	return texts, err
}

// Broken returns the finding about a merged file that has problems.
func Broken(f *File, problems []string) finding.Finding {
	return finding.Finding{Kind: model.Invalid, Text: "would leave " + f.Name + " in a wrong state: " + strings.Join(problems, "; ")}
}
